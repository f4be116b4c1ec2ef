#include "actors/admin/console/log_bounds.hpp"

#include "runtime/wire/list_offsets.hpp"

#include <troupe/kafka_request.hpp>

namespace troupe::admin {

namespace {

/// One ListOffsets request to a leader. The constructor sends it, and at() waits for the response.
class offset_listing {
public:
  offset_listing(const cluster_access& cluster, const std::string& topic, std::int32_t leader,
                 const std::vector<partition_id>& partitions, timestamp_ms time, const bounds_query& query)
      : cluster_(&cluster), leader_(leader), timeout_(query.timeout) {
    wire::list_offsets_request request;
    request.isolation_level = query.read_committed ? 1 : 0;
    request.timeout_ms = static_cast<std::int32_t>(timeout_.count());
    request.topics.push_back({topic, {}});
    for (auto partition : partitions)
      request.topics.front().partitions.push_back({.partition_index = partition.value(), .timestamp = time.value()});
    client::send_request<wire::list_offsets_response>(
        cluster, client::destination::broker(node_id{leader}), std::move(request), {.timeout_ms = timeout_.count()},
        [pending = pending_](response received) { pending.set(std::move(received)); });
  }

  result<offset> at(partition_id partition) {
    if (!response_) // the request completes by itself at its timeout
      response_ = pending_.wait(*cluster_, 2 * timeout_).value_or(fail(errc::timed_out, "timed out"));
    const auto leader = "its leader, broker " + std::to_string(leader_);
    if (!*response_)
      return fail(response_->error().code, leader + ", cannot be reached: " + response_->error().detail);
    for (const auto& topic : (*response_)->topics)
      for (const auto& one : topic.partitions)
        if (one.partition_index == partition.value())
          return kafka_result(one.error_code).transform([&] { return offset{one.offset}; });
    return fail(errc::malformed, leader + ", did not list its offsets");
  }

private:
  using response = result<wire::list_offsets_response>;

  const cluster_access* cluster_;
  std::int32_t leader_;
  std::chrono::milliseconds timeout_;
  client::awaited<response> pending_;
  std::optional<response> response_;
};

struct leader_listings {
  std::vector<partition_id> partitions;
  offset_listing starts;
  offset_listing ends;

  result<offset_range> range_of(partition_id partition) {
    auto end = ends.at(partition);
    auto start = end ? starts.at(partition) : end;
    // No start offset means that every record is older than the time.
    return start.transform([&](offset first) { return offset_range{first == no_offset ? *end : first, *end}; });
  }
};

} // namespace

std::map<partition_id, result<offset_range>>
list_log_bounds(const cluster_access& cluster, const admin_client::topic_info& topic, const bounds_query& query) {
  std::map<partition_id, result<offset_range>> bounds;
  std::map<std::int32_t, std::vector<partition_id>> by_leader;
  for (const auto& one : topic.partitions)
    if (one.leader < 0)
      bounds.emplace(one.partition, fail(errc::not_leader, "it has no leader"));
    else
      by_leader[one.leader].push_back(one.partition);
  std::vector<leader_listings> listings;
  listings.reserve(by_leader.size());
  for (const auto& [leader, partitions] : by_leader)
    listings.push_back({partitions,
                        {cluster, topic.name, leader, partitions, query.start, query},
                        {cluster, topic.name, leader, partitions, admin_client::latest, query}});
  for (auto& listing : listings)
    for (auto partition : listing.partitions)
      bounds.emplace(partition, listing.range_of(partition));
  return bounds;
}

} // namespace troupe::admin
