// One node of the cluster, life after life: started on its simulated disk, crashed, paused, stopped, wiped, started
// again.
#pragma once

#include "actors/testing/simulated_process.hpp"
#include "actors/testing/virtual_store.hpp"
#include "tests/simulation/cluster/blocking_jobs.hpp"
#include "tests/simulation/cluster/journal_volumes.hpp"
#include "tests/simulation/cluster/node_clock.hpp"
#include "tests/simulation/cluster/observer.hpp"
#include "tests/simulation/cluster/plan.hpp"
#include "tests/simulation/connector.hpp"
#include "tests/simulation/history.hpp"

#include <memory>
#include <string>

namespace troupe::simulation::cluster {

/// What all members share; outlives them.
struct member_parts {
  caf::actor_system& system;
  simulated::job_pool& jobs;
  blocking_jobs& blocking;
  simulated::simulated_network& network;
  testing::virtual_store& store;
  const virtual_clock& clock;
  const plan& drawn;
  history& report;
  const remote::link_factory& open_link_source;
  std::shared_ptr<const application> actor_types;
};

class member final : public connector {
public:
  member(const member_parts& parts, int number, observations watched);

  /// Recovers and starts the actors. False: recovery failed, `why()` says how.
  bool start();
  /// All actors end where they are, and nothing of them reaches the disk or the network any more. With the power, what
  /// was not synced goes, too.
  void crash(bool power_cut);
  /// A new disk, or that copy of one. Only while it is down.
  void wipe(std::unique_ptr<test::simulated_file_system> copy = {});
  void stop();
  void kill_an_actor();
  /// Kills a child of the root or of the broker.
  void kill_child(const std::string& name);
  void hand_over_leadership();
  /// Checks what a backup of the data volume and the journal volume, one after the other, would restore.
  void take_snapshot();
  void stall_checkpoints_until(std::int64_t end_ms);
  void pause();
  void go_on();
  /// A job of the node was run: whatever its actors reported takes effect.
  void settle();

  int number() const { return number_; }          ///< its place in the plan
  int process() const { return process_number_; } ///< its number in the job pool
  node_id id() const { return node_id{options().node_id}; }
  bool is_broker() const { return options().is_broker(); }
  bool is_up() const { return process_.root() != nullptr; }
  bool is_ready() const { return front_ != nullptr || (process_.access() && !is_broker()); }
  bool is_paused() const { return parts_.jobs.is_paused(process_number_); }
  bool has_stalled_checkpoints() const { return parts_.clock.ms() < checkpoints_stall_until_ms_; }
  bool has_ended() const { return process_.end_reason().has_value(); }
  /// Null unless it is ready.
  caf::actor native_listener() const { return process_.access() ? process_.access()->native_listener : nullptr; }
  /// Null unless it runs with the schema registry.
  const std::shared_ptr<registry::gateway>& schemas() const { return process_.schemas(); }

  const std::string& why() const { return why_; }
  int lives() const { return lives_; }
  int observers() const { return observers_; } ///< so many so far: one for each time that its actors began
  test::simulated_file_system& disk() { return *disk_; }
  objects::simulated_object_store& store() { return *store_; }
  node_clock& clock() { return clock_; }
  const config::node_options& options() const { return parts_.drawn.nodes[static_cast<std::size_t>(number_)]; }

  metadata::metadata_version known_version; ///< the newest that its observer has seen

  pipe_ptr connect() override;
  void moved(const pipe_ptr& connection) override;

  /// The disk of a plan with write caching gets its usual speed.
  void heal_slow_disk();
  /// Makes room in a small pool, because a run ends before idle producers may be evicted.
  void heal_producer_pool();

private:
  void with_child(const std::string& name, const std::function<void(const caf::actor&)>& use);
  bool has_lost_writes();
  config::node_options options_for_start();
  void note(const std::string& line);
  void fail_if(const std::string& problem);
  void end_front();
  void observe();

  member_parts parts_;
  int number_;
  int process_number_ = parts_.drawn.first_process + number_;
  observations watched_;
  random_source random_;
  node_clock clock_;
  journal_volumes journal_volumes_;
  std::unique_ptr<test::simulated_file_system> disk_;
  std::shared_ptr<objects::simulated_object_store> store_ = parts_.store.open();
  testing::simulated_process process_;
  bool was_ready_ = false; ///< at the last settle()
  observer_actor observer_;
  front_actor front_;
  std::string why_;
  bool is_disk_healed_ = false;
  bool has_small_pool_ = parts_.drawn.producer_pool_bytes > 0;
  std::weak_ptr<node_memory> pools_;
  std::int64_t checkpoints_stall_until_ms_ = 0;
  int lives_ = 0;
  int disks_ = 0;
  int observers_ = 0;
  std::uint64_t failed_syncs_ = 0;
  std::vector<std::weak_ptr<pipe>> pipes_;
};

} // namespace troupe::simulation::cluster
