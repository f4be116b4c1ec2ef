#include "runtime/recovery/recovered_image.hpp"

#include "runtime/metadata/archive/framing.hpp"
#include "runtime/metadata/node_list.hpp"

namespace troupe::recovery {

namespace {

template <class Partition>
std::vector<node_id> complete_replicas(const Partition& state) {
  auto all = state.isr;
  for (auto node : metadata::without(state.elr, state.isr))
    all.push_back(node);
  return all;
}

/// False if an epoch would overflow.
bool take_offline(metadata::partition_record& partition) {
  if (std::max(partition.leader_epoch.value(), partition.partition_epoch.value()) > INT32_MAX - 2 * epoch_gap)
    return false;
  partition.elr = complete_replicas(partition);
  partition.isr.clear();
  partition.leader = metadata::no_leader;
  partition.leader_epoch = partition.leader_epoch + epoch_gap;
  partition.partition_epoch = partition.partition_epoch + epoch_gap;
  return true;
}

} // namespace

result<bytes> recovered_snapshot(const metadata::metadata_image& image, const cluster_lineage& lineage,
                                 metadata::metadata_version version) {
  using namespace metadata;
  auto frame = decode_frame(frame_kind::snapshot, encode_snapshot(image).view());
  if (!frame)
    return fail(std::move(frame));
  auto& records = frame->records;
  for (auto& one : records) {
    if (auto* cluster = std::get_if<cluster_record>(&one))
      cluster->cluster_id = lineage.to_string();
    else if (auto* registration = std::get_if<register_broker_record>(&one))
      registration->fenced = true;
    else if (auto* state = std::get_if<partition_record>(&one); state && !take_offline(*state))
      return fail(errc::too_large, "the epochs of a partition are exhausted");
  }
  records.emplace_back(broker_epoch_record{image.last_broker_epoch() + epoch_gap});
  records.emplace_back(producer_ids_record{image.next_producer_id() + producer_id_gap});
  return encode_frame(frame_kind::snapshot, version, records);
}

std::vector<partition_at_risk> partitions_at_risk(const metadata::metadata_image& image, node_id survivor) {
  std::vector<partition_at_risk> all;
  image.for_each_topic([&](const metadata::topic& topic) {
    partition_id id{0};
    for (const auto& state : topic.partitions) {
      if (auto complete = complete_replicas(state); !metadata::contains(complete, survivor))
        all.push_back({topic.name, id, metadata::contains(state.replicas, survivor), std::move(complete)});
      ++id;
    }
  });
  return all;
}

} // namespace troupe::recovery
