// Damage in segments that no client reads, and a data directory that fails.
#include "runtime/storage/segment/segment_files.hpp"
#include "tests/simulation/cluster/healing/lasting_fault.hpp"
#include "tests/simulation/cluster/stored.hpp"

#include <algorithm>

namespace troupe::simulation::cluster {

namespace {

constexpr std::int64_t scan_interval_ms = 10'000;

void flush_early(plan& drawn) {
  drawn.sizes.log.flush_ms = std::min<std::int64_t>(drawn.sizes.log.flush_ms, 500);
  for (auto& node : drawn.nodes)
    node.log_roll_ms = 1'500;
}

void plan_a_scan(plan& drawn, random_source&) {
  flush_early(drawn);
  drawn.consumers = 0;
  drawn.damages_segments = true;
  drawn.retention = drawn.deletions = false;
  for (auto& node : drawn.nodes) {
    node.log_scan_interval_ms = scan_interval_ms;
    node.log_retention_ms = -1;
  }
}

void plan_two_directories(plan& drawn, random_source&) { flush_early(drawn); }

/// The broker must find the damage by itself and have all its batches again, byte for byte.
class silent_damage : public lasting_fault {
public:
  using lasting_fault::lasting_fault;

  fault_began begin() override {
    parts_.run_until("a batch in a segment", scan_interval_ms, [this] {
      if (!has_plain_replica()) // it was down when the topic was created
        victim_ = draw_victim(true);
      sound_ = copies_on(node(victim_)).value_or(stored_copies{});
      std::erase_if(sound_, [this](const auto& one) { return !is_plain(one.first.first); });
      return sound_.empty() ? " there is none;" : "";
    });
    if (!sound_.empty())
      note(victim_, damage(std::next(sound_.begin(), between(0, std::ssize(sound_) - 1))->second));
    return {};
  }

  std::string missing() override {
    auto now = copies_on(node(victim_)).value_or(stored_copies{});
    for (const auto& [where, copy] : sound_)
      if (auto found = now.find(where);
          (found == now.end() || found->second.bytes != copy.bytes) && is_still_local(where))
        return " " + copy.file + " is damaged at " + std::to_string(copy.position) + ";";
    return {};
  }

  std::int64_t reaction_max_ms() const override { return 3 * scan_interval_ms; }

protected:
  /// Returns what it did.
  virtual std::string damage(const stored_copy& batch) = 0;
  test::simulated_file_system& disk() const { return node(victim_).disk(); }

private:
  bool is_plain(const topic_partition& name) const {
    const auto* topic = image().find_topic(name.topic);
    return topic && topic->name == parts_.world.drawn.topics.front().name;
  }

  bool has_plain_replica() const {
    return std::ranges::any_of(
        image().find_topic(parts_.world.drawn.topics.front().name)->partitions,
        [this](const auto& one) { return std::ranges::count(one.replicas, node(victim_).id()) > 0; });
  }

  /// A batch that is in the object store may leave the disk.
  bool is_still_local(const stored_copies::key_type& batch) const {
    return batch.second >= image().find_partition(batch.first)->tier->end.value();
  }

  int victim_ = draw_victim(true);
  stored_copies sound_;
};

class flipped_bit final : public silent_damage {
public:
  using silent_damage::silent_damage;

private:
  std::string damage(const stored_copy& batch) override {
    auto position = batch.position + parts_.random.below(batch.bytes.size());
    disk().flip_bit(batch.file, position, static_cast<unsigned>(between(0, 7)));
    return "a bit flips in " + batch.file + " at " + std::to_string(position) + ", in the batch at "
           + std::to_string(batch.position);
  }
};

class unreadable_sector final : public silent_damage {
public:
  using silent_damage::silent_damage;

private:
  std::string damage(const stored_copy& batch) override {
    disk().make_unreadable(batch.file, batch.position, 1);
    return batch.file + " is unreadable at " + std::to_string(batch.position);
  }
};

class missing_segment final : public silent_damage {
public:
  using silent_damage::silent_damage;

private:
  std::string damage(const stored_copy& batch) override {
    disk().lose_file(batch.file);
    return batch.file + " is gone";
  }
};

/// The broker stays in service and recreates the replicas in its other directory.
class failed_directory final : public lasting_fault {
public:
  using lasting_fault::lasting_fault;

  fault_began begin() override {
    note(victim_, "its second data directory fails");
    node(victim_).disk().fail_always("", second_directory, errc::io_error);
    parts_.world.disks.directory_failed(node(victim_).id(), second_directory);
    return {};
  }

  std::string missing() override {
    auto text = parts_.nodes.what_is_missing();
    auto& victim = node(victim_);
    image().for_each_topic([&](const metadata::topic& topic) {
      for (partition_id id{0}; topic.find_partition(id); ++id) {
        auto path = storage::partition_directory(victim.options().data_directory, {topic.id, id});
        if (std::ranges::count(topic.find_partition(id)->replicas, victim.id()) > 0
            && !victim.disk().exists(path).value_or(false) && !is_empty_at_home(topic, id))
          text += " " + topic.name + "-" + std::to_string(id.value()) + " is not in the first directory;";
      }
    });
    return text;
  }

private:
  /// A log without records has no folder, so only the catalog says where it is.
  bool is_empty_at_home(const metadata::topic& topic, partition_id id) const {
    auto is_empty = true;
    parts_.world.disks.for_each(topic.find_partition(id)->leader, {topic.name, id.value()}, 0,
                                [&](const synced_batch&) { return is_empty = false; });
    return is_empty && directory_of(node(victim_), {topic.id, id}) == node(victim_).options().data_directory;
  }

  int victim_ = draw_victim(true);
};

} // namespace

std::vector<lasting_fault_kind> damaged_data_faults() {
  // A compacted segment cannot be repaired, and a move takes the replica away.
  const feature_set not_scanned{feature::compaction, feature::balancing};
  return {
      {"corruption", 3, make_fault<flipped_bit>, plan_a_scan, {}, not_scanned},
      {"unreadable-sector", 3, make_fault<unreadable_sector>, plan_a_scan, {}, not_scanned},
      {"missing-segment", 3, make_fault<missing_segment>, plan_a_scan, {}, not_scanned},
      {"failed-directory", 3, make_fault<failed_directory>, plan_two_directories, {feature::directories}, {}, true}};
}

} // namespace troupe::simulation::cluster
