// Reads the changes of a source's slot, sends their records, and stores the position with them.
#pragma once

#include "actors/builtin/postgres/source_database.hpp"
#include "actors/builtin/postgres/source_options.hpp"
#include "actors/builtin/postgres/source_store.hpp"
#include "runtime/postgres/change_stream.hpp"
#include "runtime/postgres/table_checks.hpp"

namespace troupe::builtin {

class source_stream {
public:
  /// The arguments must outlive it. All copies must be complete. `check_catalog` reads `catalog` again.
  source_stream(source_database& database, const postgres_source_options& options, source_store& store,
                const postgres::source_catalog& catalog, std::function<void(context&)> check_catalog);

  /// Sends the changes that have arrived, up to one batch. False if there were none. May throw source_stop.
  bool poll(context& in);
  /// Called once a second. The server may forget the transactions before `committed`.
  void tick(context& in, postgres::lsn committed);

  postgres::lsn complete_until() const { return changes_.complete_until(); }

private:
  /// Null if the source does not read it.
  const postgres::table_definition* find_table(postgres::oid id) const;
  void describe(context& in, const postgres::relation& described);
  /// For each record, whether the copy of its table already has it.
  std::vector<bool> find_copied(const postgres::change_batch& batch);
  void send(context& in, const postgres::change_batch& batch);
  void store_position(context& in, const postgres::stream_position& position);

  source_database& database_;
  source_store& store_;
  const postgres::source_catalog& catalog_;
  std::function<void(context&)> check_catalog_;
  postgres::change_stream changes_;
  postgres::type_map types_;
};

} // namespace troupe::builtin
