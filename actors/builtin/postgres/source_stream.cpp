#include "actors/builtin/postgres/source_stream.hpp"

#include "actors/builtin/postgres/source_catalog.hpp"
#include "actors/builtin/postgres/source_output.hpp"
#include "runtime/base/strings.hpp"

namespace troupe::builtin {

namespace {

/// The commands of replication know no backslash escapes.
std::string start_replication_command(const postgres::source_state& state, const std::string& publication) {
  const auto names = strings::join(strings::split(postgres::quoted_name(publication), '\''), "''");
  return "START_REPLICATION SLOT " + postgres::quoted_name(state.slot) + " LOGICAL "
         + postgres::lsn_text(state.position->commit) + " (proto_version '1', publication_names '" + names + "')";
}

bool has_same_columns(const postgres::relation& described, const postgres::table_definition& table) {
  const auto is_known = [&](const auto& column) { return table.find_column(column.name) != nullptr; };
  return std::ranges::all_of(described.columns, is_known);
}

} // namespace

source_stream::source_stream(source_database& database, const postgres_source_options& options, source_store& store,
                             const postgres::source_catalog& catalog, std::function<void(context&)> check_catalog)
    : database_(database), store_(store), catalog_(catalog), check_catalog_(std::move(check_catalog)),
      changes_(store.source.position.value(), options.skips_truncations) {
  for (const auto& table : catalog.tables)
    changes_.follow(table, store.tables.at(table.wanted.topic).copied);
  database.replication().execute(start_replication_command(store.source, options.publication));
}

bool source_stream::poll(context& in) {
  auto& connection = database_.replication();
  postgres::change_batch batch;
  std::optional<postgres::relation> described;
  result<void> taken;
  const auto start = changes_.position();
  std::size_t bytes = 0;
  while (bytes < source_batch_max_bytes && taken && !described) {
    const auto data = connection.read_copy();
    if (!data)
      break;
    bytes += data->size();
    auto message = postgres::decode_stream_message(*data);
    if (!message)
      throw postgres_error{message.error().detail};
    if (auto* relation = std::get_if<postgres::relation>(&*message))
      described = std::move(*relation);
    else
      taken = changes_.take(*message, batch);
  }
  if (!connection.is_copying())
    throw postgres_error{"PostgreSQL has ended the stream, as it does when it shuts down"};
  send(in, batch);
  if (!taken)
    throw source_stop{taken.error().detail};
  if (described)
    describe(in, *described);
  return described || changes_.position() != start || bytes >= source_batch_max_bytes;
}

void source_stream::tick(context& in, postgres::lsn committed) {
  changes_.skip_idle_wal();
  store_position(in, changes_.position());
  database_.replication().write_copy(postgres::encode_status(committed, in.now()));
}

const postgres::table_definition* source_stream::find_table(postgres::oid id) const {
  const auto found = std::ranges::find(catalog_.tables, id, &postgres::table_definition::id);
  return found == catalog_.tables.end() ? nullptr : &*found;
}

void source_stream::describe(context& in, const postgres::relation& described) {
  if (!find_table(described.table))
    return;
  // A new column may be a generated one, or a dropped one with a new name.
  if (!has_same_columns(described, *find_table(described.table)))
    check_catalog_(in);
  read_column_types(database_.queries(), described.columns, types_);
  changes_.describe(described, *find_table(described.table), types_);
}

std::vector<bool> source_stream::find_copied(const postgres::change_batch& batch) {
  std::map<const postgres::key_values*, std::vector<const postgres::change_batch::doubt*>> by_last_key;
  for (const auto& doubt : batch.doubts)
    by_last_key[doubt.last_key].push_back(&doubt);
  std::vector<bool> is_copied(batch.records.size());
  for (const auto& [last_key, doubts] : by_last_key) {
    std::vector<const postgres::key_values*> keys;
    for (const auto* doubt : doubts)
      keys.push_back(&doubt->key);
    const auto& table = *find_table(doubts.front()->table);
    const auto rows =
        database_.queries().execute(key_search_path(table) + comparison_statement(table, *last_key, keys));
    for (std::size_t at = 0; at < doubts.size(); ++at)
      is_copied[doubts[at]->record] = !rows.is_true(static_cast<int>(at), 0);
  }
  return is_copied;
}

void source_stream::send(context& in, const postgres::change_batch& batch) {
  const auto is_copied = find_copied(batch);
  for (std::size_t at = 0; at < batch.records.size(); ++at) {
    if (is_copied[at])
      continue;
    if (const auto stop = send_source_record(in, batch.records[at])) {
      store_position(in, batch.records[at].position);
      throw *stop;
    }
  }
  store_position(in, changes_.position());
}

void source_stream::store_position(context& in, const postgres::stream_position& position) {
  store_.source.position = position;
  store_.save(in);
}

} // namespace troupe::builtin
