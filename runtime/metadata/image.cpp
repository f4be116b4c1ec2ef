#include "runtime/metadata/image.hpp"

#include "runtime/metadata/borrowing_table.hpp"
#include "runtime/metadata/declarations.hpp"
#include "runtime/metadata/features.hpp"
#include "runtime/metadata/records.hpp"
#include "runtime/metadata/security_image.hpp"
#include "runtime/metadata/topic_name.hpp"

#include <algorithm>

namespace troupe::metadata {

const endpoint* broker::find_endpoint(std::string_view listener) const {
  auto found = std::find_if(endpoints.begin(), endpoints.end(), [&](auto& e) { return e.listener == listener; });
  return found == endpoints.end() ? nullptr : &*found;
}

bool operator==(const partition&, const partition&) = default;
bool operator==(const topic&, const topic&) = default;

bool topic::is_mirror() const { return mirror && mirror->is_read_only(); }

const partition* topic::find_partition(partition_id partition) const {
  auto index = static_cast<std::size_t>(partition.value());
  return partition.value() >= 0 && index < partitions.size() ? &partitions[index] : nullptr;
}

image_ptr metadata_image::empty() {
  static const image_ptr nothing = std::make_shared<const metadata_image>();
  return nothing;
}

metadata_level metadata_image::level() const {
  return metadata_level{level_of(features_, std::string{metadata_version_feature})};
}

const topic* metadata_image::find_topic(std::string_view name) const {
  auto* found = by_name_.find(name);
  return found ? found->get() : nullptr;
}

const topic* metadata_image::find_topic(const topic_id& id) const {
  auto* found = topics_.find(id);
  return found ? found->get() : nullptr;
}

topic_ptr metadata_image::share_topic(const topic_id& id) const {
  auto* found = topics_.find(id);
  return found ? *found : nullptr;
}

const partition* metadata_image::find_partition(const topic_partition& tp) const {
  auto* t = find_topic(tp.topic);
  return t ? t->find_partition(tp.partition) : nullptr;
}

const topic* metadata_image::find_lookalike(std::string_view name) const {
  auto* id = lookalikes_.find(lookalike_key(name));
  return id ? find_topic(*id) : nullptr;
}

const broker* metadata_image::find_broker(node_id id) const {
  auto* found = brokers_.find(id);
  return found ? found->get() : nullptr;
}

const config_overrides& metadata_image::broker_configs(node_id id) const {
  static const config_overrides none;
  auto found = broker_configs_.find(id);
  return found == broker_configs_.end() ? none : found->second;
}

const cluster_link* metadata_image::find_link(std::string_view name) const {
  auto found = links_.find(name);
  return found == links_.end() ? nullptr : found->second.get();
}

const topic_mirror* metadata_image::mirror_of(const topic_id& id) const {
  const auto* t = find_topic(id);
  return t && t->is_mirror() ? &*t->mirror : nullptr;
}

const security_image& metadata_image::security() const {
  static const security_image none;
  return security_ ? *security_ : none;
}

const borrowing_table& metadata_image::borrowings() const {
  static const borrowing_table none;
  return borrowings_ ? *borrowings_ : none;
}

const declaration_table& metadata_image::declarations() const {
  static const declaration_table none{};
  return declarations_ ? *declarations_ : none;
}

bool operator==(const metadata_image& a, const metadata_image& b) {
  if (a.version_ != b.version_ || a.lineage_ != b.lineage_ || a.next_producer_id_ != b.next_producer_id_
      || a.last_broker_epoch_ != b.last_broker_epoch_ || a.features_ != b.features_
      || a.broker_configs_ != b.broker_configs_ || a.topics_.size() != b.topics_.size()
      || a.brokers_.size() != b.brokers_.size() || a.partition_count_ != b.partition_count_
      || a.move_settings_ != b.move_settings_ || a.store_writer_ != b.store_writer_
      || a.store_ownership_ != b.store_ownership_ || a.borrowings() != b.borrowings())
    return false;
  auto same =
      a.actors() == b.actors() && a.security().snapshot() == b.security().snapshot()
      && std::ranges::equal(a.deleted_names_, b.deleted_names_,
                            [](const auto& x, const auto& y) { return x.first == y.first && *x.second == *y.second; })
      && std::ranges::equal(a.links_, b.links_, [](const auto& x, const auto& y) { return *x.second == *y.second; });
  a.for_each_topic([&](const topic& t) {
    auto* by_id = b.find_topic(t.id);
    auto* by_name = b.find_topic(t.name);
    same = same && by_id && by_name && *by_id == t && by_id == by_name;
  });
  same = same && a.group_configs_ == b.group_configs_ && a.client_metrics_ == b.client_metrics_;
  same = same && a.restore_holds_ == b.restore_holds_ && a.retired_topics_ == b.retired_topics_;
  same = same && a.declarations().size() == b.declarations().size();
  a.declarations().for_each([&](const std::string& entry, const owner_set& owners) {
    const auto* other = b.declarations().find(entry);
    same = same && other && *other == owners;
  });
  a.for_each_broker([&](const broker& one) {
    auto* other = b.find_broker(one.node);
    same = same && other && *other == one;
  });
  return same;
}

} // namespace troupe::metadata
