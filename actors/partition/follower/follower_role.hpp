// Follows one leader in one epoch. What the leader sends is checked, appended unchanged, made durable and acknowledged.
// Records that diverge from the leader's log are truncated.
#pragma once

#include "actors/partition/log/local_replica.hpp"
#include "actors/partition/log/log_truncation.hpp"
#include "actors/partition/reads/consumer_reads.hpp"
#include "actors/scheduler/deadline_timer.hpp"
#include "runtime/replication/backlog_meter.hpp"
#include "runtime/replication/follower_core.hpp"

#include <optional>
#include <span>
#include <vector>

namespace troupe {

class follower_role {
public:
  /// Starts to fetch from the leader of `context.role`, numbering its fetches above `last_round`.
  follower_role(const partition_context& context, local_replica& replica, log_truncation& truncation,
                consumer_reads& reads, std::uint64_t last_round);

  /// The last call. Wakes the waiting consumers and returns the number of the last fetch.
  [[nodiscard]] std::uint64_t resign();

  void on_answer(const replica_answered& message);
  void on_leader_connection(bool connected) { carry_out(core_.connected(connected, context_.now_ms())); }
  void on_alarm();
  void options_changed();
  /// Removes what the leader has removed, as far as the metadata allow.
  void follow_log_start();
  void on_remembered_producers(replication::remembered_producers message);
  void report_producer_pressure() const;

  void on_durable(offset end) { carry_out(core_.durable(end, context_.now_ms())); }
  void on_truncated() { carry_out(core_.truncated(log().log_end(), log().last_record_epoch(), context_.now_ms())); }
  void log_start_moved() { carry_out(core_.log_start_durable(log().log_start(), context_.now_ms())); }

private:
  void carry_out(replication::follower_effects effects, std::span<storage::tail_batch> batches = {});
  void send_fetch();
  void on_origin(const replica_answered& message);
  bool is_up_to_date(offset end, offset high_watermark) const;
  bool is_moved_here() const { return context_.throttles_move(context_.environment.self); }
  void pay_for_move(offset end, offset high_watermark, std::size_t size_bytes);
  void append_replicated(std::span<storage::tail_batch> batches);
  void forget_unless_remembered(producer_id producer);
  bool reaches_compacted(offset at, bool loses_committed) const;
  void keep_if_committed(offset from, bool loses_committed);
  void keep_if_only_trimmed(offset leader_start);
  void restart_copy(std::string_view why);
  void begin_cut(offset at, bool anew);
  const storage::partition_log& log() const { return replica_.log(); }

  const partition_context& context_;
  local_replica& replica_;
  log_truncation& truncation_;
  consumer_reads& reads_;
  replication::follower_core core_;
  const std::uint64_t initial_round_ = core_.round(); ///< below those of this role's fetches
  replication::remembered_producers remembered_;      ///< its ids are kept until the log reaches its end
  replication::backlog_meter backlog_;
  std::optional<storage::log_origin> origin_; ///< of the response that is being handled
  offset leader_start_;                       ///< as far as this log has reached it
  offset leader_high_watermark_;              ///< in the last response
  std::int64_t fetched_ms_ = 0;               ///< when the last fetch was sent
  std::optional<std::int64_t> caught_up_ms_;  ///< the log has all that was committed before this time
  bool has_seen_leader_start_ = false;
  deadline_timer timer_{context_.self, [this] { on_alarm(); }, [this] { return context_.now_ms(); }};
};

} // namespace troupe
