// One leadership of one mirror partition, as a pure state machine.
//
//     copying   read the log's state -> fetch -> commit new source epochs -> append -> fetch ...
//               after an interruption, or if the source's epochs differ -> history_check -> go on or fail
//               at a gap, if it has been behind for delete.retention.ms -> deletion_scan -> go on or fail
//               OFFSET_OUT_OF_RANGE -> look up the source's start, then its end -> skip (a first copy), retry or fail
//     failed    commit the failure; nothing more is fetched
//     closing   wait until the log is committed -> commit its end -> abort open transactions -> commit "closed"
//
// Every step starts from the log's state and the committed mirror_progress, so a successor can repeat it.
#pragma once

#include "runtime/mirror/copy_meter.hpp"
#include "runtime/mirror/deletion_scan.hpp"
#include "runtime/mirror/history_check.hpp"
#include "runtime/wire/fetch.hpp"

namespace troupe::mirror {

enum class mirror_phase : std::uint8_t { copying, paused, closing };

/// What the metadata say.
struct mirror_orders {
  mirror_phase phase = mirror_phase::copying;
  metadata::mirror_progress progress{};
  bool follows_start = true;
  bool has_legacy_batches = false;
  std::optional<std::int64_t> delete_retention_ms{}; ///< of a compacted topic
};

struct mirror_step {
  std::optional<log_write> write{};                  ///< the reply goes to on_log()
  std::optional<metadata::mirror_progress> commit{}; ///< the outcome comes with set_orders()
  std::optional<offset> read{};                      ///< of the log; the batches go to on_read()
};

struct fetch_position {
  offset at;
  leader_epoch last_epoch = no_leader_epoch; ///< the source's

  bool operator==(const fetch_position&) const = default;
};

/// The last one may be incomplete.
std::string_view batches_in(const wire::fetch_response::partition_data& response);

class partition_mirror {
public:
  /// For how long the source's end may be below the mirror's, as it is after an election there, before the mirror
  /// fails.
  static constexpr std::int64_t source_behind_patience_ms = 30'000;

  partition_mirror(leader_epoch epoch, mirror_orders orders, instant now);

  leader_epoch epoch() const { return epoch_; }
  void set_orders(mirror_orders orders);
  /// What to do now. To be called after each input, and a few times a second.
  mirror_step advance(instant now);

  /// `code` as in mirror_reply.
  void on_log(errc code, local_log log, instant now);
  void on_read(errc code, std::string_view batches, instant now);

  /// Whether it will fetch, now or later.
  bool is_copying() const { return orders_.phase == mirror_phase::copying && !failure(); }
  bool is_writing() const { return reply_due_ms_.has_value(); }
  /// Whether it knows that the source still has the mirror's records.
  bool is_checked() const { return is_checked_; }
  /// Nothing unless it is ready for records.
  std::optional<fetch_position> position(std::int64_t now_ms) const;
  /// The response for position(), with no error or OFFSET_OUT_OF_RANGE. `is_crowded`: it follows other partitions'
  /// records, so it may be empty for lack of room.
  void on_fetch(const wire::fetch_response::partition_data& response, instant now, bool is_crowded = false);
  /// The timestamp of a ListOffsets request, if it needs one.
  std::optional<std::int64_t> lookup(std::int64_t now_ms) const;
  void on_lookup(offset found, instant now);
  /// A request to the source has failed, and is to be repeated.
  void on_source_error(std::string problem, std::int64_t now_ms);
  /// Another broker leads the source's partition. It may have compacted its log differently.
  void on_source_moved();

  /// Since when it has been waiting for begin_scan().
  std::optional<std::int64_t> wants_scan_since_ms() const { return wants_scan_since_ms_; }
  bool has_scan() const { return scan_.has_value(); }
  void begin_scan(std::int64_t memory_bytes, instant now);

  wire::mirror_report report(std::int64_t now_ms);

private:
  const metadata::mirror_failure& failure() const { return failure_ ? failure_ : orders_.progress.failure; }
  offset next_offset() const { return std::max({log_->end, orders_.progress.skip_until, first_offset_}); }
  bool is_new() const { return orders_.progress.caught_up_at == no_timestamp; }
  bool may_skip() const;
  bool has_skipped_too_far() const;
  leader_epoch last_source_epoch() const;
  bool is_idle(std::int64_t now_ms) const;
  bool is_stale(timestamp_ms since, timestamp_ms now) const;
  offset gaps_end(timestamp_ms now) const;
  const paired_read* reading() const;
  void begin_check(offset source_end, const metadata::mirror_failure& suspected);
  void feed(std::string_view batches, std::optional<offset> source_end, instant now);
  void conclude();
  void distrust_source();
  void stop_at_gap(instant now);
  bool has_differed_too_long(std::string problem, std::int64_t now_ms);
  std::optional<log_write> next_write(instant now);
  std::optional<log_write> close(instant now);
  void propose_changes();
  void propose(metadata::mirror_progress progress);
  void take(const wire::fetch_response::partition_data& response, instant now);
  void back_off(std::string problem, std::int64_t now_ms);

  leader_epoch epoch_;
  mirror_orders orders_;
  copy_meter meter_;
  std::optional<local_log> log_;
  std::optional<std::int64_t> reply_due_ms_;
  offset awaits_{0}; ///< of the last write
  std::optional<metadata::mirror_progress> proposal_;
  std::int64_t propose_at_ms_ = 0;
  std::optional<copied_batches> fetched_; ///< waits for the commit of its epochs
  metadata::mirror_failure failure_;
  std::optional<std::int64_t> lookup_;
  std::optional<std::int64_t> differs_since_ms_;
  offset source_start_{0};
  offset first_offset_{0};     ///< the source's start, if this leadership has skipped to it
  offset start_{0};            ///< where the log is to start
  bool needs_refresh_ = false; ///< of `log_`, or of the log's start
  bool is_first_copy_ = orders_.progress.caught_up_end == no_offset; ///< it has never reached the source's end
  bool has_copied_ = false;                                          ///< this and the next: in this leadership
  std::int64_t skipped_ = 0;
  bool is_checked_ = false;
  bool ignores_epoch_ = false; ///< the stored epoch of the last record is outdated
  std::int64_t ready_at_ms_;   ///< when it could last have fetched
  std::optional<history_check> check_;
  std::optional<deletion_scan> scan_; ///< stays until its fillers are written
  std::optional<std::int64_t> wants_scan_since_ms_;
  /// The committed log had all records at that time, when it ended at that offset.
  std::pair<timestamp_ms, offset> current_;
  std::optional<std::pair<timestamp_ms, offset>> uncommitted_current_;
  std::string problem_;
  std::int64_t pause_ms_ = 0;
  std::int64_t retry_at_ms_ = 0;
};

} // namespace troupe::mirror
