#include "actors/operations/restore/actor_state.hpp"

#include "runtime/metadata/actor_definition.hpp"

namespace troupe::operations {

namespace {

struct instance_commit {
  offset state_end{0};
  bool is_covered = true;
  bool has_inputs = false; ///< with records in the backup
  bool reads_again = false;
};

using instance_commits = std::map<std::pair<std::string, std::size_t>, instance_commit>; // by changelog partition

const metadata::tier_state* stored_state(const backup& source, const coordinator::partition_name& name) {
  auto topic = source.topics.find(name.topic);
  auto number = static_cast<std::size_t>(name.partition);
  return topic != source.topics.end() && number < topic->second.partitions.size()
             ? &topic->second.partitions[number].state
             : nullptr;
}

instance_commits instance_commits_of(const backup& source, const saved_group& group) {
  instance_commits commits;
  for (const auto& [input, saved] : group.offsets) {
    auto state = state_position_of(source, input, saved.chosen().metadata);
    if (!state || !source.topics.contains(state->changelog))
      continue;
    auto& commit = commits[{state->changelog, state->partition}];
    commit.state_end = std::max(commit.state_end, state->end);
    commit.is_covered &= saved.covered.has_value();
    if (const auto* stored = stored_state(source, input); stored && input.topic != state->changelog) {
      commit.has_inputs |= stored->has_records();
      commit.reads_again |= stored->has_records() && saved.chosen().at < stored->end;
    }
  }
  return commits;
}

/// False if compaction has mixed later changes into the records below `end`.
result<bool> shorten_changelog(stored_partition& changelog, offset end, const record_probe& has_records) {
  const auto& state = changelog.state;
  if (end >= state.end || !state.has_records())
    return true;
  auto kept_end = std::clamp(std::max(end, changelog.manifest->compacted_end), state.start, state.end);
  auto is_mixed = kept_end > end ? has_records(changelog, end, kept_end) : false;
  if (!is_mixed || *is_mixed)
    return is_mixed.transform(std::logical_not{});
  shorten_partition(changelog, kept_end);
  return true;
}

/// Such an instance would apply all of its inputs to the state again.
bool has_state_without_offsets(const backup& source, const saved_groups& groups,
                               const metadata::actor_definition& actor) {
  auto changelog = source.topics.find(metadata::changelog_topic(actor.name));
  auto group = groups.find(actor.name);
  for (std::size_t i = 0; changelog != source.topics.end() && i < changelog->second.partitions.size(); ++i)
    for (const auto& topic : actor.inputs) {
      const coordinator::partition_name input{topic, static_cast<std::int32_t>(i)};
      const auto* stored = stored_state(source, input);
      if (changelog->second.partitions[i].state.has_records() && stored && stored->has_records()
          && (group == groups.end() || !group->second.offsets.contains(input)))
        return true;
    }
  return false;
}

/// An actor deletes the forwarded records that it has handled, so an older commit cannot read them again.
bool has_lost_forwarded_records(const backup& source, const std::string& name, const saved_group& group) {
  return std::ranges::any_of(group.offsets, [&](const auto& one) {
    const auto* stored =
        one.first.topic == metadata::repartition_topic(name) ? stored_state(source, one.first) : nullptr;
    return stored != nullptr && source.snapshot.image->actors().contains(name)
           && one.second.chosen().at < stored->start;
  });
}

} // namespace

void shorten_partition(stored_partition& partition, offset end) {
  partition.state.end = end;
  partition.state.last_epoch = no_leader_epoch;
  for (const auto& [epoch, start] : partition.manifest->epochs)
    if (start < end)
      partition.state.last_epoch = epoch;
}

result<std::set<std::string>> align_changelogs(backup& source, const saved_groups& groups,
                                               const record_probe& has_records) {
  std::set<std::string> unaligned;
  for (const auto& [name, group] : groups)
    for (const auto& [owner, commit] : instance_commits_of(source, group)) {
      auto& changelog = source.topics.at(owner.first).partitions[owner.second];
      auto is_aligned = !commit.is_covered   ? result<bool>{!commit.has_inputs}
                        : commit.reads_again ? shorten_changelog(changelog, commit.state_end, has_records)
                                             : result<bool>{true};
      if (!is_aligned)
        return fail(std::move(is_aligned));
      if (!*is_aligned)
        unaligned.insert(name);
    }
  for (const auto& [name, group] : groups)
    if (has_unknown_changelog(source, name, group) || has_lost_forwarded_records(source, name, group))
      unaligned.insert(name);
  for (const auto& [name, configs] : source.snapshot.image->actors())
    if (auto actor = metadata::parse_actor(name, configs); actor && has_state_without_offsets(source, groups, *actor))
      unaligned.insert(name);
  return unaligned;
}

} // namespace troupe::operations
