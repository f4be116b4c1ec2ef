// The decisions of tier_control about what restored partitions borrow.
#include "runtime/metadata/borrowing_table.hpp"
#include "runtime/metadata/controller/tier_control.hpp"

namespace troupe::metadata {

namespace {

error check_borrowing_level(const metadata_image& image) {
  if (image.level() >= metadata_level::copied_restores)
    return {};
  return {errc::unsupported_version,
          "copying restored objects needs metadata.version 15: " + std::string{finalize_upgrade_hint}};
}

/// The leader knows its manifest best. A survey fills in what is not recorded, and speaks for the partitions that the
/// cluster does not have.
bool may_record_borrowing(const metadata_image& image, node_id sender, const commit_borrowings::item& item) {
  const topic_partition name{item.topic, item.partition};
  const auto* known = image.find_partition(name);
  if (item.leader_epoch == no_leader_epoch)
    return known == nullptr || image.borrowings().find(name) == nullptr;
  return known != nullptr && known->leader == sender && known->leader_epoch == item.leader_epoch
         && known->tier->sequence == item.sequence;
}

} // namespace

fencing_reply tier_control::decide(const commit_borrowings& what) {
  auto refusal = check_broker(what.node, what.epoch);
  if (refusal.code == errc::none)
    refusal = check_borrowing_level(image());
  if (refusal.code != errc::none)
    return {std::move(refusal)};
  std::vector<record> records;
  for (const auto& item : what.items) {
    if (!may_record_borrowing(image(), what.node, item))
      continue;
    const auto* previous = image().borrowings().find({item.topic, item.partition});
    // Only a restore or an operator asks for a copy of another cluster's objects.
    const borrowing next{.folders = item.folders,
                         .is_known = item.is_known,
                         .keeps_foreign = previous == nullptr || previous->keeps_foreign};
    const auto is_unchanged = previous == nullptr ? next.is_ended() : next == *previous;
    if (!is_unchanged)
      records.emplace_back(borrowing_record{item.topic, item.partition, next});
  }
  const auto era = image().store_ownership().era();
  if (what.surveyed_era == era && image().borrowings().surveyed_era() != era)
    records.emplace_back(borrowing_survey_record{era});
  add(std::move(records));
  return {};
}

fencing_reply tier_control::decide(const copy_borrowed_objects& what) {
  if (auto refusal = check_borrowing_level(image()); refusal.code != errc::none)
    return {std::move(refusal)};
  const auto* topic = image().find_topic(what.topic);
  if (topic == nullptr)
    return {{errc::unknown_topic_id, "the topic has been deleted"}};
  std::vector<record> records;
  for (partition_id id{0}; topic->find_partition(id) != nullptr; ++id) {
    const auto* recorded = image().borrowings().find({topic->id, id});
    if (recorded == nullptr || !recorded->keeps_foreign)
      continue;
    auto next = *recorded;
    next.keeps_foreign = false;
    records.emplace_back(borrowing_record{topic->id, id, std::move(next)});
  }
  add(std::move(records));
  return {};
}

} // namespace troupe::metadata
