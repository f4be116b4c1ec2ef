// Decides which record an instance handles next. Pure.
//
// The lanes of all its partitions are merged by time, and each keeps its own order. On equal times, the input that is
// listed first wins. A record waits as long as an empty lane can still bring one that has entered before it:
//
//     a record arrives -> begin_round() -> the other instances have forwarded, and the tables have loaded, what had
//     entered by then -> add_barrier() with the ends of the partitions -> each lane has a record or has reached that
//     end
//
// Without state or tables, or with a single lane, there are no rounds: a partition at its end holds up no other.
#pragma once

#include "runtime/worker/intake/input_lanes.hpp"
#include "runtime/worker/intake/rescale_cuts.hpp"

#include <deque>

namespace troupe::worker {

/// While an ask is waiting, an input that is unavailable for this long is left out.
constexpr std::int64_t ask_patience_ms = 10'000;

/// When records wait for what the instances forward.
enum class peer_wait : std::uint8_t {
  never,
  asks,
  while_forwarding, ///< once a record was forwarded from or to this instance
  from_start,       ///< likewise, and for the first records
  always,
};

struct intake_settings {
  std::vector<lane_settings> partitions; ///< the repartition partition is the last
  bool merges = true;                    ///< false: without a round, no partition waits for another
  bool needs_rounds = false;             ///< also while it does not wait for other instances
  peer_wait peers = peer_wait::never;
  bool awaits_upstream = false;              ///< its rounds do, so an ask does not wait long for them
  std::optional<std::int64_t> max_wait_ms{}; ///< for a partition that delivers nothing; empty: no limit
};

struct intake_round {
  std::vector<offset> covers{}; ///< for each partition: the records before this offset had entered when it began
  bool awaits_peers = false;
};

class intake {
public:
  explicit intake(const intake_settings& settings);

  const std::vector<input_lanes>& partitions() const noexcept { return partitions_; }
  input_lanes& partition(const client::named_partition& input) { return partitions_[index_of_.at(input)]; }
  /// Before add(). A record that is well ahead of this time does not hold up the punctual ones behind it.
  void set_clock(wall_instant now) { clock_ = now; }
  void add(const client::record_batch& records);
  void add_end(const client::named_partition& input, offset next);
  void truncate(const client::named_partition& input, offset next);

  /// No record of another partition is handled before those of `input` up to `end`. Forwarding goes on.
  void give_precedence(const client::named_partition& input, offset end) { precedence_ = {index_of_.at(input), end}; }

  /// The records to handle next; nothing if there are none, or if they have to wait.
  std::optional<input_slice> take(steady_instant now);
  /// The records to forward next. They wait for nothing.
  std::optional<input_slice> take_forwarded();
  /// The taken records of the lane are handled up to `next`.
  void handled(lane_address lane, offset next) { lane_at(lane).handled(next); }
  bool is_empty() const;

  /// The records of one lane for whose time_of() take() waits.
  std::vector<input_slice> take_untimed();
  /// For the first of those.
  void add_times(const std::vector<std::optional<event_instant>>& times);

  // --- rounds ---

  /// Only makes an entity wait more often than its settings say.
  void await_peers(peer_wait when);
  bool awaits_peers() const;
  /// Whether the records that are here wait for the commits of the instances.
  bool is_round_shared() const;
  bool wants_round() const;
  intake_round begin_round();
  /// `ends` lacks the partitions that are unavailable.
  void add_barrier(intake_round round, const partition_offsets& ends, steady_instant now);
  /// The rounds so far do not count, because they did not see all input.
  void forget_rounds();
  /// Whether the oldest round waits for an open transaction in an input, which an ask does not.
  void set_round_behind_transaction(bool is_behind) { is_round_behind_transaction_ = is_behind; }

  // --- waiting ---

  bool is_waiting() const noexcept { return is_waiting_; }
  /// Whether a caller waits for one of the next records.
  bool is_urgent() const;
  /// Whether any record that is not taken yet is an ask. It may look at all of them.
  bool has_ask() const;
  /// The partition that take() waits for, or null.
  const input_lanes* awaited() const { return awaited_ ? &partitions_[*awaited_] : nullptr; }
  /// Whether take() goes on without a partition that delivers nothing.
  bool has_overdue() const { return !overdue_.empty(); }
  /// The partitions that have become so.
  std::vector<client::named_partition> take_overdue() { return std::exchange(newly_overdue_, {}); }
  std::vector<flow_change> regulate(steady_instant now);
  /// When take() or regulate() may have a new result without an event.
  std::optional<steady_instant> due_at() const;

private:
  struct barrier {
    intake_round round;
    std::vector<offset> ends;
    steady_instant added;
  };
  struct precedence {
    std::size_t partition = 0;
    offset end;
  };
  struct contest {
    std::optional<lane_address> first;        ///< the lane that goes next
    const input_lane::item* second = nullptr; ///< the next record of another lane
    bool is_single = false;                   ///< only one record may go
  };

  input_lane& lane_at(lane_address lane) { return partitions_[lane.partition].lanes()[lane.lane]; }
  const input_lane::item& head_of(lane_address lane) const { return partitions_[lane.partition].lanes()[lane.lane][0]; }
  /// Whether the records that give_precedence() has named are not all taken yet.
  bool has_precedence() const;
  /// Calls visit(lane_address, const input_lane&) for each lane that has records to handle, and is not held back.
  template <class Visit>
  void for_each_head(const Visit& visit) const;
  bool awaits_peers(lane_address lane) const;
  bool needs_round(lane_address lane) const { return needs_rounds_ || awaits_peers(lane); }
  bool is_covered(const intake_round& round, lane_address lane, const input_lane::item& item) const;
  bool is_within(const barrier* within, lane_address lane) const;
  contest compare_times(const barrier* within, const std::vector<const input_lane::item*>& held) const;
  contest compare(const barrier* within) const;
  const barrier* find_barrier(contest& next, steady_instant now);
  std::optional<input_slice> take_ask(steady_instant now);
  bool has_all_heads(const barrier* within, steady_instant now);
  bool leaves_out(std::size_t index, steady_instant now);
  input_slice cut(const contest& next, const barrier* within);
  input_lanes& note_delivery(const client::named_partition& input);

  std::vector<input_lanes> partitions_;
  std::map<client::named_partition, std::size_t> index_of_;
  const bool merges_;
  const bool needs_rounds_;
  const bool awaits_upstream_;
  const std::optional<std::int64_t> max_wait_ms_;
  std::optional<wall_instant> clock_;        ///< when the last batch was read
  std::optional<steady_instant> asks_go_at_; ///< while the next record waits for its round or a transaction
  bool is_round_behind_transaction_ = false;
  peer_wait peers_;
  bool is_forwarding_ = false;
  std::size_t forwarding_turn_ = 0;
  intake_round last_round_;
  std::deque<barrier> barriers_;
  std::optional<precedence> precedence_;
  std::optional<lane_address> untimed_;
  std::optional<lane_address> being_timed_;
  bool is_waiting_ = false;
  std::optional<std::size_t> awaited_;
  std::map<std::size_t, steady_instant> silent_since_;
  std::optional<steady_instant> silence_ends_; ///< when an awaited partition may be left out
  std::set<std::size_t> overdue_;
  std::vector<client::named_partition> newly_overdue_;
};

} // namespace troupe::worker
