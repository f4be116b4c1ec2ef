#include "runtime/mirror/failback.hpp"

#include "runtime/metadata/link_queries.hpp"

namespace troupe::mirror {

const wire::described_mirror* copy_at_source(const topic_context& context, const metadata::topic& local) {
  auto found = context.survey.mirrors.find(local.name);
  auto is_copy = found != context.survey.mirrors.end() && found->second.source_cluster_id == context.image.cluster_id()
                 && found->second.source_topic_id == local.id && !local.is_mirror();
  return is_copy ? &found->second : nullptr;
}

std::optional<wire::restart_offer> failback_offer(const topic_context& context, const metadata::topic& local,
                                                  const wire::described_mirror& copy) {
  wire::restart_offer offer{local.id, copy.topic_id, static_cast<std::int32_t>(copy.partitions.size())};
  auto options = context.defaults.resolve(local.configs, context.image.overrides_of(metadata::every_broker));
  auto is_prefix = local.partitions.size() <= copy.partitions.size();
  // A compacted or tiered topic can stay if it has nothing to discard.
  auto can_truncate = metadata::can_truncate(local, options);
  auto is_complete = true;
  named_partition name{local.name, partition_id{0}};
  for (const auto& partition : local.partitions) {
    auto index = offer.promoted_offsets.size();
    auto theirs = index < copy.partitions.size() ? copy.partitions[index] : wire::described_mirror_partition{};
    const offset at{std::max<std::int64_t>(theirs.promoted_at, 0)}; // a partition that was added later has none
    auto end = offset_in(context.survey.local_ends, name);
    auto epoch_end = context.survey.epoch_ends.find(name);
    auto has_epoch = theirs.promoted_source_epoch >= 0;
    auto start = offset_in(context.survey.local_starts, name);
    auto their_start = index < copy.partitions.size() ? offset_in(context.survey.source_starts, name) : start;
    if (end == no_offset || start == no_offset || their_start == no_offset
        || (has_epoch && epoch_end == context.survey.epoch_ends.end())
        || (local.mirror->source_topic == copy.topic_id && partition.mirror->promoted_at > at))
      return std::nullopt;
    // This cluster may have lost records that the other one had copied, and have written others in their place.
    auto has_same_history =
        !has_epoch
        || (epoch_end->second.first.value() == theirs.promoted_source_epoch && epoch_end->second.second >= at);
    is_prefix &= end >= at && has_same_history;
    is_complete &= end == at;
    offer.promoted_offsets.push_back(has_same_history ? at.value()
                                                      : std::clamp(epoch_end->second.second, offset{0}, at).value());
    offer.older_here += std::max<std::int64_t>(std::min(their_start, at) - start, 0);
    offer.older_at_source += std::max<std::int64_t>(std::min(start, at) - their_start, 0);
    ++name.partition;
  }
  if (is_prefix && (can_truncate || is_complete))
    offer.cuts = offer.promoted_offsets;
  return offer;
}

} // namespace troupe::mirror
