#include "actors/operations/restore/forwarded_records.hpp"

#include "actors/operations/restore/actor_state.hpp"
#include "runtime/metadata/actor_definition.hpp"
#include "runtime/record/record_view.hpp"
#include "runtime/worker/commit/input_mark.hpp"
#include "runtime/worker/intake/record_origin.hpp"

#include <algorithm>

namespace troupe::operations {

namespace {

/// Where a restored actor continues to forward the records of its inputs.
class forwarding_positions {
public:
  forwarding_positions(const backup& source, const metadata::actor_definition& actor, const saved_group& group) {
    for (const auto& topic : actor.inputs) {
      auto& ranges = inputs_.emplace_back();
      const auto stored = source.topics.find(topic);
      if (stored == source.topics.end())
        continue;
      for (const auto& one : stored->second.partitions) {
        const auto saved = group.offsets.find({topic, static_cast<std::int32_t>(ranges.size())});
        const auto next = saved == group.offsets.end() ? offset{0} : next_to_forward(saved->second.chosen());
        ranges.emplace_back(std::max(next, one.state.start), one.state.end);
      }
    }
  }

  bool is_forwarded_again(const worker::record_origin& origin) const {
    if (origin.input >= inputs_.size() || origin.partition < 0 || origin.partition >= std::ssize(inputs_[origin.input]))
      return false;
    const auto [next, end] = inputs_[origin.input][static_cast<std::size_t>(origin.partition)];
    return next <= offset{origin.offset} && offset{origin.offset} < end;
  }

private:
  /// An input's forwarding lane has an odd id, and is in the mark if it is ahead of the committed offset.
  static offset next_to_forward(const coordinator::stored_offset& committed) {
    auto next = committed.at;
    for (const auto& [lane, position] : worker::parse_input_mark(committed.metadata).lanes)
      if (lane % 2 == 1)
        next = std::max(next, offset{position});
    return next;
  }

  std::vector<std::vector<std::pair<offset, offset>>> inputs_; ///< what is left to forward, by input and partition
};

result<bool> has_repeated_forward(const record::batch_view& batch, const forwarding_positions& positions) {
  record::decompression_budget budget;
  auto records = record::batch_records::open(batch, budget);
  if (!records)
    return fail(std::move(records));
  while (const auto one = records->next())
    if (const auto origin = worker::origin_of(*one); origin && positions.is_forwarded_again(*origin))
      return true;
  return false;
}

result<void> shorten_forwarded(stored_partition& partition, offset from, const forwarding_positions& positions,
                               const batch_scan& scan) {
  std::optional<offset> first_repeated;
  auto examine = [&](const record::batch_view& batch) -> result<void> {
    if (first_repeated)
      return {};
    return has_repeated_forward(batch, positions).transform([&](bool is_repeated) {
      if (is_repeated)
        first_repeated = batch.base_offset();
    });
  };
  return scan(partition, std::max(from, partition.state.start), examine).transform([&] {
    if (first_repeated)
      shorten_partition(partition, std::max(*first_repeated, partition.state.start));
  });
}

} // namespace

result<void> drop_repeated_forwards(backup& source, const saved_groups& groups, const batch_scan& scan) {
  const saved_group without_commits;
  for (const auto& [name, configs] : source.snapshot.image->actors()) {
    const auto actor = metadata::parse_actor(name, configs);
    const auto topic = source.topics.find(metadata::repartition_topic(name));
    if (!actor || topic == source.topics.end())
      continue;
    const auto& group = groups.contains(name) ? groups.at(name) : without_commits;
    const forwarding_positions positions{source, *actor, group};
    std::int32_t number = 0;
    for (auto& partition : topic->second.partitions) {
      const auto saved = group.offsets.find({topic->first, number++});
      const auto unhandled = saved == group.offsets.end() ? offset{0} : saved->second.chosen().at;
      if (partition.state.kind != metadata::tier_kind::backup || !partition.state.has_records())
        continue;
      if (auto shortened = shorten_forwarded(partition, unhandled, positions, scan); !shortened)
        return shortened;
    }
  }
  return {};
}

} // namespace troupe::operations
