#include "runtime/metadata/controller/link_control.hpp"

#include "runtime/metadata/controller/topic_control.hpp"
#include "runtime/metadata/id_gaps.hpp"
#include "runtime/metadata/link_queries.hpp"
#include "runtime/metadata/restored_origin.hpp"

namespace troupe::metadata {

link_reply link_control::decide(const alter_link& what) {
  return {into().all_or_nothing([&] { return alter(what); })};
}

error link_control::create_mirror(const new_topic& wanted, topic_mirror mirror) {
  auto created = topic_control{into()}.create_one(wanted);
  if (created.what == errc::none)
    add({topic_mirror_record{created.id, std::move(mirror)}});
  return created.what;
}

/// In one batch, so that no client can create a topic of that name in between.
error link_control::copy_again(const topic& t, topic_mirror mirror, const mirror_restart& what, timestamp_ms now) {
  new_topic wanted{
      t.name, what.partitions, static_cast<std::int16_t>(t.partitions.front().replication_factor()), {}, {}};
  for (const auto& [key, value] : t.configs)
    if (key != restored_from_key)
      wanted.configs.push_back({key, value});
  if (auto wrong = topic_control{into()}.delete_one(t, "to copy it again through link " + mirror.link);
      wrong != errc::none)
    return {wrong.code, "topic " + t.name + " would have to be deleted and copied again, but " + wrong.detail
                            + ": restart the nodes without that setting, or leave the topic out with --topics"};
  if (auto wrong = create_mirror(wanted, std::move(mirror)); wrong != errc::none)
    return wrong;
  if (what.shared_ends.empty())
    return {};
  // No log is older than epoch 0, so these cuts concern only the groups: see inherits_offsets().
  const auto fresh = image().find_topic(t.name)->id;
  std::vector<record> records;
  for (std::size_t i = 0; std::cmp_less(i, what.partitions); ++i) {
    mirror_progress progress{.sequence = 1};
    if (i < t.partitions.size())
      for (const auto& cut : t.partitions[i].mirror->cuts)
        if (cut.time != no_timestamp)
          progress.add_cut({cut.at, leader_epoch{0}, cut.time});
    auto end = i < what.shared_ends.size() ? what.shared_ends[i] : offset{0};
    progress.add_cut({std::max(end, offset{0}), leader_epoch{0}, now});
    records.emplace_back(mirror_progress_record{fresh, partition_id{static_cast<std::int32_t>(i)}, progress});
  }
  add(std::move(records));
  return {};
}

timestamp_ms link_control::next_cut_time() {
  add({producer_ids_record{image().next_producer_id() + 1}});
  return logical_time(image());
}

void link_control::set_state(const topic& t, mirror_state state) {
  auto mirror = *t.mirror;
  mirror.state = state;
  add({topic_mirror_record{t.id, std::move(mirror)}});
}

void link_control::begin_epochs(const topic& t, const progress_change& change, bool marks_loss) {
  std::vector<record> records;
  for (std::size_t i = 0; i < t.partitions.size(); ++i) {
    auto after = t.partitions[i];
    after.leader_epoch = (marks_loss ? after_loss(after.leader_epoch) : after.leader_epoch) + 1;
    ++after.partition_epoch;
    if (change) {
      const partition_id id{static_cast<std::int32_t>(i)};
      auto progress = *after.mirror;
      change(progress, id, after.leader_epoch);
      progress.sequence = after.mirror->sequence + 1;
      records.emplace_back(mirror_progress_record{t.id, id, std::move(progress)});
    }
    records.push_back(to_record(t.id, i, std::move(after)));
  }
  add(std::move(records));
}

bool link_control::can_truncate(const topic& t) const {
  return metadata::can_truncate(t, config().defaults.resolve(t.configs, image().overrides_of(config().self)));
}

} // namespace troupe::metadata
