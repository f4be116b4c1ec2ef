// A controller with a model of its brokers, on virtual time: they report their load, and new replicas catch up.
#pragma once

#include "runtime/metadata/node_list.hpp"
#include "tests/unit/runtime/metadata/helpers.hpp"

#include <algorithm>
#include <map>

namespace troupe::metadata {

class balanced_cluster : public controller_fixture {
public:
  struct disk {
    std::int64_t capacity_bytes = 0;
    std::int64_t other_bytes = 0;
    std::vector<std::int64_t> room_bytes = {}; ///< a new replica that exceeds it does not start
  };

  explicit balanced_cluster(int brokers, bool auto_balance = true, int racks = 0) : racks_(racks) {
    run<form_cluster_reply>(form_cluster{});
    core.lead(now_ms);
    for (int node = 1; node <= brokers; ++node)
      join(node);
    if (auto_balance)
      set("auto.balance", "true");
  }

  void join(int node) {
    add_broker(node,
               racks_ > 0 ? std::optional{numbered("rack", static_cast<std::uint64_t>(node % racks_))} : std::nullopt);
  }

  error set(const std::string& key, const std::string& value, const std::string& broker = "") {
    alter_configs what{{{resource_kind::broker, broker, {{key, config_operation::set, value}}}}};
    return run<alter_configs_reply>(what).resources.front().what;
  }

  error drain(int node) { return run<alter_placement_reply>(alter_placement{.drain = nodes({node})}).what; }
  error undrain(int node) { return run<alter_placement_reply>(alter_placement{.undrain = nodes({node})}).what; }
  move_status status() { return run<describe_moves_reply>(describe_moves{}).status; }

  /// Another controller takes over, from a snapshot.
  void fail_over() {
    core.restore(*decode_snapshot(encode_snapshot(image()).view()));
    core.lead(now_ms);
  }

  void pass(std::int64_t seconds) {
    for (; seconds > 0; --seconds) {
      now_ms += 1'000;
      if (copies)
        catch_up();
      if (image().move_settings().report_interval_ms > 0)
        report();
      auto decided = core.balance(now_ms);
      if (!decided.records.empty())
        commit(decided.records);
      records += decided.records.size();
      for (const auto& one : decided.records)
        if (const auto* change = std::get_if<partition_change_record>(&one))
          copied += change->adding.size();
      most_moving = std::max(most_moving, core.moves(now_ms).moving);
    }
  }

  /// False if the balancer is still busy after a long time.
  bool settle() {
    for (int seconds = 0; seconds < 2'000; ++seconds) {
      pass(1);
      if (auto state = status().state; state != balancer_state::moving && state != balancer_state::waiting)
        return true;
    }
    return false;
  }

  template <class F>
  void each_partition(F f) const {
    auto keep = core.image();
    keep->for_each_topic([&](const topic& t) {
      for (std::size_t i = 0; i < t.partitions.size(); ++i)
        f(t, partition_id{static_cast<std::int32_t>(i)}, t.partitions[i]);
    });
  }

  /// The sum of weight(topic, id, partition) over the broker's replicas.
  template <class Weight>
  std::int64_t sum_on(int node, Weight weight) const {
    std::int64_t sum = 0;
    each_partition([&](const topic& t, partition_id id, const partition& p) {
      sum += contains(p.replicas, node_id{node}) ? weight(t, id, p) : 0;
    });
    return sum;
  }
  std::int64_t replicas_on(int node) const {
    return sum_on(node, [](auto&, auto, auto&) { return 1; });
  }
  std::int64_t preferred_on(int node) const {
    return sum_on(node, [node](auto&, auto, auto& p) { return p.replicas.front() == node_id{node} ? 1 : 0; });
  }
  std::int64_t bytes_on(int node) const {
    return sum_on(node, [this](auto& t, auto id, auto&) { return size_of(t, id); });
  }

  std::map<named_partition, std::int64_t> sizes;
  std::map<int, disk> disks;
  bool copies = true;              ///< false: no replica catches up
  std::int64_t copied_percent = 0; ///< of replicas that are not in sync
  std::size_t copied = 0;          ///< replicas that the balancer has added
  std::size_t records = 0;         ///< that it has written
  std::int64_t most_moving = 0;

private:
  std::int64_t size_of(const topic& t, partition_id id) const {
    auto found = sizes.find({t.name, id});
    return found == sizes.end() ? 0 : found->second;
  }

  void catch_up() {
    std::map<node_id, alter_partition> by_leader;
    each_partition([&](const topic& t, partition_id id, const partition& p) {
      alter_partition::item item{t.id, id, p.leader_epoch, p.partition_epoch, {}};
      for (auto node : p.replicas)
        if (const auto* b = image().find_broker(node); b && !b->fenced)
          item.isr.push_back({node, b->epoch});
      if (p.leader != no_leader && item.isr.size() > p.isr.size())
        by_leader[p.leader].partitions.push_back(std::move(item));
    });
    for (auto& [leader, what] : by_leader)
      run<alter_partition_reply>(alter_partition{leader, epoch_of(leader.value()), std::move(what.partitions)});
  }

  void report() {
    std::map<node_id, report_load> reports;
    image().for_each_broker([&](const broker& b) {
      auto own = disks[b.node.value()];
      reports[b.node] = {b.node, b.epoch, own.capacity_bytes, own.capacity_bytes - own.other_bytes};
    });
    each_partition([&](const topic& t, partition_id id, const partition& p) {
      for (auto node : p.replicas) {
        if (const auto& rooms = disks[node.value()].room_bytes;
            contains(p.adding, node) && !rooms.empty() && std::ranges::max(rooms) < size_of(t, id))
          continue;
        auto size_bytes = contains(p.isr, node) ? size_of(t, id) : size_of(t, id) * copied_percent / 100;
        auto& own = reports[node];
        own.available_bytes -= size_bytes;
        own.topics.push_back({t.id, {{id, size_bytes}}});
      }
    });
    for (const auto& [node, load] : reports)
      if (const auto* b = image().find_broker(node); b && !b->fenced)
        run<fencing_reply>(report_directory_load{load, disks[node.value()].room_bytes});
  }

  int racks_;
};

} // namespace troupe::metadata
