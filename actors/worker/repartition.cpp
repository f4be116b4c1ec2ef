#include "actors/worker/repartition.hpp"

#include "actors/worker/actor_request.hpp"
#include "runtime/wire/delete_records.hpp"
#include "runtime/wire/error_code.hpp"
#include "runtime/wire/metadata.hpp"
#include "runtime/worker/replies.hpp"

#include <spdlog/spdlog.h>

namespace troupe::worker {

namespace {

constexpr std::string_view repartitioned_from_header = "troupe.input";
constexpr std::int32_t purge_timeout_ms = 5'000;

} // namespace

bool must_repartition(const call_settings& settings, const message& input) {
  if (!settings.repartitions || input.topic() == settings.definition.inputs.back())
    return false;
  auto ask = input.header(ask_header);
  return !ask || !ask_id_of(*ask, settings.definition.name);
}

void repartition(call_state& state, const message& input, std::string_view key) {
  auto moved = input.forwarded();
  moved.key = key;
  moved.headers.push_back({repartitioned_from_header, input.topic()});
  state.outputs.add(state.settings.definition.inputs.back(), to_record(moved));
}

message as_input(const call_settings& settings, const message& input) {
  const auto topic =
      input.topic() == settings.definition.inputs.back() ? input.header(repartitioned_from_header) : std::nullopt;
  return batch_cursor::with_topic(input, topic.value_or(input.topic()));
}

void purge_repartitioned(caf::scheduled_actor* self, const cluster_access& cluster, const std::string& topic,
                         const client::offset_map& committed) {
  auto warn = [topic](const result<wire::delete_records_response>& response) {
    if (response && !response->topics.empty() && !response->topics[0].partitions.empty()
        && wire::error_code{response->topics[0].partitions[0].error_code}
               == wire::error_code::topic_authorization_failed)
      spdlog::warn("topic '{}' grows without limit: its actor lacks the ACL Delete", topic);
  };
  auto purge = [=, &cluster](const result<wire::metadata_response>& response) {
    if (!response || response->topics.empty())
      return;
    for (const auto& one : response->topics[0].partitions)
      if (auto at = committed.find({topic, partition_id{one.partition_index}});
          at != committed.end() && one.leader_id >= 0)
        request_in<wire::delete_records_response>(
            self, cluster, client::destination::broker(node_id{one.leader_id}),
            wire::delete_records_request{{{topic, {{one.partition_index, at->second.next.value()}}}}, purge_timeout_ms},
            {}, warn);
  };
  wire::metadata_request request;
  request.topics.emplace().emplace_back().name = topic;
  request.allow_auto_topic_creation = false;
  request_in<wire::metadata_response>(self, cluster, client::destination::any_broker(), std::move(request), {}, purge);
}

} // namespace troupe::worker
