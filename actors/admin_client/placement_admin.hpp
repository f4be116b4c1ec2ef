// Drains, pins and the progress of moves: Troupe's extensions of the reassignment APIs. Apache Kafka and older releases
// give unsupported_version.
#pragma once

#include "runtime/wire/partition_reassignments.hpp"

#include <troupe/admin.hpp>

namespace troupe::admin_requests {

result<wire::move_report> describe_moves(admin_client& admin);

result<void> set_drained(admin_client& admin, const admin_client::broker_ids& brokers, bool drained,
                         bool validate_only = false);

/// Whether all working data directories of a running broker are cordoned. False if the broker does not tell.
bool is_cordoned(admin_client& admin, std::int32_t broker);

using partition_pin = wire::alter_partition_reassignments_request::partition_pin;
result<void> set_pins(admin_client& admin, std::vector<partition_pin> pins, bool validate_only = false);

/// Like admin_client::reassign(), for targets that a program chose: the partitions are not pinned.
result<admin_client::outcomes> move_replicas(admin_client& admin, const admin_client::reassignments& targets);

/// Like admin_client::list_topics(), without the replicas that reassignments are still copying. A partition with
/// fewer in-sync replicas than that is under-replicated.
result<std::vector<admin_client::topic_info>> list_established_replicas(admin_client& admin);

/// The object that the CLI and the console show. What is unknown is null.
template <class Json>
Json move_report_json(const wire::move_report& report) {
  auto known = [](std::int64_t number) { return number < 0 ? Json() : Json(number); };
  Json out{{"state", report.state},
           {"auto_balance", report.auto_balance},
           {"reason", report.reason},
           {"moving", report.moving},
           {"queued", report.queued},
           {"bytes_left", report.bytes_left},
           {"time_left_ms", known(report.time_left_ms)},
           {"moves", Json::array()},
           {"drained", Json::array()},
           {"pinned", Json::array()}};
  for (const auto& move : report.moves)
    out["moves"].push_back({{"topic", move.topic},
                            {"partition", move.partition},
                            {"cause", move.cause},
                            {"adding", move.adding},
                            {"removing", move.removing},
                            {"size_bytes", known(move.size_bytes)},
                            {"copied_bytes", known(move.copied_bytes)},
                            {"time_left_ms", known(move.time_left_ms)},
                            {"obstacle", move.obstacle}});
  for (const auto& broker : report.drained)
    out["drained"].push_back({{"node", broker.node}, {"replicas", broker.replicas}});
  for (const auto& topic : report.pinned)
    out["pinned"].push_back({{"topic", topic.name}, {"partitions", topic.partitions}});
  return out;
}

} // namespace troupe::admin_requests
