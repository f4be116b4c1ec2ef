#include "actors/operations/restore/saved_offsets.hpp"

#include "runtime/record/record_view.hpp"
#include "runtime/worker/commit/input_mark.hpp"

#include <set>

namespace troupe::operations {

namespace {

using commit_owner = std::pair<std::string, std::size_t>; // a changelog's partition

std::optional<state_position> state_position_of(const backup& source, const coordinator::group_record& one) {
  const auto* commit = std::get_if<coordinator::offset_record>(&one);
  return commit && commit->value ? state_position_of(source, commit->of, commit->value->metadata) : std::nullopt;
}

bool is_backed_up(const backup& source, const state_position& state) {
  auto changelog = source.topics.find(state.changelog);
  return changelog == source.topics.end() || state.end <= changelog->second.partitions[state.partition].state.end;
}

void replay_share_start(const coordinator::share_record& one, saved_group& group) {
  const auto* partition = std::get_if<topic_partition>(&one.key);
  const auto* state = std::get_if<coordinator::share_state>(&one.value);
  if (partition && state && state->start != no_offset)
    group.share_starts[*partition] = state->start;
  else if (partition)
    group.share_starts.erase(*partition);
}

} // namespace

std::optional<state_position> state_position_of(const backup& source, const coordinator::partition_name& input,
                                                std::string_view metadata) {
  auto mark = worker::parse_input_mark(metadata).changelog;
  const auto* changelog = mark ? source.snapshot.image->find_topic(mark->topic) : nullptr;
  if (!changelog)
    return std::nullopt;
  auto stored = source.topics.find(changelog->name);
  auto count = stored == source.topics.end() ? changelog->partitions.size() : stored->second.partitions.size();
  auto number = static_cast<std::size_t>(input.partition);
  return state_position{changelog->name, number < count ? number : 0, mark->end}; // a singleton has one for all inputs
}

bool has_unknown_changelog(const backup& source, const std::string& name, const saved_group& group) {
  const auto& image = *source.snapshot.image;
  return image.actors().contains(name) && std::ranges::any_of(group.offsets, [&](const auto& one) {
           auto mark = worker::parse_input_mark(one.second.chosen().metadata).changelog;
           return mark && !image.find_topic(mark->topic);
         });
}

void replay_offsets(const backup& source, const std::vector<coordinator::group_record>& batch, saved_groups& groups) {
  std::set<commit_owner> ahead; // an instance's offsets count only together
  for (const auto& one : batch)
    if (auto state = state_position_of(source, one); state && !is_backed_up(source, *state))
      ahead.emplace(state->changelog, state->partition);
  auto change = [&](const std::string& name, auto edit) {
    auto& group = groups[name];
    edit(group);
    if (group.offsets.empty() && group.share_starts.empty() && group.deleted_offsets.empty())
      groups.erase(name);
  };
  for (const auto& one : batch) {
    if (const auto* share = std::get_if<coordinator::share_record>(&one))
      change(share->group, [&](saved_group& group) { replay_share_start(*share, group); });
    const auto* commit = std::get_if<coordinator::offset_record>(&one);
    if (!commit)
      continue;
    change(commit->group, [&](saved_group& group) {
      if (!commit->value) {
        const auto last = group.offsets.extract(commit->of);
        if (last && source.topics.contains(commit->of.topic) && source.snapshot.image->actors().contains(commit->group))
          group.deleted_offsets[commit->of] = last.mapped().latest;
        return;
      }
      group.deleted_offsets.erase(commit->of);
      auto& saved = group.offsets[commit->of];
      saved.latest = *commit->value;
      if (auto state = state_position_of(source, one); !state || !ahead.contains({state->changelog, state->partition}))
        saved.covered = saved.latest;
    });
  }
}

result<std::vector<coordinator::group_record>> decode_group_records(const record::batch_view& batch) {
  auto refuse = [&](const std::string& why) {
    return fail(errc::corrupt, "the batch at offset " + std::to_string(batch.base_offset().value()) + ": " + why);
  };
  record::decompression_budget budget;
  auto records = record::batch_records::open(batch, budget);
  if (!records)
    return refuse(records.error().message());
  std::vector<coordinator::group_record> decoded;
  while (auto one = records->next()) {
    auto content = coordinator::decode(one->key.value_or(""), one->value);
    if (!content)
      return refuse(content.error().message());
    if (*content)
      decoded.push_back(std::move(**content));
  }
  if (!records->ok())
    return refuse("a record is malformed");
  return decoded;
}

} // namespace troupe::operations
