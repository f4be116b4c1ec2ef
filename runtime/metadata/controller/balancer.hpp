// Decides when replicas move without being asked: which brokers count as lost, when to wait, and which moves to give
// up. plan_moves() chooses the moves. Pure; time is a monotonic clock's, in milliseconds.
//
// Everything that must survive a change of controller is in the metadata: drains, pins, the cause of each move, and
// for how long a broker has been away.
#pragma once

#include "runtime/metadata/controller/load_reports.hpp"
#include "runtime/metadata/controller/move_planner.hpp"

#include <map>
#include <string>
#include <vector>

namespace troupe::metadata {

/// The node options of the same names.
struct balancer_options {
  bool auto_balance = false;
  std::int64_t broker_replace_after_ms = 0;
  std::int64_t bytes_per_second = 0;
  std::int64_t moves_max = 0;
  std::int64_t disk_percent_max = 0;

  /// The defaults, overridden by the node's configuration and then by the dynamic configs of all brokers.
  static balancer_options of(const broker_settings& node, const metadata_image& image);
  /// Whether a broker config is one of these.
  static bool has(std::string_view name);
};

class balancer {
public:
  /// Optional moves start only once the brokers have been the same for `settle_ms`. `elects_leaders`: preferred
  /// replicas become leaders automatically.
  balancer(std::int64_t settle_ms, bool elects_leaders, std::int64_t now_ms = 0)
      : settle_ms_(settle_ms), elects_leaders_(elects_leaders), last_ms_(now_ms), calm_since_ms_(now_ms) {}

  struct step {
    std::vector<record> records;
    std::vector<move_replicas> moves;
    std::vector<std::string> news; ///< for the node's log
  };

  void take(const report_load& report, std::int64_t now_ms) { reports_.take(report, now_ms); }
  std::vector<record> take(const report_directory_load& report, const metadata_image& image, std::int64_t now_ms) {
    return reports_.take(report, image, now_ms);
  }
  /// An operator has reassigned partitions: optional moves wait, so that the result can be seen.
  void defer(std::int64_t now_ms) { calm_since_ms_ = now_ms; }
  /// To be called about once a second. The caller applies the step to the image before the next call.
  step advance(const image_ptr& image, const balancer_options& options, std::int64_t now_ms);
  move_status describe(const metadata_image& image, const balancer_options& options, std::int64_t now_ms);

private:
  struct round;

  void count_absences(round& now);
  void watch_directories(const round& now);
  bool awaits_reports(const round& now);
  void check_stability(round& now);
  void cancel_pointless_moves(round& now);
  void plan(round& now);
  cluster_load load_of(const round& now, std::vector<topic_partition>& names) const;
  planned_partition load_of(const round& now, const topic_partition& name, const partition& state) const;
  bool is_lost(const round& now, node_id node) const;
  std::string leaderless_obstacle(const round& now) const;
  void publish_settings(round& now) const;

  std::int64_t settle_ms_;
  bool elects_leaders_;
  std::int64_t last_ms_;
  std::int64_t calm_since_ms_;
  load_reports reports_;
  std::map<node_id, std::int64_t> absent_ms_;
  std::map<node_id, std::int64_t> directory_sick_since_ms_; ///< slow or hung
  std::int64_t unreported_since_ms_ = 0;
  std::vector<std::pair<node_id, broker_epoch>> accepting_; ///< at the last call
  std::map<topic_partition, std::int64_t> moved_at_ms_;
  image_ptr planned_image_; ///< null: plan again even if nothing has changed
  std::int64_t planned_at_ms_ = 0;
  balancer_state state_ = balancer_state::waiting; ///< apart from moves in progress
  std::string reason_ = "the controller has just started";
  std::int64_t queued_ = 0;
  std::int64_t queued_bytes_ = 0;
};

} // namespace troupe::metadata
