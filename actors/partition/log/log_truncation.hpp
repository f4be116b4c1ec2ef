// Truncates the local log durably: waits for the flusher, records the new end in the journal, then shortens the
// segments. While it is active, every response of the journal and the flusher belongs to it.
#pragma once

#include "actors/partition/log/local_replica.hpp"
#include "actors/partition/repair/segment_repair.hpp"

#include <optional>

namespace troupe {

class log_truncation {
public:
  /// After `failed`, memory and disk disagree: the actor must stop and be reloaded from disk.
  enum class progress { running, finished, failed };

  log_truncation(const partition_context& context, local_replica& replica, segment_repair& repair)
      : context_(context), replica_(replica), repair_(repair) {}

  bool active() const { return cutting_.has_value(); }
  /// Whether it is active, and earlier writes have to finish first.
  bool awaits_log() const { return cutting_ && cutting_->where == cutting::step::waits; }

  /// Removes the records from `at` on. With `whole_log`, removes all: the log then starts and ends at `at`.
  void begin(offset at, bool whole_log);
  /// Removes all records. The log then starts at `at`, with what its earlier records had left behind.
  void begin_with(offset at, storage::log_origin origin);
  /// Sets the whole log aside, and then starts it at offset 0. If that fails, the log stays. Finishes the refill.
  void begin_refill(std::shared_ptr<replica_refill> refill);
  /// The next truncation first keeps a copy of the records from there on. `why` is a literal.
  void set_aside_from(offset from, const char* why) { aside_ = {from, why}; }
  /// Keeps a copy of the records below `end`, ahead of any later order to the flusher. Needs no truncation.
  void set_aside_below(offset end, const char* why) { order_aside(log().log_start(), end, why, {}); }
  /// Begins to remove all records if this node is no longer a replica and the partition has a leader.
  void empty_former_replica();

  // Only while active():
  /// Whether that response is for a batch that was written before the truncation could withdraw it.
  bool is_outdated(const journal_durable& message) const {
    return !awaits_log() && message.end != cutting_->journal_end;
  }
  /// The role that follows it. A former replica that has deleted nothing yet keeps what may now be the last copy.
  void on_next_role(const partition_role& next);
  [[nodiscard]] progress on_durable() { return advance(); }
  [[nodiscard]] progress on_flushed(const flush_done& message);
  [[nodiscard]] progress on_cut(const cut_done& message);
  /// The request is sent to the actor again when the truncation has finished.
  void defer(flush_now how);

private:
  /// What is to go from the end of the log, step by step.
  struct cutting {
    offset at;
    bool anew = false;               ///< all goes: the log begins and ends at `at`
    storage::log_origin origin = {}; ///< then: what is known of the records before
    enum class step { waits, setting_aside, in_journal, in_segments } where = step::waits;
    std::optional<storage::segment_cut> order = {}; ///< for the flusher, once the journal has it
    offset journal_end = {};
    bool abandons_writes = false; ///< as soon as no flush is in flight
    bool is_withdrawn = false;    ///< counts only until then
    std::shared_ptr<replica_refill> refill = {};
  };

  void start(cutting cut);
  progress advance();
  void abandon_former_replica();
  bool begin_setting_aside();
  void order_aside(offset from, offset end, const char* why, partition_internal reply_to);
  progress finish();
  progress fail(const error& why) const;
  bool is_clean() const;
  const storage::partition_log& log() const { return replica_.log(); }

  const partition_context& context_;
  local_replica& replica_;
  segment_repair& repair_;
  std::optional<cutting> cutting_;
  std::optional<flush_now> deferred_flush_;
  std::pair<offset, const char*> aside_{}; ///< null: nothing is kept
  bool was_replica_ = false;
};

} // namespace troupe
