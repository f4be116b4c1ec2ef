#include "actors/worker/instance/repartition_purger.hpp"

#include "actors/supervision/supervisor.hpp"
#include "actors/worker/any_thread/actor_request.hpp"
#include "runtime/wire/delete_records.hpp"
#include "runtime/wire/error_code.hpp"
#include "runtime/wire/metadata.hpp"

#include <spdlog/spdlog.h>

namespace troupe::worker {

namespace {

constexpr std::int32_t purge_timeout_ms = 5'000;
constexpr std::chrono::seconds purge_interval{30};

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

} // namespace

void repartition_purger::committed(const std::string& topic, const client::offset_map& offsets) {
  auto is_read = [&](const auto& one) { return one.first.topic == topic && one.second.next > offset{0}; };
  if (std::ranges::any_of(offsets, is_read) && std::exchange(purgeable_, offsets).empty())
    supervision::run_after(self_, purge_interval, [this, topic] {
      purge_repartitioned(self_, cluster_, topic, std::exchange(purgeable_, {}));
    });
}

} // namespace troupe::worker
