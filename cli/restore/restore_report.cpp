#include "cli/restore/restore_report.hpp"

#include "cli/common/text_table.hpp"
#include "runtime/base/text.hpp"
#include "runtime/metadata/security_image.hpp"

namespace troupe::command {

namespace {

std::string action_name(const operations::topic_plan& topic) {
  switch (topic.action) {
  case operations::topic_action::create:
    return topic.replaces_unused ? "replace" : "create";
  case operations::topic_action::resume:
    return "keep";
  case operations::topic_action::conflict:
    return "exists";
  case operations::topic_action::owned:
    return "owned";
  case operations::topic_action::damaged:
    break;
  }
  return "damaged";
}

struct restored_extent {
  std::int64_t size_bytes = 0;
  timestamp_ms newest_record = no_timestamp;
  timestamp_ms first_upload = no_timestamp; ///< of the partitions' last uploads
  timestamp_ms last_upload = no_timestamp;

  restored_extent& add(const operations::topic_plan& topic) {
    for (const auto& one : topic.partitions) {
      if (!one.state.has_records())
        continue;
      auto uploaded_at = one.state.uploaded_at;
      size_bytes += one.state.size_bytes;
      newest_record = std::max(newest_record, one.state.max_timestamp);
      first_upload = first_upload == no_timestamp ? uploaded_at : std::min(first_upload, uploaded_at);
      last_upload = std::max(last_upload, uploaded_at);
    }
    return *this;
  }
};

std::string moment_text(timestamp_ms at) { return at == no_timestamp ? "-" : operations::utc_text(at); }

std::string notes_text(const std::vector<std::string>& notes) {
  std::string text;
  for (const auto& note : notes)
    text += "Note: " + printable(note) + ".\n";
  return text;
}

std::string planned_topics_text(const operations::restore_plan& plan) {
  text_table table;
  table.row({"TOPIC", "PARTITIONS", "REPLICAS", "RECORDS", "SIZE", "LAST UPLOAD", "ACTION"});
  for (const auto& topic : plan.topics) {
    auto extent = restored_extent{}.add(topic);
    auto is_kept = topic.action == operations::topic_action::resume; // the source's heads no longer say what it has
    table.row({topic.name == topic.source_name ? topic.name : topic.source_name + " as " + topic.name,
               std::to_string(topic.partitions.size()), std::to_string(topic.replicas),
               is_kept ? "already restored" : operations::kind_name(topic.kind),
               is_kept ? "-" : operations::bytes_for_people(static_cast<double>(extent.size_bytes)),
               moment_text(is_kept ? no_timestamp : extent.last_upload), action_name(topic)});
  }
  return plan.topics.empty() ? "" : table.str() + '\n';
}

json planned_topic_json(const operations::topic_plan& topic) {
  std::size_t number = 0;
  auto partitions = json_array(topic.partitions, [&](const operations::partition_plan& one) {
    return json{{"partition", number++},
                {"start", one.state.start.value()},
                {"end", one.state.end.value()},
                {"bytes", one.state.size_bytes},
                {"max_timestamp", one.state.max_timestamp.value()},
                {"uploaded_at_ms", one.state.uploaded_at.value()},
                {"needs_repair", one.needs_repair},
                {"other_histories", json_array(one.other_histories, [](const auto& other) {
                   return json{{"writer", other.first.value()}, {"end", other.second.value()}};
                 })}};
  });
  return {{"topic", topic.name},
          {"source_topic", topic.source_name},
          {"action", action_name(topic)},
          {"kind", operations::kind_name(topic.kind)},
          {"replication_factor", topic.replicas},
          {"partitions", partitions}};
}

} // namespace

std::string restore_plan_text(const operations::restore_plan& plan,
                              const std::optional<operations::restore_target>& target) {
  const auto& image = *plan.snapshot.image;
  text_table head;
  head.row(
      {"source", "cluster " + image.cluster_id() + ", snapshot of " + operations::utc_text(plan.snapshot.taken_at)});
  head.row({"target", target ? "cluster " + target->cluster_id + ", " + operations::counted(target->brokers, "broker")
                             : "unknown"});
  text_table rest;
  rest.row({"offsets", operations::counted(plan.groups.size(), "group")});
  auto security = operations::counted(plan.acls.size(), "ACL");
  if (plan.choices.is_whole_cluster()) {
    rest.row({"configs", operations::counted(plan.broker_configs.size(), "broker config") + ", those of "
                             + operations::counted(image.group_configs().size(), "group")});
    rest.row({"actors", operations::counted(plan.actors.size(), "actor")});
    security += ", " + operations::counted(image.security().users().size(), "user") + ", quotas for "
                + operations::counted(image.security().quotas().size(), "client");
  }
  rest.row({"security", security});
  return head.str() + '\n' + planned_topics_text(plan) + rest.str() + '\n' + notes_text(plan.notes);
}

std::string restore_outcome_text(const operations::restore_plan& plan, const operations::restore_outcome& outcome) {
  auto text = "\nAdded " + operations::counted(outcome.created_topics.size(), "topic") + ", "
              + operations::counted(outcome.offsets, "offset") + ", " + operations::counted(outcome.configs, "config")
              + ", " + operations::counted(outcome.acls, "ACL") + ", " + operations::counted(outcome.users, "user")
              + ", " + operations::counted(outcome.quotas, "quota") + " and "
              + operations::counted(outcome.actors, "actor") + ".\n" + notes_text(outcome.notes);
  if (!operations::restore_problems(plan, &outcome).empty())
    return text;
  restored_extent extent;
  for (const auto& topic : plan.topics)
    extent.add(topic);
  text_table table;
  table.row({plan.choices.is_whole_cluster() ? "topics, configs, security, actors" : "topics, configs, ACLs",
             "as of " + operations::utc_text(plan.snapshot.taken_at)});
  if (extent.last_upload != no_timestamp)
    table.row({"records", "up to each partition's last upload, from " + operations::utc_text(extent.first_upload)
                              + " to " + operations::utc_text(extent.last_upload)});
  if (!plan.groups.empty())
    table.row({"group offsets", "up to their last upload, at " + moment_text(plan.offsets_uploaded_at)});
  return text + "The restore is complete:\n" + table.str("  ");
}

json restore_json(const operations::restore_plan& plan, const std::optional<operations::restore_target>& target,
                  const operations::restore_outcome* outcome) {
  auto problems = operations::restore_problems(plan, outcome);
  auto notes = plan.notes;
  json line{{"complete", outcome != nullptr && problems.empty()},
            {"source", plan.snapshot.image->cluster_id()},
            {"target", target ? json(target->cluster_id) : json{}},
            {"snapshot_at_ms", plan.snapshot.taken_at.value()},
            {"offsets_uploaded_at_ms", plan.offsets_uploaded_at.value()},
            {"topics", json_array(plan.topics, planned_topic_json)},
            {"groups", json_array(plan.groups, [](const auto& one) { return one.first; })},
            {"acls", plan.acls.size()}};
  line["actors"] = json_array(plan.actors, [](const operations::actor_plan& one) {
    return json{{"actor", one.name}, {"paused_by_restore", one.is_paused_by_restore}};
  });
  if (outcome) {
    line["added"] = {{"topics", outcome->created_topics.size()},
                     {"offsets", outcome->offsets},
                     {"configs", outcome->configs},
                     {"acls", outcome->acls},
                     {"users", outcome->users},
                     {"quotas", outcome->quotas},
                     {"actors", outcome->actors}};
    notes.insert(notes.end(), outcome->notes.begin(), outcome->notes.end());
  }
  line["damaged"] = plan.has_damage || (outcome != nullptr && outcome->lacks_records);
  line["unfinished"] = outcome != nullptr && outcome->is_unfinished;
  line["notes"] = notes;
  line["problems"] = problems;
  return line;
}

} // namespace troupe::command
