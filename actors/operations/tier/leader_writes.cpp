#include "actors/operations/tier/leader_writes.hpp"

#include "actors/admin_client/poll_timer.hpp"
#include "actors/admin_client/tier_admin.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/object_store/blocking_store.hpp"
#include "runtime/wire/error_code.hpp"

namespace troupe::operations {

namespace {

constexpr std::size_t keys_per_request = 1'000;
constexpr std::int64_t leader_search_pause_ms = 20;

/// False if the command has to use its own access to the store: its user lacks Alter on the cluster.
result<bool> send_to_leader(admin_client& admin, wire::restore_topic_request request) {
  using code = wire::error_code;
  request.name = metadata::offsets_topic_name;
  auto broker = admin_client::any_broker;
  for (const poll_timer timer{admin};;) {
    auto response = admin.call_broker<wire::restore_topic_response>(broker, request);
    const auto verdict = response ? static_cast<code>(response->error_code) : code::none;
    broker = response ? response->leader_id : admin_client::any_broker;
    if ((response ? verdict == code::not_leader_or_follower : admin_requests::is_unavailable(response.error()))
        && timer.pause(leader_search_pause_ms))
      continue;
    if (!response)
      return fail(std::move(response));
    if (verdict == code::cluster_authorization_failed || verdict == code::topic_authorization_failed)
      return false;
    if (verdict == code::invalid_update_version)
      return fail(errc::busy, response->error_message.value_or("") + "; run the command again");
    return kafka_result(response->error_code, response->error_message).transform([] { return true; });
  }
}

} // namespace

result<void> write_objects(const upkeep& run, const std::vector<new_object>& planned) {
  objects::blocking_store calls{*run.store.objects};
  for (const auto& one : planned) {
    auto write_here = [&](bool is_done) {
      auto put = [&](const bytes& content) { return calls.put(one.key, {content}); };
      return is_done ? result<void>{} : one.source.empty() ? put(one.content) : calls.get(one.source).and_then(put);
    };
    auto sent = send_to_leader(run.admin,
                               {.object_keys = {one.key}, .object_content = one.content, .object_source = one.source});
    if (auto done = sent.and_then(write_here); !done)
      return done;
  }
  return {};
}

result<void> remove_objects(const upkeep& run, std::span<const std::string> keys) {
  result<void> done;
  while (done && !keys.empty()) {
    const auto first = keys.first(std::min(keys.size(), keys_per_request));
    const std::vector<std::string> some{first.begin(), first.end()};
    keys = keys.subspan(some.size());
    done = send_to_leader(run.admin, {.object_keys = some}).and_then([&](bool is_done) {
      return is_done ? result<void>{} : objects::blocking_store{*run.store.objects}.remove(some);
    });
  }
  return done;
}

} // namespace troupe::operations
