// One share group on one partition, for one leader epoch: a pure core. Call poll() after every input and at due_ms.
//
//     claim the stored state -> look up the start offset, if it has none -> serve
//
// The state is stored with one write in flight. A request is confirmed once a write that was issued after its
// arrival has committed. Only then are its acknowledgements reported and does it acquire records. The coordinator
// refuses the writes of a former owner, so that one cannot deliver what its successor has seen accepted.
#pragma once

#include "runtime/share/dead_letters.hpp"

#include <list>

namespace troupe::share {

/// Each of the first four is answered exactly once, by the call that its comment names.
struct partition_output {
  struct read_order {
    offset from;
    std::uint32_t max_bytes = 0;
    bool is_committed = false;
  };
  std::optional<coordinator::share_state> update; ///< updated()
  std::optional<std::int64_t> lookup;             ///< a ListOffsets timestamp; looked_up()
  std::optional<read_order> read;                 ///< was_read()
  bytes letters;                                  ///< copied()
  std::vector<std::pair<coordinator::ticket, outcome>> replies;
  delivery_counts counts;
  errc letter_error = errc::none;
  std::int64_t due_ms = coordinator::no_deadline_ms;
  bool is_drained = false; ///< a fetch would only wait
};

class share_partition {
public:
  share_partition(letter_origin origin, leader_epoch epoch, thinner_allowance allowance)
      : origin_(std::move(origin)), epoch_(epoch), thinner_(std::move(allowance)) {}

  void configure(metadata::share_config config);
  void set_letter_format(letter_format format) { origin_.format = format; }
  const metadata::share_config& config() const { return config_; }

  void ask(coordinator::ticket who, request what, coordinator::moment now);
  /// That fetch no longer waits for new records.
  void stop_waiting(const fetch_budget* fetch, coordinator::moment now);
  void updated(errc code, const coordinator::share_state& claimed, coordinator::moment now);
  void looked_up(errc code, offset found, coordinator::moment now);
  void was_read(const log_read& read, coordinator::moment now);
  void log_grew() { is_watching_ = false; }
  void copied(errc code, coordinator::moment now);
  partition_output poll(coordinator::moment now);

  /// No request, write or copy is in progress.
  bool is_idle() const {
    return waiters_.empty() && !update_.is_in_flight && !read_.is_in_flight && !copy_.is_in_flight;
  }

private:
  struct waiter {
    coordinator::ticket who = 0;
    request what;
    std::uint64_t write = 0; ///< confirms it
    std::int64_t arrived_ms = 0;
    std::int64_t until_ms = 0;     ///< it waits for records
    bool needs_write = false;      ///< even if it acquires nothing
    offset too_few_at = no_offset; ///< the readable end at which it found less than min_bytes
    outcome reply = {};
    std::optional<offset_run> next = {}; ///< the first run that it could acquire, as of the last poll()
    delivery_turn turn = {};             ///< of that run
  };
  /// One kind of request to another actor.
  struct channel {
    bool is_in_flight = false;
    std::int64_t retry_ms = 0;
  };

  window_context context() { return {config_, now_.ms, issued_ + 1, stored_, out_.counts, now_.wall}; }
  void wake_at(std::int64_t ms) { out_.due_ms = std::min(out_.due_ms, ms); }
  bool is_free(const channel& one);
  void require_write(std::uint64_t write) { wanted_ = std::max(wanted_, write); }
  void acknowledge(waiter& one);
  void unload(errc why);
  void fail_waiters(errc why);
  void fail_fetch(waiter& one, errc why);
  void on_unreadable(errc why);
  offset known_log_end() const;
  void choose_turns();
  void deliver(std::span<const data_batch> batches, bool has_more);
  void copy(std::span<const data_batch> batches);
  /// Returns whether one of the letters in flight had an error.
  bool forget_errors_of_letters();
  bool is_done(waiter& one);
  void plan_start();
  std::int64_t read_demand_of(const waiter& one);
  void plan_read();
  void plan_write();

  letter_origin origin_;
  leader_epoch epoch_;
  batch_thinner thinner_;
  metadata::share_config config_;
  coordinator::moment now_;
  partition_output out_;
  std::list<waiter> waiters_;
  std::optional<delivery_window> window_;
  channel update_, read_, copy_;

  std::uint64_t owner_ = 0; ///< 0 until the claim succeeds
  // Sequences of state writes.
  std::uint64_t wanted_ = 0;
  std::uint64_t issued_ = 0;
  std::uint64_t stored_ = 0;
  std::int64_t stored_ms_ = 0;
  std::optional<std::string> snapshot_; ///< is part of each write until one is confirmed

  offset latest_ = no_offset;       ///< the start if no record is recent enough for by_duration
  bool starts_at_earliest_ = false; ///< a fetch has asked for that, and the start is not yet known
  bool is_looking_up_age_ = false;  ///< the lookup in flight is one of the two for by_duration
  offset read_from_;
  offset_run reading_ = {}; ///< the run for which the last read was sent
  offset readable_end_{0};
  offset short_log_end_ = no_offset; ///< is watched while the log has not reached the start
  bool is_watching_ = false;         ///< log_grew() follows when readable_end_ is outdated
  std::int64_t record_bytes_ = 1024; ///< the recent average
  dead_letters letters_;
  job_errors errors_;
  bool must_load_ = false;
  bool copies_singly_ = false; ///< the topic has refused a batch as too large
};

} // namespace troupe::share
