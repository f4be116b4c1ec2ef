#include "runtime/monitoring/lag_round.hpp"

#include "runtime/client/fetched_offsets.hpp"

namespace troupe::monitoring {

namespace {

constexpr std::int64_t latest_timestamp = -1;
constexpr std::int64_t earliest_timestamp = -2;

template <class Request>
std::optional<Request> request_for_some(std::vector<std::string>& groups) {
  if (groups.empty())
    return std::nullopt;
  Request request;
  for (; !groups.empty() && request.groups.size() < lag_round::groups_per_request; groups.pop_back())
    request.groups.emplace_back().group_id = std::move(groups.back());
  return request;
}

/// An unknown number counts as 0.
metrics::topic_lag position_of(const wire::share_partition_offset& partition) {
  auto known = [](std::int64_t number) { return std::max<std::int64_t>(number, 0); };
  return {.lag = known(partition.lag),
          .max_lag = known(partition.lag),
          .committed = partition.start_offset,
          .fresh = known(known(partition.lag) - known(partition.waiting)),
          .waiting = known(partition.waiting),
          .failed = known(partition.failed),
          .discarded = known(partition.discarded),
          .lost = known(partition.lost)};
}

} // namespace

lag_round::lag_round(const wire::list_groups_response& listed) {
  for (const auto& group : listed.groups) {
    samples_->groups[group.group_id] = {group.group_type, group.group_state};
    (group.group_type == "share" ? share_groups_ : consumer_groups_).push_back(group.group_id);
  }
}

std::optional<wire::offset_fetch_request> lag_round::next_offset_fetch() {
  return request_for_some<wire::offset_fetch_request>(consumer_groups_);
}

std::optional<wire::describe_share_group_offsets_request> lag_round::next_share_query() {
  auto request = request_for_some<wire::describe_share_group_offsets_request>(share_groups_);
  if (request)
    request->include_failures = true;
  return request;
}

std::map<node_id, wire::list_offsets_request>
lag_round::end_offset_requests(const metadata::metadata_image& image) const {
  std::map<node_id, wire::list_offsets_request> requests;
  for (const auto& entry : awaiting_end_) {
    const auto& [name, index] = entry.first;
    const auto* topic = image.find_topic(name);
    const auto* partition = topic ? topic->find_partition(partition_id{index}) : nullptr;
    if (!partition || partition->leader == metadata::no_leader)
      continue;
    auto& topics = requests[partition->leader].topics;
    if (topics.empty() || topics.back().name != name)
      topics.push_back({name, {}});
    topics.back().partitions.push_back({index, -1, latest_timestamp});
  }
  return requests;
}

std::map<node_id, wire::list_offsets_request>
lag_round::start_offset_requests(const metadata::metadata_image& image) const {
  auto requests = end_offset_requests(image);
  for (auto& [leader, request] : requests)
    for (auto& topic : request.topics)
      for (auto& partition : topic.partitions)
        partition.timestamp = earliest_timestamp;
  return requests;
}

void lag_round::add_starts(const wire::list_offsets_response& response) {
  for (const auto& topic : response.topics)
    for (const auto& partition : topic.partitions)
      if (auto waiting = awaiting_end_.find({topic.name, partition.partition_index});
          waiting != awaiting_end_.end() && partition.error_code == 0)
        for (auto& one : waiting->second)
          one.position = std::max(one.position, partition.offset);
}

void lag_round::add(const wire::offset_fetch_response& response) {
  for (const auto& fetched : client::offsets_in(response))
    for (const auto& [where, committed] : fetched.offsets) {
      auto& sum = samples_->groups[fetched.group].topics[where.topic];
      sum.add({.committed = committed.next.value()});
      awaiting_end_[{where.topic, where.partition.value()}].push_back({&sum, committed.next.value()});
    }
}

void lag_round::add(const wire::describe_share_group_offsets_response& response) {
  for (const auto& group : response.groups)
    for (const auto& topic : group.topics)
      for (const auto& partition : topic.partitions) {
        if (partition.error_code != 0 || (partition.start_offset >= 0 && partition.lag < 0))
          ++samples_->unknown_partitions;
        if (partition.start_offset >= 0)
          samples_->groups[group.group_id].topics[topic.topic_name].add(position_of(partition));
      }
}

void lag_round::add(const wire::list_offsets_response& response) {
  for (const auto& topic : response.topics)
    for (const auto& partition : topic.partitions) {
      if (partition.error_code != 0 || partition.offset < 0)
        continue;
      if (auto waiting = awaiting_end_.extract({topic.name, partition.partition_index}))
        for (const auto& one : waiting.mapped()) {
          auto lag = std::max<std::int64_t>(partition.offset - one.position, 0);
          one.sum->add({lag, lag});
        }
    }
}

metrics::group_samples lag_round::finish(timestamp_ms now) && {
  for (const auto& entry : awaiting_end_)
    samples_->unknown_partitions += entry.second.size();
  samples_->taken_ms = now.value();
  return std::move(*samples_);
}

} // namespace troupe::monitoring
