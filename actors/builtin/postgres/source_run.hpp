// What a postgres_source does from its start to its next failure.
//
//     claiming -> creating_slot -> copying -> streaming
//
// A source with a position skips creating_slot, and one whose copies are complete skips copying. Any error replaces
// the handler, and so this object. All members throw postgres_error, outage or needs_operator.
#pragma once

#include "actors/builtin/postgres/source_snapshot.hpp"
#include "actors/builtin/postgres/source_stream.hpp"

namespace troupe::builtin {

class source_run {
public:
  /// Connects. It changes nothing in the database.
  source_run(context& in, const node_permissions& node);
  source_run(const source_run&) = delete;

  /// Does the next piece of work, and returns the time until the next call.
  std::chrono::milliseconds poll(context& in);
  void committed(context& in);
  /// Instead of poll(): drops the slot.
  void retire();

private:
  enum class phase : std::uint8_t { created, claiming, claimed, creating_slot, copying, streaming };

  /// When the WAL had this end.
  struct wal_sample {
    postgres::lsn end;
    std::int64_t wall_ms = 0;
  };

  /// False if it waits for the server or a commit.
  bool advance(context& in);
  void claim(context& in);
  void take_over(context& in);
  bool finish_creating_slot(context& in);
  void start_reading(context& in);
  void start_streaming(context& in);
  void check(context& in);
  void check_slot();
  void check_tables(context& in);
  void tick(context& in);
  void report_progress(context& in);
  std::vector<std::string> own_slots() const;

  postgres_source_options options_;
  source_store store_;
  std::string slot_name_; ///< the stored one differs after a rename
  source_database database_;
  postgres::server_identity server_;
  postgres::source_catalog catalog_{};

  phase phase_ = phase::created;
  std::vector<std::string> rivals_;
  postgres::slot_description leftover_slot_{}; ///< has slot_name_, but not the stored position
  std::optional<source_snapshot> snapshot_;
  std::optional<source_stream> stream_;
  std::optional<std::string> stop_; ///< thrown by the next call, so that the work of this one is kept

  postgres::slot_description slot_{}; ///< as of the last check
  bool is_retention_limited_ = true;
  postgres::lsn committed_; ///< never beyond a position that is committed
  std::optional<wal_sample> awaited_wal_;
  std::int64_t phase_began_ms_ = 0;
  std::int64_t last_work_ms_ = 0;
  std::int64_t last_tick_ms_ = 0;
  std::int64_t last_check_ms_ = 0;
};

} // namespace troupe::builtin
