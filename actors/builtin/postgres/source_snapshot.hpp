// Copies the tables whose copy is not complete, all from one snapshot of the database.
//
// The snapshot comes from a temporary slot, because only a slot tells the LSN that divides its transactions from the
// later ones.
#pragma once

#include "actors/builtin/postgres/source_database.hpp"
#include "actors/builtin/postgres/source_options.hpp"
#include "actors/builtin/postgres/source_store.hpp"

#include <deque>

namespace troupe::builtin {

class source_snapshot {
public:
  /// The arguments must outlive it. It uses the replication connection until is_done().
  source_snapshot(source_database& database, const postgres_source_options& options, source_store& store);

  /// Sends the rows that have arrived, up to one batch. False if it has waited. May throw source_stop.
  bool poll(context& in);

  /// PostgreSQL takes the snapshot only when the transactions that are open have ended.
  bool awaits_transactions() const { return !snapshot_; }
  bool is_done() const { return snapshot_ && remaining_.empty(); }
  std::size_t remaining_tables() const { return remaining_.size(); }

private:
  void start_table();
  postgres::table_definition checked_table();
  bool copy_rows(context& in);
  void note_progress(context& in, std::optional<postgres::key_values> last_key);
  void finish();

  postgres_connection& connection_;
  const postgres_source_options& options_;
  source_store& store_;
  std::string slot_;
  std::deque<postgres::wanted_table> remaining_; ///< the first is being copied
  std::optional<postgres::lsn> snapshot_;
  std::int64_t snapshot_ms_ = 0;
  postgres::type_map types_;
  postgres::table_definition table_{};
  std::optional<postgres::row_format> format_;
};

/// Those of the options whose copy is not complete.
std::deque<postgres::wanted_table> tables_to_copy(const postgres_source_options& options, const source_store& store);

} // namespace troupe::builtin
