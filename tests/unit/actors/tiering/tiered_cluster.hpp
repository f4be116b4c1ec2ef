// Whole nodes with an object store, which upload within a second and keep nothing longer on their disks.
#pragma once

#include "runtime/base/list_offset.hpp"
#include "tests/unit/actors/whole_nodes.hpp"

namespace troupe::test {

class tiered_cluster : public whole_nodes {
public:
  using configs = std::map<std::string, std::string>;
  using lines = std::vector<std::string>;

  static configs tiered() { return {{"remote.storage.enable", "true"}, {"local.retention.ms", "1"}}; }
  static configs compacted() { return {{"cleanup.policy", "compact"}}; }

  explicit tiered_cluster(int nodes, const std::string& uploads = "remote_upload_interval_ms = 1000\n")
      : whole_nodes(nodes, uploads
                               + "object_store = 'file:///objects'\n"
                                 "log_retention_check_interval_ms = 500\noffsets_topic_num_partitions = 1\n"
                                 "transaction_state_log_num_partitions = 1\n") {}

  objects::store_faults& store_faults() { return runtime.store.bucket().faults; }

  /// ListOffsets for one partition; -2 if it fails.
  std::int64_t offset_for(const std::string& topic, std::int64_t timestamp, std::int32_t partition = 0) {
    auto found = admin().list_offsets(topic, timestamp_ms{timestamp});
    return found ? found->at(partition_id{partition}).value() : -2;
  }

  bool uploads(const std::string& topic, std::int64_t end) {
    return eventually([&] { return offset_for(topic, list_offset::latest_tiered) == end - 1; });
  }

  /// Whether the records below `end` come to be in the store only.
  bool evicts(const std::string& topic, std::int64_t end, std::int32_t partition = 0) {
    return eventually([&] { return offset_for(topic, list_offset::earliest_local, partition) == end; });
  }

  /// The keys that a read_committed consumer gets.
  lines keys(const std::string& topic) {
    lines all;
    subscription whole{.topics = {topic}, .until_end = true};
    whole.fetching.isolation = client::isolation_level::read_committed;
    auto read = client().consume(whole, [&](const message& one) { all.emplace_back(one.key()); });
    CHECK(read.wait(std::chrono::minutes{1}).has_value());
    return all;
  }

  /// Restarts the node with an empty disk.
  void wipe(int id) {
    node(id).process.crash();
    CHECK(node(id).disk.remove_all("data").has_value());
    restart(id);
  }

  /// Asks for an unclean election until the partition has that leader.
  bool elects(const std::string& topic, int id) {
    return eventually([&] {
      static_cast<void>(admin().elect_leaders({{topic, {partition_id{0}}}}, true));
      return partition(id, topic).leader_id == id;
    });
  }
};

} // namespace troupe::test
