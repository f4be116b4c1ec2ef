#include "runtime/mirror/source_routes.hpp"

#include "runtime/base/backoff.hpp"
#include "runtime/client/broker_errors.hpp"
#include "runtime/metadata/link_state.hpp"

#include <algorithm>

namespace troupe::mirror {

namespace {

constexpr std::int64_t metadata_max_age_ms = 5'000;
constexpr std::int64_t metadata_pause_min_ms = 25;
constexpr std::int64_t metadata_pause_max_ms = 1'000;

} // namespace

std::string another_cluster_problem(const wire::metadata_response& source, const std::string& expected) {
  auto found = source.cluster_id.value_or("").substr(0, 100);
  return found == expected
             ? ""
             : "the source's address leads to cluster " + found + ", but the link copies cluster " + expected;
}

source_route source_routes::route_of(const metadata::topic& mirror, partition_id partition) const {
  auto none = [](std::string why) { return source_route{.problem = std::move(why)}; };
  if (auto problem = cluster_ ? another_cluster_problem(*cluster_, mirror.mirror->source_cluster_id) : "";
      !problem.empty())
    return none(problem);
  auto topic = topics_.find(mirror.name);
  if (topic == topics_.end())
    return none(problem_);
  if (topic->second.error_code != 0)
    return none("the source cannot describe the topic: " + client::broker_error(topic->second.error_code).detail);
  if (topic->second.id != mirror.mirror->source_topic)
    return none("the topic was deleted and created again at the source");
  auto found = topic->second.partitions.find(partition);
  if (found == topic->second.partitions.end() || found->second.leader < node_id{0})
    return none("the partition has no leader at the source");
  return found->second;
}

bool source_routes::is_due(std::int64_t now_ms) const {
  return !is_asking_ && now_ms >= answered_ms_ + (is_doubted_ ? pause_ms_ : metadata_max_age_ms);
}

wire::metadata_request source_routes::request(const std::set<std::string>& topics) {
  pause_ms_ = is_doubted_ ? next_backoff(pause_ms_, metadata_pause_min_ms, metadata_pause_max_ms) : 0;
  is_doubted_ = false;
  is_asking_ = true;
  wire::metadata_request request;
  request.allow_auto_topic_creation = false;
  request.topics.emplace();
  for (const auto& name : topics)
    request.topics->push_back({{}, name});
  return request;
}

void source_routes::on_response(const result<wire::metadata_response>& response, std::int64_t now_ms) {
  is_asking_ = false;
  answered_ms_ = now_ms;
  problem_ = response ? "" : "cannot reach the source: " + response.error().detail;
  if (!response)
    return refresh();
  cluster_.emplace().cluster_id = response->cluster_id;
  topics_.clear();
  for (const auto& topic : response->topics) {
    auto& known = topics_[topic.name.value_or("")] = {topic.error_code, topic.topic_id};
    for (const auto& one : topic.partitions)
      known.partitions[partition_id{one.partition_index}] = {node_id{one.leader_id}, leader_epoch{one.leader_epoch}};
  }
}

} // namespace troupe::mirror
