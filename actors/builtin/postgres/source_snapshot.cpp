#include "actors/builtin/postgres/source_snapshot.hpp"

#include "actors/builtin/postgres/source_catalog.hpp"
#include "actors/builtin/postgres/source_output.hpp"
#include "runtime/postgres/copy_text.hpp"

#include <troupe/handler.hpp>

namespace troupe::builtin {

std::deque<postgres::wanted_table> tables_to_copy(const postgres_source_options& options, const source_store& store) {
  std::deque<postgres::wanted_table> tables;
  for (const auto& table : options.tables)
    if (const auto state = store.tables.find(table.topic);
        state == store.tables.end() || !state->second.copied.is_complete())
      tables.push_back(table);
  return tables;
}

source_snapshot::source_snapshot(source_database& database, const postgres_source_options& options, source_store& store)
    : connection_(database.replication()), options_(options), store_(store),
      slot_("troupe_snapshot_" + std::to_string(connection_.announced_process_id())),
      remaining_(tables_to_copy(options, store)) {
  connection_.execute("BEGIN READ ONLY ISOLATION LEVEL REPEATABLE READ");
  connection_.send("CREATE_REPLICATION_SLOT " + slot_ + " TEMPORARY LOGICAL pgoutput (SNAPSHOT 'use')");
}

bool source_snapshot::poll(context& in) {
  if (connection_.is_copying())
    return copy_rows(in);
  const auto response = connection_.poll_result();
  if (response && !snapshot_) {
    snapshot_ = lsn_in(*response, 1);
    // The key's index gives the first rows at once. A sort would write the whole table to a temporary file first.
    snapshot_ms_ =
        connection_.execute("SET LOCAL enable_sort = off; SELECT (extract(epoch FROM clock_timestamp()) * 1000)::int8")
            .integer(0, 0);
    start_table();
  }
  return response.has_value();
}

/// As the snapshot sees it. It may have changed while the slot was waiting.
postgres::table_definition source_snapshot::checked_table() {
  auto catalog = read_source_catalog(connection_, options_.publication, {remaining_.front()});
  if (const auto problems = check_tables(catalog, store_.tables); !problems.messages.empty())
    throw outage{problems.messages.front()};
  return std::move(catalog.tables.front());
}

void source_snapshot::start_table() {
  connection_.execute(lock_statement(checked_table()));
  table_ = checked_table(); // from here on, the lock prevents a rewrite
  if (std::ranges::any_of(table_.parts, &postgres::table_part::is_rewritten))
    throw outage{"table " + table_.wanted.name.quoted() + " was rewritten after the snapshot, so another one is taken"};
  const auto columns = copied_columns(table_);
  read_column_types(connection_, columns, types_);
  format_.emplace(table_, columns, types_);
  const auto state = store_.tables.find(table_.wanted.topic);
  connection_.execute(key_search_path(table_));
  connection_.send(
      copy_statement(table_, state == store_.tables.end() ? postgres::copied_ranges{} : state->second.copied));
}

bool source_snapshot::copy_rows(context& in) {
  std::string line;
  std::optional<postgres::key_values> last_key;
  std::optional<source_stop> stop;
  for (std::size_t bytes = 0; bytes < source_batch_max_bytes && !stop; bytes += line.size()) {
    const auto data = connection_.read_copy();
    if (!data)
      break;
    line = *data;
    const auto row = postgres::parse_copy_line(line);
    if (!format_->has_key(row))
      throw postgres_error{"the copy of table " + table_.wanted.name.quoted() + " has a row with other columns"};
    postgres::source_record record{.topic = table_.wanted.topic,
                                   .key = format_->key_of(row),
                                   .position = {.commit = *snapshot_},
                                   .timestamp_ms = snapshot_ms_};
    format_->write_value(row, record);
    stop = send_source_record(in, record);
    if (!stop)
      last_key = format_->key_values_of(row);
  }
  if (last_key)
    note_progress(in, last_key);
  if (stop)
    throw *stop;
  if (connection_.is_copying())
    return last_key.has_value();
  note_progress(in, std::nullopt);
  in.log("has copied table " + table_.wanted.name.quoted());
  remaining_.pop_front();
  connection_.execute("SET LOCAL search_path = pg_catalog");
  if (remaining_.empty())
    finish();
  else
    start_table();
  return true;
}

void source_snapshot::note_progress(context& in, std::optional<postgres::key_values> last_key) {
  const postgres::table_state first{
      .id = table_.id, .key_signature = table_.key_signature(), .membership = table_.membership};
  auto& state = store_.tables.try_emplace(table_.wanted.topic, first).first->second;
  state.copied.extend(*snapshot_, std::move(last_key));
  store_.save_table(in, table_.wanted.topic);
}

void source_snapshot::finish() {
  connection_.execute("COMMIT");
  connection_.execute("DROP_REPLICATION_SLOT " + slot_);
}

} // namespace troupe::builtin
