#include "cli/tier/attach_report.hpp"

#include "cli/common/text_table.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"

namespace troupe::command {

namespace {

std::string kept_name(operations::kept_history which) {
  return which == operations::kept_history::undecided ? "undecided"
         : which == operations::kept_history::disks   ? "disks"
                                                      : "store";
}

std::string effect_text(const operations::partition_choice& one) {
  std::vector<std::string> effects;
  const auto own = one.on_disks();
  if (one.other && one.log && one.keeps != operations::kept_history::disks) {
    const auto& other = one.other->state;
    if (other.start > own.base && own.base < own.end)
      effects.push_back("the store has DELETED " + operations::offsets_text(own.base, std::min(other.start, own.end)));
    if (one.shared_end < std::min(one.log->end, other.end))
      effects.push_back("the store REPLACES " + operations::offsets_text(one.shared_end, one.log->end));
    if (other.kind == metadata::tier_kind::backup)
      effects.emplace_back("the store's values and tombstones replace older ones");
  }
  for (const auto& [base, end] : one.lost_on_disks())
    effects.push_back("the disks have LOST " + operations::offsets_text(base, end));
  if (!one.remark.empty())
    effects.push_back(one.remark);
  return strings::join(effects, "; ");
}

std::vector<std::string> metadata_differences(const operations::newer_metadata& newer) {
  std::vector<std::string> lines;
  for (const auto& [id, name] : newer.topics)
    lines.push_back((name.empty() ? "a topic with the id " + id : "topic '" + name + "'") + " is only in the store"
                    + (operations::is_restored_topic(newer, id) ? ", and is restored"
                       : newer.restore                          ? ", and is left there"
                                                                : ""));
  for (const auto& [topic, count] : newer.partition_counts)
    lines.push_back("in the store, topic '" + topic + "' has " + std::to_string(count) + " partitions");
  for (const auto& [topic, changes] : newer.configs)
    for (const auto& [key, value] : changes)
      lines.push_back("with the store's history, topic '" + topic + "' has "
                      + (value ? key + '=' + *value : "the default " + key));
  lines.insert(lines.end(), newer.notes.begin(), newer.notes.end());
  if (newer.restore)
    lines.insert(lines.end(), newer.restore->notes.begin(), newer.restore->notes.end());
  return lines;
}

json range_json(const operations::offset_range& range) {
  return {{"from", range.base.value()}, {"until", range.end.value()}};
}

json choice_json(const operations::partition_choice& one) {
  return {{"topic", one.topic},
          {"partition", one.name.partition.value()},
          {"keeps", kept_name(one.keeps)},
          {"disks", range_json(one.on_disks())},
          {"store", one.other ? range_json({one.other->state.start, one.other->state.end}) : json{}},
          {"writer", one.other ? json(one.other->state.history.writer().value()) : json{}},
          {"shared_until", one.shared_end.value()},
          {"lost", json_array(one.lost_on_disks(), range_json)},
          {"blocked", !one.blocker.empty()}};
}

} // namespace

std::string attachment_text(const operations::attachment_plan& plan, operations::kept_history keep) {
  text_table table;
  table.row({"PARTITION", "DISKS", "STORE", "WRITER", "KEEPS", "NOTE"});
  for (const auto& one : plan.partitions)
    table.row({one.label(), operations::offsets_text(one.on_disks().base, one.on_disks().end),
               one.other ? operations::offsets_text(one.other->state.start, one.other->state.end) : "missing",
               one.other ? std::to_string(one.other->state.history.writer().value()) : "-", kept_name(one.keeps),
               effect_text(one)});
  auto text = plan.partitions.empty() ? "No partition differs from the store.\n" : table.str();
  for (const auto& line : metadata_differences(plan.newer))
    text += "  - " + printable(line) + '\n';
  if (!plan.needs_choice())
    return text + "The cluster owns its store; there is nothing to choose.\n";
  if (keep != operations::kept_history::store)
    text +=
        "\n--keep disks: the cluster goes on as it is. `troupe restore --topic` can still read the store's history.";
  if (keep != operations::kept_history::disks)
    text += "\n--keep store: the cluster takes the store's records, deletions, group offsets, topic configs and newer "
            "topics,\n"
            "and the ACLs, users and actors that it lacks. Stop the clients first.";
  return text
         + "\nAttaching detaches every other copy of this cluster. Do not attach a clone to the original's store.\n";
}

json attachment_json(const operations::attachment_plan& plan) {
  auto topics = json_array(plan.newer.topics, [&](const auto& one) {
    return json{
        {"id", one.first}, {"topic", one.second}, {"restored", operations::is_restored_topic(plan.newer, one.first)}};
  });
  return {{"detached", plan.needs_choice()},
          {"partitions", json_array(plan.partitions, choice_json)},
          {"other_topics", topics},
          {"notes", metadata_differences(plan.newer)},
          {"blockers", plan.blockers()}};
}

} // namespace troupe::command
