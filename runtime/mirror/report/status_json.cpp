#include "runtime/mirror/report/status_json.hpp"

namespace troupe::mirror {

namespace {

using json = nlohmann::ordered_json;

json or_null(const auto& value) { return value ? json(*value) : json(); }
json unless_negative(std::int64_t number) { return number < 0 ? json() : json(number); }

json with_progress(json object, const copy_progress& progress) {
  object.update({{"is_caught_up", progress.is_caught_up},
                 {"lag", or_null(progress.lag)},
                 {"bytes_per_second", progress.bytes_per_second},
                 {"seconds_left", or_null(progress.seconds_left)},
                 {"behind_ms", progress.behind_ms},
                 {"left_behind", progress.left_behind}});
  return object;
}

json settings_json(const wire::link_settings_fields& settings) {
  return {{"source_config", settings.source_config},    {"topics", settings.topics},
          {"exclude_topics", settings.excluded_topics}, {"groups", settings.groups},
          {"exclude_groups", settings.excluded_groups}, {"acls", settings.acl_principals},
          {"rate_limit", settings.bytes_per_second},    {"replicas", unless_negative(settings.replication_factor)},
          {"keep_deleted", settings.keeps_deleted},     {"sync_interval_ms", settings.sync_interval_ms}};
}

json topic_json(const topic_status& topic) {
  auto partitions = json::array();
  for (const auto& one : topic.partitions)
    partitions.push_back({{"partition", partitions.size()},
                          {"leader", one.described.leader_id},
                          {"source_end", unless_negative(one.source_end)},
                          {"local_end", unless_negative(one.local_end)},
                          {"lag", or_null(one.progress.lag)},
                          {"promoted_at", unless_negative(one.described.promoted_at)},
                          {"fault", one.described.fault == 0 ? json() : json(name_of(one.fault()))}});
  auto object = with_progress({{"name", topic.name}, {"state", name_of(topic.state)}}, topic.progress);
  object["partitions"] = std::move(partitions);
  return object;
}

} // namespace

json problems_json(const std::vector<problem>& problems) {
  auto all = json::array();
  for (const auto& one : problems)
    all.push_back({{"topic", one.topic.empty() ? json() : json(one.topic)},
                   {"partitions", one.partitions},
                   {"has_failed", one.has_failed},
                   {"message", one.message},
                   {"advice", one.advice},
                   {"text", one.text()}});
  return all;
}

json summary_json(const link_status& status) {
  const auto& link = status.link;
  auto object = with_progress({{"name", link.name},
                               {"state", status.state()},
                               {"source", link.settings.source},
                               {"source_cluster_id", link.source_cluster_id},
                               {"settings", settings_json(link.settings)},
                               {"coordinator", link.coordinator_id},
                               {"is_source_reachable", link.sync ? json(link.sync->is_source_reachable) : json()},
                               {"has_failed", status.has_failed()},
                               {"topic_count", status.topics.size()},
                               {"group_count", status.groups.size()},
                               {"acl_count", link.sync ? link.sync->acls : 0}},
                              status.progress);
  object["problems"] = problems_json(status.problems);
  return object;
}

json status_json(const link_status& status) {
  auto object = summary_json(status);
  object["notes"] = status.notes;
  object["note_subjects"] = status.note_subjects;
  auto& topics = object["topics"] = json::array();
  for (const auto& topic : status.topics)
    topics.push_back(topic_json(topic));
  auto& groups = object["groups"] = json::array();
  for (const auto& group : status.groups)
    groups.push_back({{"name", group.report.name},
                      {"is_share_group", group.report.is_share_group},
                      {"state", name_of(group.state)},
                      {"partitions", group.report.partitions},
                      {"lag", group.report.lag},
                      {"can_move", group.can_move() && status.has_complete_round()},
                      {"is_stale", group.report.stale_ms > 0},
                      {"age_ms", status.link.sync->age_ms + group.report.stale_ms}});
  return object;
}

} // namespace troupe::mirror
