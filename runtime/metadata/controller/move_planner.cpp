#include "runtime/metadata/controller/move_planner.hpp"

#include "runtime/metadata/controller/replica_layout.hpp"
#include "runtime/metadata/node_list.hpp"

#include <algorithm>
#include <cstdlib>
#include <numeric>
#include <set>
#include <tuple>

namespace troupe::metadata {

namespace {

/// A broker that was relieved of data must not qualify as a target at once.
constexpr std::int32_t disk_margin_percent = 10;
/// No move fills a disk beyond this.
constexpr std::int32_t disk_ceiling_percent = 95;

/// The element of `range` with the lowest cost(element); an element without a cost does not qualify.
template <class Range, class Cost>
std::optional<std::size_t> cheapest(const Range& range, Cost cost) {
  std::optional<std::size_t> best;
  decltype(cost(std::size_t{})) lowest;
  for (auto candidate : range)
    if (auto its = cost(candidate); its && (!lowest || *its < *lowest)) {
      lowest = its;
      best = candidate;
    }
  return best;
}

class move_planner {
public:
  move_planner(const cluster_load& cluster, const plan_limits& limits)
      : cluster_(cluster), limits_(limits), layout_(cluster.brokers, cluster.partitions),
        brokers_(layout_.broker_count()), held_(brokers_.size()), bytes_(brokers_.size()),
        is_planned_(layout_.partition_count()) {
    std::iota(brokers_.begin(), brokers_.end(), std::size_t{0});
    for (auto broker : brokers_)
      rooms_.push_back(load_of(broker).room_bytes);
    for (std::size_t partition = 0; partition < layout_.partition_count(); ++partition)
      for (auto broker : layout_.brokers_of(partition)) {
        held_[broker].push_back(partition);
        bytes_[broker] += size_of(partition);
        if (contains(cluster.partition_loads[partition].unstarted, cluster.brokers[broker].node))
          take_room(partition, broker);
      }
  }

  move_plan run() && {
    evacuate(move_cause::lost_broker);
    evacuate(move_cause::drain);
    if (limits_.relieves_disks)
      relieve_disks();
    if (limits_.evens_out) {
      spread_over_racks();
      even_out([this](std::size_t broker) { return layout_.holds().total(broker); }, 1, &move_planner::move_replica);
      even_out([this](std::size_t broker) { return bytes_[broker]; },
               std::max(plan_limits::bytes_tolerance, average([this](auto broker) { return bytes_[broker]; }) / 5),
               &move_planner::move_bytes);
      // Earlier, it would change leaders that the moves change again.
      if (limits_.evens_out_leaders && limits_.is_idle && plan_.moves.empty())
        even_out([this](std::size_t broker) { return layout_.leads().total(broker); }, 1, &move_planner::move_leader);
      note_full_targets();
    }
    if (is_full_)
      estimate_queue();
    return std::move(plan_);
  }

private:
  using cost = std::optional<std::tuple<std::int64_t, std::int64_t, std::int64_t, std::int64_t>>;

  const planned_broker& load_of(std::size_t broker) const { return cluster_.broker_loads[broker]; }
  std::int64_t size_of(std::size_t partition) const { return cluster_.partition_loads[partition].size_bytes; }
  std::string name_of(std::size_t broker) const {
    return "broker " + std::to_string(cluster_.brokers[broker].node.value());
  }

  template <class Measure>
  std::int64_t average(Measure measure) const {
    std::int64_t sum = 0, count = 0;
    for (auto broker : brokers_) {
      sum += measure(broker);
      count += load_of(broker).leaves ? 0 : 1;
    }
    return (sum + count - 1) / std::max<std::int64_t>(count, 1);
  }

  // --- disks ---

  std::int32_t mark_percent() const { return limits_.disk_percent_max - disk_margin_percent; }

  /// The bytes by which the broker's disks would exceed that share with `more_bytes`.
  std::int64_t excess(std::size_t broker, std::int32_t percent, std::int64_t more_bytes = 0) const {
    const auto& load = load_of(broker);
    auto over = load.other_bytes + bytes_[broker] + more_bytes - load.capacity_bytes / 100 * percent;
    return load.capacity_bytes > 0 ? std::max<std::int64_t>(over, 0) : 0;
  }

  std::int64_t used_percent(std::size_t broker) const {
    const auto& load = load_of(broker);
    return load.capacity_bytes < 100 ? 0 : (load.other_bytes + bytes_[broker]) / (load.capacity_bytes / 100);
  }

  /// Above the mark, a broker takes data only from one that is as full, as when all share one file system.
  bool has_room(std::size_t from, std::size_t to, std::int64_t size_bytes) const {
    auto after = excess(to, mark_percent(), size_bytes);
    auto freed = excess(from, mark_percent()) - excess(from, mark_percent(), -size_bytes);
    return after == 0
           || (after - excess(to, mark_percent()) <= freed && used_percent(to) <= used_percent(from) + 1
               && excess(to, disk_ceiling_percent, size_bytes) == 0);
  }

  /// A replica lies in one directory, and its broker chooses the one with the most room.
  bool fits(std::size_t partition, std::size_t to) const {
    return rooms_[to].empty() || std::ranges::max(rooms_[to]) >= size_of(partition);
  }

  void take_room(std::size_t partition, std::size_t to) {
    if (!rooms_[to].empty() && fits(partition, to))
      *std::ranges::max_element(rooms_[to]) -= size_of(partition);
  }

  // --- what may move ---

  std::optional<move_cause> must_leave(std::size_t partition, std::size_t from) const {
    auto is_lost = contains(cluster_.partition_loads[partition].lost, cluster_.brokers[from].node);
    return is_lost ? move_cause::lost_broker : load_of(from).leaves;
  }

  bool is_free(std::size_t partition, std::size_t from) const {
    const auto& load = cluster_.partition_loads[partition];
    return !is_planned_[partition] && load.mobility == mobility::free
           && (!load.lagging || load.lagging == cluster_.brokers[from].node);
  }

  bool may_hold(std::size_t partition, std::size_t to) const {
    return load_of(to).accepts && !layout_.has(partition, to) && fits(partition, to);
  }

  /// Negative if the move spreads the partition over more racks.
  std::int64_t crowding(std::size_t partition, std::size_t from, std::size_t to) const {
    return layout_.neighbours(partition, to, from) - layout_.neighbours(partition, from, from);
  }

  bool may_move(std::size_t partition, std::size_t from, std::size_t to) const {
    return is_free(partition, from) && may_hold(partition, to) && crowding(partition, from, to) <= 0
           && has_room(from, to, size_of(partition));
  }

  /// The best of the brokers for which is_allowed(broker) is true.
  template <class IsAllowed>
  std::optional<std::size_t> target_for(std::size_t partition, std::size_t from, IsAllowed is_allowed) const {
    return cheapest(brokers_, [&](std::size_t to) -> cost {
      if (!may_hold(partition, to) || !is_allowed(to))
        return std::nullopt;
      return {{crowding(partition, from, to), excess(to, mark_percent(), size_of(partition)) > 0,
               layout_.holds().total(to), layout_.holds().of(layout_.topic_of(partition), to)}};
    });
  }

  // --- the plan ---

  /// False, and planning ends, if so many more moves do not fit.
  bool reserve(std::size_t moves) {
    is_full_ |= plan_.moves.size() + moves > limits_.moves_max && !(limits_.is_idle && plan_.moves.empty());
    return !is_full_;
  }

  void shift(std::size_t partition, std::size_t from, std::size_t to) {
    layout_.move(partition, from, to);
    bytes_[from] -= size_of(partition);
    bytes_[to] += size_of(partition);
    take_room(partition, to);
  }

  void commit(std::size_t partition, move_cause cause) {
    is_planned_[partition] = true;
    plan_.moves.push_back({partition, layout_.replicas_of(partition), cause});
  }

  bool move(std::size_t partition, std::size_t from, std::size_t to, move_cause cause) {
    if (!reserve(1))
      return false;
    shift(partition, from, to);
    commit(partition, cause);
    return true;
  }

  void note(std::string obstacle) {
    if (plan_.obstacle.empty())
      plan_.obstacle = std::move(obstacle);
  }

  std::string advice_to_grow() const {
    if (!cluster_.spare)
      return "add a broker";
    return "run `troupe cluster undrain " + std::to_string(cluster_.spare->value())
           + "` to use that empty broker, or add a broker";
  }

  // --- the goals ---

  void evacuate(move_cause cause) {
    for (auto from : brokers_) {
      std::size_t stuck = 0;
      for (auto partition : held_[from])
        if (must_leave(partition, from) == cause && !is_full_ && !is_planned_[partition]
            && cluster_.partition_loads[partition].mobility != mobility::fixed)
          stuck += replace_leaving(partition, cause) ? 0U : 1U;
      if (stuck > 0)
        note(std::to_string(stuck) + (stuck == 1 ? " replica" : " replicas") + " cannot move off " + name_of(from)
             + ": every other broker has the partition already, is cordoned, is unavailable or lacks disk space; "
             + advice_to_grow());
    }
  }

  /// All that leave at once, or the move would wait for the others. False if none has a target.
  bool replace_leaving(std::size_t partition, move_cause cause) {
    auto is_changed = false;
    for (auto from : layout_.brokers_of(partition)) {
      if (!must_leave(partition, from))
        continue;
      auto to = target_for(partition, from, [&](std::size_t broker) {
        return excess(broker, disk_ceiling_percent, size_of(partition)) == 0;
      });
      if (!to)
        continue;
      if (!is_changed && !reserve(1))
        return true;
      shift(partition, from, *to);
      is_changed = true;
    }
    if (is_changed)
      commit(partition, cause);
    return is_changed;
  }

  void relieve_disks() {
    for (auto from : brokers_) {
      auto is_over = [&] { return !is_full_ && excess(from, limits_.disk_percent_max) > 0; };
      if (load_of(from).leaves || !is_over())
        continue;
      auto largest_first = held_[from];
      std::stable_sort(largest_first.begin(), largest_first.end(),
                       [this](auto a, auto b) { return size_of(a) > size_of(b); });
      for (auto partition : largest_first) {
        if (!is_over() || size_of(partition) == 0 || !is_free(partition, from))
          continue;
        auto to = target_for(partition, from, [&](std::size_t broker) {
          return crowding(partition, from, broker) <= 0 && excess(broker, mark_percent(), size_of(partition)) == 0;
        });
        if (to)
          move(partition, from, *to, move_cause::disk);
      }
      if (is_over())
        note("the disks of " + name_of(from) + " are more than " + std::to_string(limits_.disk_percent_max)
             + (bytes_[from] == 0
                    ? "% full even without its replicas; free some space"
                    : "% full, and no other broker can take its data; " + advice_to_grow() + " or free some space"));
    }
  }

  void spread_over_racks() {
    if (layout_.rack_count() < 2)
      return;
    for (std::size_t partition = 0; partition < layout_.partition_count() && !is_full_; ++partition) {
      auto fullest_first = layout_.brokers_of(partition);
      std::stable_sort(fullest_first.begin(), fullest_first.end(),
                       [this](auto a, auto b) { return layout_.holds().total(a) > layout_.holds().total(b); });
      for (auto from : fullest_first) {
        if (!is_free(partition, from) || layout_.neighbours(partition, from, from) == 0)
          continue;
        auto to = target_for(partition, from, [&](std::size_t broker) {
          return crowding(partition, from, broker) < 0 && has_room(from, broker, size_of(partition));
        });
        if (to)
          move(partition, from, *to, move_cause::rack);
      }
    }
  }

  /// Calls step(from, to) for brokers that differ by more than `tolerance`, the extremes first, while it succeeds.
  template <class Measure>
  void even_out(Measure measure, std::int64_t tolerance, bool (move_planner::*step)(std::size_t, std::size_t)) {
    auto order = brokers_;
    std::erase_if(order, [this](auto broker) { return load_of(broker).leaves.has_value(); });
    std::set<std::pair<std::size_t, std::size_t>> hopeless;
    auto step_once = [&] {
      std::stable_sort(order.begin(), order.end(), [&](auto a, auto b) { return measure(a) < measure(b); });
      for (auto from = order.rbegin(); from != order.rend(); ++from)
        for (auto to = order.begin(); !is_full_ && measure(*from) - measure(*to) > tolerance; ++to) {
          if (!load_of(*to).accepts || hopeless.contains({*from, *to}))
            continue;
          if ((this->*step)(*from, *to))
            return true;
          hopeless.emplace(*from, *to);
        }
      return false;
    };
    for (auto has_moved = true; has_moved;)
      has_moved = step_once();
  }

  /// The choice also evens out topics, bytes and leaders, which saves later moves.
  bool move_replica(std::size_t from, std::size_t to) {
    const auto& holds = layout_.holds();
    auto ideal_bytes = (bytes_[from] - bytes_[to]) / (holds.total(from) - holds.total(to));
    auto wants_leader = layout_.leads().total(from) - layout_.leads().total(to) > 1;
    auto best = cheapest(held_[from], [&](std::size_t partition) -> cost {
      if (!may_move(partition, from, to))
        return std::nullopt;
      auto topic = layout_.topic_of(partition);
      return {{holds.of(topic, to) - holds.of(topic, from),
               std::abs(size_of(partition) - ideal_bytes) / plan_limits::bytes_tolerance,
               (layout_.brokers_of(partition).front() == from) != wants_leader, 0}};
    });
    return best && move(*best, from, to, move_cause::replicas);
  }

  /// A large replica goes, and the smallest comes back unless the numbers of replicas stay as even without.
  bool move_bytes(std::size_t from, std::size_t to) {
    auto may_go = [this](std::size_t partition, std::size_t source, std::size_t target) {
      return !cluster_.partition_loads[partition].moved_lately && may_move(partition, source, target);
    };
    std::optional<std::size_t> small;
    if (layout_.holds().total(from) <= layout_.holds().total(to)) {
      small = cheapest(held_[to], [&](std::size_t partition) {
        return may_go(partition, to, from) ? std::optional{size_of(partition)} : std::nullopt;
      });
      if (!small)
        return false;
    }
    auto gap = bytes_[from] - bytes_[to];
    auto large = cheapest(held_[from], [&](std::size_t partition) {
      auto gain = size_of(partition) - (small ? size_of(*small) : 0);
      auto is_worth_it = gain > size_of(partition) / 4 && gain <= gap / 4 * 3;
      return is_worth_it && may_go(partition, from, to) ? std::optional{std::abs(gain - gap / 2)} : std::nullopt;
    });
    if (!large || !reserve(small ? 2 : 1))
      return false;
    shift(*large, from, to);
    commit(*large, move_cause::bytes);
    if (small) {
      shift(*small, to, from);
      commit(*small, move_cause::bytes);
    }
    return true;
  }

  bool move_leader(std::size_t from, std::size_t to) {
    auto best = cheapest(held_[from], [&](std::size_t partition) {
      auto topic = layout_.topic_of(partition);
      auto qualifies = layout_.brokers_of(partition).front() == from && layout_.has(partition, to)
                       && is_free(partition, from) && !cluster_.partition_loads[partition].lagging;
      return qualifies ? std::optional{layout_.leads().of(topic, to) - layout_.leads().of(topic, from)} : std::nullopt;
    });
    if (!best || !reserve(1))
      return false;
    layout_.prefer(*best, to);
    commit(*best, move_cause::leaders);
    return true;
  }

  // --- for the operator ---

  void note_full_targets() {
    auto share = average([this](auto broker) { return layout_.holds().total(broker); });
    for (auto broker : brokers_)
      if (plan_.moves.empty() && limits_.is_idle && load_of(broker).accepts && held_[broker].empty() && share > 1
          && excess(broker, mark_percent()) > 0)
        note(name_of(broker) + " gets no replicas, because its disks are " + std::to_string(used_percent(broker))
             + "% full");
  }

  void estimate_queue() {
    auto share = average([this](auto broker) { return layout_.holds().total(broker); });
    for (auto broker : brokers_) {
      auto count = layout_.holds().total(broker);
      auto surplus = load_of(broker).leaves ? count : limits_.evens_out ? std::max<std::int64_t>(count - share, 0) : 0;
      auto disk_bytes = limits_.relieves_disks ? std::min(excess(broker, limits_.disk_percent_max), bytes_[broker]) : 0;
      plan_.queued += surplus;
      plan_.queued_bytes += std::max(surplus == 0 ? 0 : bytes_[broker] / count * surplus, disk_bytes);
    }
    plan_.queued = std::max<std::int64_t>(plan_.queued, 1);
  }

  const cluster_load& cluster_;
  const plan_limits& limits_;
  replica_layout layout_;
  std::vector<std::size_t> brokers_;
  std::vector<std::vector<std::size_t>> held_;   ///< each broker's partitions, before the plan
  std::vector<std::int64_t> bytes_;              ///< each broker's, after it
  std::vector<std::vector<std::int64_t>> rooms_; ///< of each broker's directories, after it
  std::vector<bool> is_planned_;
  move_plan plan_;
  bool is_full_ = false; ///< a move did not fit
};

} // namespace

move_plan plan_moves(const cluster_load& cluster, const plan_limits& limits) {
  return move_planner{cluster, limits}.run();
}

} // namespace troupe::metadata
