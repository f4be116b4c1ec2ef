// An image as the records that make it, and back.
#include "runtime/metadata/archive/framing.hpp"
#include "runtime/metadata/borrowing_table.hpp"
#include "runtime/metadata/declarations.hpp"
#include "runtime/metadata/image.hpp"
#include "runtime/metadata/security_image.hpp"

#include <algorithm>

namespace troupe::metadata {

namespace {

void append_topic(std::vector<record>& records, const topic& t, metadata_level level) {
  records.push_back(topic_record{t.name, t.id});
  partition_id next{0};
  for (auto& p : t.partitions) {
    records.push_back(partition_record{t.id, next, p.replicas, p.isr, p.leader, p.leader_epoch, p.partition_epoch,
                                       p.elr, p.last_known_elr, p.adding, p.removing});
    if (!p.offline.empty())
      records.push_back(offline_replicas_record{t.id, next, p.offline});
    if (!p.unsynced.empty())
      records.push_back(unsynced_replicas_record{t.id, next, p.unsynced});
    if (p.pinned || p.cause != move_cause::manual)
      records.push_back(partition_placement_record{t.id, next, p.pinned, p.cause});
    if (!p.sick.empty())
      records.push_back(sick_replicas_record{t.id, next, p.sick});
    if (p.move_bytes != -1)
      records.push_back(move_size_record{t.id, next, p.move_bytes});
    if (p.unclean_epoch != no_leader_epoch)
      records.push_back(unclean_election_record{t.id, next, p.unclean_epoch});
    if (p.tier)
      records.push_back(tier_record{t.id, next, *p.tier});
    if (p.local_start != offset{0})
      records.push_back(local_start_record{t.id, next, p.local_start});
    if (p.mirror)
      records.push_back(mirror_progress_record{t.id, next, *p.mirror});
    ++next;
  }
  if (t.mirror)
    records.push_back(topic_mirror_record{t.id, *t.mirror});
  for (auto& [key, value] : t.configs)
    records.push_back(topic_config_record{t.id, key, value});
  if (!t.excluded_brokers.empty() && level >= metadata_level::excluded_brokers)
    records.push_back(excluded_brokers_record{t.id, t.excluded_brokers});
}

void append_broker(std::vector<record>& records, const broker& b, metadata_level level) {
  records.push_back(
      register_broker_record{b.node, b.incarnation, b.epoch, b.endpoints, b.rack, b.fenced, b.served_epoch});
  if (b.shutting_down)
    records.push_back(shut_down_broker_record{b.node, b.epoch});
  if (b.is_sick() && level >= metadata_level::broker_sickness)
    records.push_back(broker_sickness_record{b.node, b.epoch, b.sickness});
  else if (b.full)
    records.push_back(broker_room_record{b.node, b.epoch, false});
  if (b.directory_sickness != sickness{})
    records.push_back(directory_sickness_record{b.node, b.epoch, b.directory_sickness});
  if (b.cordoned)
    records.push_back(broker_cordon_record{b.node, true});
  if (b.drained)
    records.push_back(broker_drain_record{b.node, true});
  if (b.absent_ms != 0)
    records.push_back(broker_absence_record{b.node, b.absent_ms});
}

} // namespace

std::vector<record> records_of(const metadata_image& image) {
  std::vector<record> records;
  if (!image.cluster_id().empty())
    records.push_back(cluster_record{image.lineage()});
  for (auto& [feature, level] : image.features())
    records.push_back(feature_level_record{feature, level});
  broker_epoch largest{0};
  image.for_each_broker([&](const broker& b) {
    append_broker(records, b, image.level());
    largest = std::max(largest, b.epoch);
  });
  if (image.last_broker_epoch() > largest)
    records.push_back(broker_epoch_record{image.last_broker_epoch()});
  image.group_configs().for_each([&records](const std::string& group, const config_overrides& configs) {
    for (const auto& [key, value] : configs)
      records.push_back(group_config_record{group, key, value});
  });
  image.client_metrics().for_each([&records](const std::string& name, const config_overrides& configs) {
    records.push_back(client_metrics_record{name, {configs.begin(), configs.end()}});
  });
  image.for_each_broker_config([&](node_id node, const config_overrides& configs) {
    for (auto& [key, value] : configs)
      records.push_back(broker_config_record{node, key, value});
  });
  image.for_each_topic([&](const topic& t) { append_topic(records, t, image.level()); });
  image.retired_topics().for_each([&](const topic_id& id, bool deletes_restored) {
    records.push_back(retired_topic_record{id, deletes_restored});
  });
  image.borrowings().for_each([&](const topic_partition& name, const borrowing& entry) {
    records.push_back(borrowing_record{name.topic, name.partition, entry});
  });
  if (const auto era = image.borrowings().surveyed_era())
    records.push_back(borrowing_survey_record{*era});
  if (image.store_writer() != writer_token{0})
    records.push_back(store_writer_record{image.store_writer()});
  if (image.store_ownership() != store_ownership{})
    records.push_back(store_ownership_record{image.store_ownership()});
  for (const auto& [name, link] : image.links())
    records.push_back(link_record{*link});
  for (auto& [name, configs] : image.actors())
    records.push_back(actor_record{name, {configs.begin(), configs.end()}});
  if (image.next_producer_id().value() > 0)
    records.push_back(producer_ids_record{image.next_producer_id()});
  if (image.move_settings() != move_settings{})
    records.push_back(move_settings_record{image.move_settings()});
  for (auto& r : image.security().snapshot())
    records.push_back(std::move(r));
  for (const auto& [kind, names] : image.deleted_names())
    for (const auto& name : *names)
      records.push_back(deleted_name_record{kind, name});
  image.declarations().for_each([&](const std::string& entry, const owner_set& owners) {
    for (const auto& owner : owners)
      records.push_back(declaration_record{entry, owner});
  });
  image.restore_holds().for_each([&](const std::string& entry, const restore_hold& hold) {
    records.push_back(restore_hold_record{entry, hold});
  });
  return records;
}

bytes encode_snapshot(const metadata_image& image) {
  return encode_frame(frame_kind::snapshot, image.version(), records_of(image));
}

result<image_ptr> decode_snapshot(std::string_view data) {
  auto frame = decode_frame(frame_kind::snapshot, data);
  if (!frame)
    return fail(std::move(frame));
  auto built = apply(metadata_image::empty(), frame->records, frame->version);
  if (!built)
    return fail(std::move(built));
  return built->image;
}

} // namespace troupe::metadata
