// Everything that goes wrong with the nodes, their disks, clocks and the network between them, as the plan allows.
#pragma once

#include "tests/simulation/checker.hpp"
#include "tests/simulation/cluster/client.hpp"

#include <functional>
#include <optional>
#include <set>
#include <utility>

namespace troupe::simulation::cluster {

class faults {
public:
  faults(const plan& drawn, members& nodes, simulated::simulated_network& network, const virtual_clock& clock,
         simulation::judge& checks, history& report, std::uint64_t seed);

  /// Time has passed.
  void tick();
  /// Injects one of the faults that the plan allows.
  void strike();
  /// Crashes a standalone node and flips a bit in a journal group, whose records may then be missing. Returns the
  /// file, or nothing if no group qualifies.
  std::string corrupt_journal(ledger& known);
  /// When tick() is due.
  std::int64_t next_ms() const { return next_ms_; }
  /// A job of the node was run.
  void look_after(int node);
  /// The node has lost its write cache.
  void failed(int node);
  /// What is committed, as far as anybody knows. Whether it is news.
  bool learn(const metadata::image_ptr& image);
  const metadata::image_ptr& newest() const { return newest_; }
  /// The quorum leader has sent entries to a follower.
  void saw_proposal(int node);
  /// Stops a node in order, which then starts again.
  void hit(int node);
  /// Stalls a node's process.
  void pause_until(int node, std::int64_t at_ms);
  /// Crashes a node, which then starts again.
  void crash(int node, bool power_cut, std::uint64_t down_ms_max);
  /// Crashes a node and keeps it down. The cluster can be whole without it.
  void take_away(int node, bool power_cut);
  bool is_away(int node) const { return troubles_.at(static_cast<std::size_t>(node)).is_away; }
  /// Starts a spare, or a node that was taken away.
  void bring_in(int node) { of(node).is_away = false; }
  /// From now on all is well.
  void heal();
  /// Faults strike again after heal().
  void resume() { healed_ = false; }
  bool is_healed() const { return healed_; }
  /// All nodes lose their power at once, and start again.
  void blackout(bool power_cut = true);
  /// Every broker serves, every partition has a leader, and all its replicas are in sync.
  bool is_whole() const;
  std::string what_is_missing() const;

private:
  struct trouble {
    std::int64_t down_until_ms = 0;
    std::int64_t paused_until_ms = 0;
    std::int64_t silent_at_ms = 0; ///< paused, the others hear of it; 0: they have
    bool stopping = false;
    bool is_away = false;
    std::int64_t room_again_at_ms = 0;     ///< its disk is full; 0: it is not
    std::optional<std::uint64_t> fails_at; ///< the operation of its disk that fails, in this life or a later one
  };
  using pair_of_nodes = std::pair<int, int>;

  std::int64_t in(std::uint64_t ms_max) { return clock_.ms() + 1 + static_cast<std::int64_t>(random_.below(ms_max)); }
  void start(int node);
  void pause(int node);
  void wake(int node);
  bool may_wipe() const;
  void wipe(int node, std::unique_ptr<test::simulated_file_system> copy = {});
  void roll_back();
  void rot(int node);
  void fill_disk(int node);
  void run_short(int node);
  void make_room(int node);
  void fail_disk(int node);
  /// An operation of its disk has failed in this life.
  bool disk_has_failed(int node);
  void partition_network();
  void cut(int a, int b);
  void end_silence();
  void heal_network();
  void hold_up();
  void roll();
  void watch_role_changes(const metadata::metadata_image& next);
  bool may_abandon(std::uint64_t one_in);
  void abandon_handover(int node);
  void abandon_role_change(int node);
  void abandon_eviction(int leader, int heir);
  void abandon_stop(int node);
  int any() { return static_cast<int>(random_.below(nodes_.size())); }
  /// A node that may lose its write cache.
  int any_to_lose() { return plan_.tests(caching_plan::test::minority) ? fragile_ : any(); }
  void change_fragile_node();
  void set_wrong_clock(member& node);
  member& at(int node) { return *nodes_[static_cast<std::size_t>(node)]; }
  trouble& of(int node) { return troubles_[static_cast<std::size_t>(node)]; }

  const plan& plan_;
  members& nodes_;
  simulated::simulated_network& network_;
  const virtual_clock& clock_;
  simulation::judge& checks_;
  history& report_;
  random_source random_;
  std::vector<trouble> troubles_;
  metadata::image_ptr newest_ = metadata::metadata_image::empty();
  std::set<pair_of_nodes> cuts_;
  std::set<pair_of_nodes> falling_silent_; ///< cut in one direction
  std::int64_t cuts_until_ms_ = 0;
  std::int64_t silent_at_ms_ = 0;
  std::optional<int> rolling_; ///< who is to be restarted next
  std::optional<node_id> wiped_;
  metadata::broker_epoch wiped_in_;
  struct disk_copy {
    int node = 0;
    metadata::broker_epoch taken_in;
    std::unique_ptr<test::simulated_file_system> disk;
  };
  std::optional<disk_copy> copy_;
  std::function<void()> abandon_;
  std::int64_t abandon_at_ms_ = 0;
  std::int64_t abandon_again_at_ms_ = 0;
  int fragile_ = 0;
  metadata::broker_epoch fragile_failed_in_;
  std::int64_t strike_at_ms_ = 3'000;
  std::int64_t next_ms_ = 0;
  std::uint64_t calm_ms_ = 1'000; ///< between two strikes, about
  bool healed_ = false;
};

} // namespace troupe::simulation::cluster
