// Commits the restored offsets of consumer groups, share groups and actors.
#include "actors/admin_client/group_commits.hpp"
#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/restore/restore_steps.hpp"
#include "runtime/worker/commit/input_mark.hpp"

namespace troupe::operations {

namespace {

class offset_restorer {
public:
  offset_restorer(admin_client& admin, const restore_plan& plan, const serving_topics& topics,
                  const std::set<std::string>& created)
      : admin_(admin), plan_(plan), topics_(topics), created_(created) {
    for (const auto& [name, topic] : topics)
      ids_[name] = topic.id;
    for (const auto& topic : plan.topics)
      if (topics.contains(topic.name))
        new_names_[topic.source_id] = topic.name;
    for (const auto& topic : plan.topics) {
      planned_ids_.insert(topic.source_id);
      if (topic.is_arriving())
        arriving_.insert(topic.name);
    }
  }

  /// Returns how many it has added.
  result<std::size_t> commit(const std::string& group, const client::offset_map& offsets) {
    client::partition_set kept;
    for (const auto& [input, position] : offsets)
      if (topics_.contains(input.topic) && !overwrites(group, input.topic))
        kept.insert(input);
    auto existing = kept.empty() ? client::offset_map{} : fetch_group_commits(admin_, group, kept, ids_);
    if (!existing)
      return fail(std::move(existing));
    client::offset_map missing;
    for (const auto& [input, position] : offsets) {
      if (existing->contains(input) || !topics_.contains(input.topic))
        continue;
      auto end = end_of(input.topic, input.partition);
      if (!end)
        return fail(std::move(end));
      auto metadata = renamed_mark(input.partition, position.metadata);
      if (!metadata)
        return fail(std::move(metadata));
      missing[input] = {std::min(position.next, *end), position.next > *end ? no_leader_epoch : position.last_epoch,
                        std::move(*metadata)};
    }
    return (missing.empty() ? result<void>{} : store_group_commits(admin_, group, missing, ids_)).transform([&] {
      return missing.size();
    });
  }

  result<std::size_t> set_share_starts(const std::string& group,
                                       const std::map<client::named_partition, offset>& starts) {
    auto existing = starts.empty() ? admin_client::share_positions{} : admin_.share_offsets(group);
    if (!existing)
      return fail(std::move(existing));
    admin_client::topic_offsets missing;
    std::size_t count = 0;
    for (const auto& [input, start] : starts) {
      const auto has_start = (*existing)[input.topic][input.partition].start != no_offset;
      if ((has_start && !overwrites(group, input.topic)) || !topics_.contains(input.topic))
        continue;
      auto end = end_of(input.topic, input.partition);
      if (!end)
        return fail(std::move(end));
      missing[input.topic][input.partition] = std::min(start, *end);
      ++count;
    }
    return (missing.empty() ? result<void>{} : admin_.alter_share_offsets(group, missing)).transform([&] {
      return count;
    });
  }

private:
  /// A group's offsets for a topic that has just been created can only be left from the one that it has replaced. A
  /// rewound actor also goes back in the topics that it has read since an earlier restore.
  bool overwrites(const std::string& group, const std::string& topic) const {
    return created_.contains(topic) || (plan_.rewound_actors.contains(group) && !arriving_.contains(topic));
  }

  /// An earlier run may have restored less of a live source than the plan has now.
  result<offset> end_of(const std::string& topic, partition_id partition) {
    if (!ends_.contains(topic)) {
      auto listed = admin_.list_offsets(topics_.at(topic), admin_client::latest);
      if (!listed)
        return fail(std::move(listed));
      ends_[topic] = std::move(*listed);
    }
    auto end = ends_[topic].find(partition);
    if (end == ends_[topic].end())
      return fail(errc::not_found, "topic '" + topic + "' has no partition " + std::to_string(partition.value()));
    return end->second;
  }

  /// A restored changelog has a new topic id. With the old one, the actor would report its state as lost.
  result<std::string> renamed_mark(partition_id input, const std::string& metadata) {
    auto mark = worker::parse_input_mark(metadata).changelog;
    if (!mark || !planned_ids_.contains(mark->topic))
      return metadata;
    auto name = new_names_.find(mark->topic);
    if (name == new_names_.end())
      return fail(errc::not_found, "its changelog is not ready");
    const auto& changelog = topics_.at(name->second);
    auto partition = input.value() < std::ssize(changelog.partitions) ? input : partition_id{0};
    return end_of(changelog.name, partition).transform([&](offset end) {
      return worker::with_changelog(metadata, {changelog.id, std::min(mark->end, end)});
    });
  }

  admin_client& admin_;
  const restore_plan& plan_;
  const serving_topics& topics_;
  const std::set<std::string>& created_; ///< by this run
  std::set<std::string> arriving_;
  std::map<std::string, topic_id> ids_;
  std::set<topic_id> planned_ids_;
  std::map<topic_id, std::string> new_names_;
  admin_client::topic_offsets ends_;
};

} // namespace

std::set<std::string> restore_offsets(admin_client& admin, const restore_plan& plan, const serving_topics& topics,
                                      progress_sink& shown, restore_outcome& outcome) {
  offset_restorer restorer{admin, plan, topics, outcome.created_topics};
  std::set<std::string> failed;
  auto is_reachable = true;
  for (const auto& named : plan.groups) {
    const auto& name = named.first;
    if (!is_reachable) {
      failed.insert(name);
      continue;
    }
    shown.show([&] { return "committed " + counted(outcome.offsets, "offset"); });
    auto count = [&](std::size_t added) { outcome.offsets += added; };
    auto done = restorer.commit(name, named.second.offsets).transform(count).and_then([&] {
      return restorer.set_share_starts(name, named.second.share_starts).transform(count);
    });
    if (done)
      continue;
    is_reachable = !admin_requests::is_unavailable(done.error());
    auto is_active = done.error() == errc::group_not_empty || done.error() == errc::unknown_member;
    auto text = "the offsets of group '" + name + "'" + (is_reachable ? "" : " and the following groups")
                + " are not restored: " + (is_active ? "it has members; stop them first" : sentence_of(done.error()));
    // The groups of a topic that is copied under another name are usually busy with the original.
    if (is_active && !plan.choices.new_name.empty()) {
      outcome.notes.push_back(std::move(text));
      continue;
    }
    failed.insert(name);
    outcome.problems.push_back(std::move(text));
  }
  return failed;
}

} // namespace troupe::operations
