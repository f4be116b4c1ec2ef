// The transactions of a sink's instance, and its row in the table troupe_positions.
//
// Each transaction that writes locks that row and raises its epoch, and so does each start. An instance that was
// replaced, or whose database was restored, therefore finds another epoch than it expects, and writes nothing.
#pragma once

#include "actors/builtin/postgres/connection.hpp"
#include "runtime/postgres/sink_positions.hpp"
#include "runtime/postgres/sink_rows.hpp"

#include <span>

namespace troupe::builtin {

/// Its members throw postgres_error, outage or needs_operator. It must not be used after that.
class sink_database {
public:
  sink_database(const postgres_access& access, const node_permissions& node, postgres::target_needs needs, context& in);

  /// Checks the table, ends the transaction of any earlier instance and takes the row.
  postgres::sink_positions claim();
  /// Outside a transaction.
  void check_claim();

  /// Returns whether the table has changed. It then stays as it is until commit().
  bool begin();
  /// As postgres::sink_attempt.
  std::optional<postgres::sink_refusal> attempt(std::span<const postgres::sink_row> rows);
  void commit(const postgres::sink_positions& positions);

  /// After claim().
  const postgres::target_table& table() const { return table_.value(); }

private:
  std::optional<postgres::target_description> describe_table();
  std::vector<postgres::target_column> describe_columns();
  void read_table();
  void require_positions_table();
  std::string positions_table() const;
  std::string own_row() const;
  [[noreturn]] void lose_claim() const;

  postgres_connection connection_;
  postgres::target_needs needs_;
  std::string run_;
  std::string actor_;
  std::int32_t instance_;
  std::optional<postgres::target_table> table_;
  std::string table_version_; ///< changes with any of its columns and constraints
  std::int64_t epoch_ = 0;
  enum class savepoint : std::uint8_t { none, empty, has_rows } savepoint_ = savepoint::none;
};

} // namespace troupe::builtin
