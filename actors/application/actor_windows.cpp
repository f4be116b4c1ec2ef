#include "actors/application/actor_windows.hpp"

#include "actors/admin_client/actor_recovery.hpp"
#include "actors/admin_client/group_commits.hpp"
#include "runtime/worker/commit/input_mark.hpp"

namespace troupe::application_support {

namespace {

result<void> store_close_request(admin_client& admin, const std::string& name, const std::vector<std::string>& inputs,
                                 std::int64_t until_ms) {
  auto commits = fetch_group_commits(admin, name, true);
  if (!commits)
    return fail(std::move(commits));
  const client::group_offset placeholder{offset{0}, no_leader_epoch, to_metadata(worker::input_mark{.unread = true})};
  client::offset_map changed;
  for (const auto& input : inputs) {
    auto topic = admin.describe_topic(input);
    if (!topic)
      return fail(std::move(topic));
    for (const auto& one : topic->partitions) {
      auto position = commits->try_emplace({input, one.partition}, placeholder).first->second;
      auto mark = worker::parse_input_mark(position.metadata);
      mark.time.close_request = worker::storable(worker::event_instant{until_ms});
      position.metadata = to_metadata(mark);
      changed[{input, one.partition}] = std::move(position);
    }
  }
  return store_group_commits(admin, name, changed);
}

} // namespace

result<void> close_windows(admin_client& admin, const std::string& name, std::int64_t until_ms) {
  auto target = admin_requests::find_recovery_target(admin, name);
  if (!target)
    return fail(std::move(target));
  if (target->actor.is_queue() || target->actor.inputs.empty())
    return fail(errc::invalid_argument, "actor '" + name + "' is a queue or has no inputs, so it has no windows");
  return admin_requests::while_stopped(admin, name, "closing of windows", [&] {
    return store_close_request(admin, name, target->actor.inputs, until_ms);
  });
}

result<bool> is_closing_windows(admin_client& admin, const std::string& name) {
  return fetch_group_commits(admin, name, false).transform([](const client::offset_map& commits) {
    return std::ranges::any_of(commits, [](const auto& one) {
      return worker::parse_input_mark(one.second.metadata).time.close_request.has_value();
    });
  });
}

} // namespace troupe::application_support
