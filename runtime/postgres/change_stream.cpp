#include "runtime/postgres/change_stream.hpp"

#include <algorithm>

namespace troupe::postgres {

namespace {

auto out_of_order() { return fail(errc::malformed, "the server sent replication messages in an unexpected order"); }

auto transaction_differs(const stream_position& position) {
  return fail(errc::corrupt, "the stream lacks the transaction at " + lsn_text(position.commit)
                                 + " that the source has sent in part; reset the actor to copy all tables again");
}

/// REPLICA IDENTITY FULL puts every value in the old row. Otherwise it has only those of the key.
void fill_unchanged_values(row_change& change) {
  for (std::size_t at = 0; at < std::min(change.before.size(), change.after.size()); ++at)
    if (change.after[at].is == cell::kind::unchanged && change.before[at].is == cell::kind::text)
      change.after[at] = change.before[at];
}

} // namespace

void change_stream::follow(const table_definition& table, copied_ranges copied) {
  tables_.emplace(table.id, followed_table{.wanted = table.wanted, .copied = std::move(copied)});
}

void change_stream::describe(const relation& described, const table_definition& table, const type_map& types) {
  auto& followed = tables_.at(described.table);
  followed.format.emplace(table, described.columns, types);
  followed.has_usable_identity = std::ranges::all_of(table.key, [&](const column_definition& key) {
    const auto column = std::ranges::find(described.columns, key.name, &relation::column::name);
    return column != described.columns.end() && column->is_in_identity;
  });
}

result<void> change_stream::take(stream_message& message, change_batch& batch) {
  return std::visit([&](auto& one) { return on(one, batch); }, message);
}

void change_stream::skip_idle_wal() {
  if (!transaction_ && keepalive_ > position_.commit)
    position_ = {.commit = keepalive_};
}

result<void> change_stream::on(const keepalive& alive, change_batch&) {
  if (transaction_)
    return {};
  if (position_.is_inside_transaction() && alive.sent_until > position_.commit)
    return transaction_differs(position_);
  keepalive_ = std::max(keepalive_, alive.sent_until);
  return {};
}

result<void> change_stream::on(const transaction_begin& begin, change_batch&) {
  if (transaction_ || begin.commit < position_.commit)
    return out_of_order();
  if (begin.commit > position_.commit && position_.is_inside_transaction())
    return transaction_differs(position_);
  transaction_ = {.begin = begin};
  position_ = std::max(position_, next_change());
  return {};
}

result<void> change_stream::on(const transaction_commit& commit, change_batch&) {
  if (!transaction_ || commit.end <= transaction_->begin.commit)
    return out_of_order();
  if (next_change() < position_)
    return transaction_differs(position_);
  transaction_.reset();
  position_ = {.commit = commit.end};
  return {};
}

result<void> change_stream::on(row_change& change, change_batch& batch) {
  if (!transaction_)
    return out_of_order();
  if (const auto* table = table_for_news(change.table)) {
    const auto& row = change.what == operation::erase ? change.before : change.after;
    if (!table->format || row.size() != table->format->size())
      return out_of_order();
    add_records(*table, change, batch);
  }
  count_change();
  return {};
}

result<void> change_stream::on(const truncation& truncated, change_batch&) {
  if (!transaction_)
    return out_of_order();
  for (const auto id : truncated.tables)
    if (const auto* table = table_for_news(id); table && !skips_truncations_)
      return fail(errc::policy_violation,
                  "table " + table->wanted.name.quoted() + " was truncated, and PostgreSQL does not tell which rows "
                      + "that deleted; set options.truncate = \"skip\" to continue without their tombstones");
  count_change();
  return {};
}

void change_stream::count_change() {
  ++transaction_->changes;
  position_ = std::max(position_, next_change());
}

const change_stream::followed_table* change_stream::table_for_news(oid table) const {
  const auto found = tables_.find(table);
  const auto was_sent = transaction_->changes < position_.changes;
  if (was_sent || found == tables_.end() || found->second.copied.includes(transaction_->begin.commit))
    return nullptr;
  return &found->second;
}

void change_stream::add_records(const followed_table& table, row_change& change, change_batch& batch) const {
  const auto& format = *table.format;
  fill_unchanged_values(change);
  const auto& row = change.what == operation::erase ? change.before : change.after;
  source_record record{.topic = table.wanted.topic,
                       .what = change.what,
                       .position = next_change(),
                       .timestamp_ms = transaction_->begin.committed_ms};
  if (format.has_key(row))
    record.key = format.key_of(row);
  if (change.what == operation::update && format.has_key(row) && format.has_key(change.before)) {
    auto tombstone = record;
    tombstone.key = format.key_of(change.before);
    if (tombstone.key != record.key) {
      tombstone.what = operation::erase;
      add_record(table, change.table, std::move(tombstone), change.before, batch);
      record.what = operation::insert;
      record.position.is_after_tombstone = true;
    }
  }
  if (change.what != operation::erase)
    format.write_value(row, record);
  if (!format.has_key(row) || (change.what != operation::insert && !table.has_usable_identity))
    record.defect = "the change lacks its primary key, because the table had another key or REPLICA IDENTITY";
  add_record(table, change.table, std::move(record), row, batch);
}

void change_stream::add_record(const followed_table& table, oid id, source_record record, const tuple& row,
                               change_batch& batch) const {
  if (record.position < position_)
    return;
  const auto* last_key = table.copied.last_key_without(record.position.commit);
  if (last_key && table.format->has_key(row))
    batch.doubts.push_back({batch.records.size(), id, table.format->key_values_of(row), last_key});
  batch.records.push_back(std::move(record));
}

} // namespace troupe::postgres
