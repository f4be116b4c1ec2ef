// What must hold in a cluster besides what must hold at all (tests/simulation/checker.hpp): one property, one file.
#pragma once

#include "actors/controller/raft_messages.hpp"
#include "runtime/metadata/image.hpp"
#include "tests/simulation/cluster/replica_disks.hpp"
#include "tests/simulation/events.hpp"
#include "tests/simulation/history.hpp"

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace troupe::simulation::cluster {

/// A node answered as the leader of this epoch.
struct partition_served {
  place where;
  std::int32_t epoch = -1;
  std::int32_t node = -1;
};

/// Metadata of a node named the leader; -1: there is none.
struct leader_told {
  place where;
  std::int32_t epoch = -1;
  std::int32_t leader = -1;
  int node = 0;      ///< who was asked
  int life = 0;      ///< of its actors
  std::string asker; ///< asks one question after the other
};

/// A node has applied the metadata up to here.
struct metadata_seen {
  int node = 0; ///< its place in the plan
  int observer = 0;
  metadata::image_ptr image;
  node_id id = {};
  std::int64_t at_ms = 0;
};

struct quorum_leader_seen {
  int node = 0;
  int observer = 0;
  quorum_leader what;
};

/// A batch that was sent only once was acknowledged by all in-sync replicas.
struct batch_written {
  place where;
  std::int64_t base = 0;
  std::int64_t acknowledged_before = 0; ///< behind everything that was acknowledged when it was sent
};

/// What a replica says to another: the partition is committed up to here.
struct high_watermark_known {
  node_id node;
  place where;
  std::int64_t high_watermark = 0;
  bool leads = false;      ///< it speaks as the leader
  leader_epoch epoch = {}; ///< in this epoch
  std::int64_t at_ms = 0;
};

/// A follower has answered a consumer (KIP-392).
struct follower_read {
  node_id node;
  records_read what;
};

/// A partition's leader says where its log begins, and only retention removes records: the youngest that may be gone.
struct log_start_told {
  place where;
  std::int64_t log_start = 0;
  timestamp_ms youngest;
};

/// An answer to OffsetForLeaderEpoch, by the leader of an epoch: the newest epoch that it has up to `asked`, and its
/// end.
struct epoch_end_told {
  place where;
  std::int32_t by_epoch = -1;
  std::int32_t asked = -1;
  std::int32_t epoch = -1;
  std::int64_t end = -1;
};

/// A node has cut the end of its log off, durably.
struct log_cut {
  node_id node;
  place where;
  std::int64_t at = 0;
};

struct node_failed {
  node_id node;
  bool loses_cache = false;
};

struct node_wiped {
  node_id node;
  bool is_empty = false; ///< otherwise it has an older state
};

/// A node has sent a Raft message with this directory id.
struct raft_disk_heard {
  node_id node;
  raft::disk_id disk;
};

/// A fault that lasts has begun. These limits hold until cluster_healed.
struct fault_began {
  std::vector<node_id> affected;
  std::int64_t write_max_ms = 10'000;                ///< a partition may go without acknowledging a write
  std::optional<std::int64_t> stale_max_ms = 15'000; ///< a node may name a former leader
  int fencings_max = 2;                              ///< of each affected broker
  int elections_max = 6;                             ///< in each partition
};
/// Sent often while a fault lasts.
struct time_passed {
  std::int64_t at_ms = 0;
};
/// The fault is over, and the cluster has been whole and quiet for a while.
struct cluster_settled {};

/// From now on nothing goes wrong any more.
struct cluster_healed {};
/// ... and all brokers serve, and all replicas are in sync.
struct cluster_whole {};

/// Somebody wants to write to a partition, and tries until it is acknowledged.
struct write_wanted {
  place where;
  std::int64_t at_ms = 0;
};
struct write_done {
  place where;
  std::int64_t at_ms = 0;
  std::int64_t end = 0; ///< behind what was written; 0: the node did not say
};

/// A consumer that waits at the ends has had an answer, with or without records: it has read up to here.
struct tail_read {
  place where;
  std::int64_t end = 0;
  std::int64_t at_ms = 0;
};

/// Nobody writes any more, and all replicas are in sync.
struct cluster_at_rest {};

class checker {
public:
  checker(history& report, replica_disks& disks) : report_(report), disks_(disks) {}
  virtual ~checker() = default;

  virtual void on(const partition_served&) {}
  virtual void on(const leader_told&) {}
  virtual void on(const metadata_seen&) {}
  virtual void on(const quorum_leader_seen&) {}
  virtual void on(const batch_written&) {}
  virtual void on(const high_watermark_known&) {}
  virtual void on(const follower_read&) {}
  virtual void on(const log_start_told&) {}
  virtual void on(const epoch_end_told&) {}
  virtual void on(const log_cut&) {}
  virtual void on(const node_failed&) {}
  virtual void on(const node_wiped&) {}
  virtual void on(const raft_disk_heard&) {}
  virtual void on(const cluster_at_rest&) {}
  virtual void on(const fault_began&) {}
  virtual void on(const time_passed&) {}
  virtual void on(const cluster_settled&) {}
  virtual void on(const cluster_healed&) {}
  virtual void on(const cluster_whole&) {}
  virtual void on(const write_wanted&) {}
  virtual void on(const write_done&) {}
  virtual void on(const tail_read&) {}
  virtual void on(const batch_acknowledged&) {} ///< by all in-sync replicas
  virtual void on(const records_read&) {}

protected:
  void wrong(const std::string& why) { report_.fail(outcome::correctness, why); }
  void too_late(const std::string& why) { report_.fail(outcome::liveness, why); }
  replica_disks& disks() { return disks_; }

private:
  history& report_;
  replica_disks& disks_;
};

using checker_ptr = std::unique_ptr<checker>;
using checker_factory = checker_ptr (*)(history&, replica_disks&);

checker_ptr make_leader_checker(history& report, replica_disks& disks);
checker_ptr make_term_checker(history& report, replica_disks& disks);
checker_ptr make_agreement_checker(history& report, replica_disks& disks);
checker_ptr make_partition_checker(history& report, replica_disks& disks);
checker_ptr make_realtime_checker(history& report, replica_disks& disks);
checker_ptr make_durable_checker(history& report, replica_disks& disks);
checker_ptr make_eligibility_checker(history& report, replica_disks& disks);
checker_ptr make_divergence_checker(history& report, replica_disks& disks);
checker_ptr make_follower_checker(history& report, replica_disks& disks);
checker_ptr make_minimum_checker(history& report, replica_disks& disks);
checker_ptr make_liveness_checker(history& report, replica_disks& disks);
checker_ptr make_availability_checker(history& report, replica_disks& disks);
checker_ptr make_stability_checker(history& report, replica_disks& disks);
checker_ptr make_view_checker(history& report, replica_disks& disks);
checker_ptr make_retention_checker(history& report, replica_disks& disks);
checker_ptr make_epoch_end_checker(history& report, replica_disks& disks);

class judge {
public:
  /// A checker, and the topics for which this run does not make its promise.
  struct exemption {
    checker_factory checker;
    std::function<bool(const std::string& topic)> applies_to{}; ///< empty: all
  };

  /// Without checkers: for a node that has no replicas, and while a cluster recovers from a disaster.
  judge() = default;
  judge(history& report, replica_disks& disks, const std::vector<exemption>& exemptions = {}) {
    for (auto make : {make_leader_checker, make_term_checker, make_agreement_checker, make_partition_checker,
                      make_realtime_checker, make_durable_checker, make_divergence_checker, make_follower_checker,
                      make_retention_checker, make_epoch_end_checker, make_minimum_checker, make_liveness_checker,
                      make_view_checker, make_availability_checker, make_stability_checker, make_eligibility_checker})
      if (auto found = std::ranges::find(exemptions, make, &exemption::checker); found == exemptions.end())
        checkers_.emplace_back(make(report, disks), nullptr);
      else if (found->applies_to)
        checkers_.emplace_back(make(report, disks), found->applies_to);
  }

  template <class Event>
  void on(const Event& event) {
    for (auto& [one, is_exempt] : checkers_) {
      if constexpr (requires { event.where; })
        if (is_exempt && is_exempt(event.where.topic))
          continue;
      one->on(event);
    }
  }

private:
  std::vector<std::pair<checker_ptr, decltype(exemption::applies_to)>> checkers_;
};

} // namespace troupe::simulation::cluster
