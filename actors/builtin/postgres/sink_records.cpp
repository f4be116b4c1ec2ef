#include "actors/builtin/postgres/sink_records.hpp"

#include "runtime/schema_client/field_identity.hpp"

#include <troupe/schema_codec.hpp>

namespace troupe::builtin {

namespace {

/// Text that is not JSON arrives as a string.
postgres::sink_refusal refusal_of_non_object(const json::value& value) {
  if (value.text.starts_with('{'))
    if (const auto parsed = json::parse(value.text, json::input::schemaless_record); !parsed)
      return {"its value cannot be read as JSON", parsed.error().detail};
  return {"its value is not a JSON object; options.columns can store such a value"};
}

} // namespace

sink_record_reader::sink_record_reader(const postgres::target_table& table, postgres::sink_mode mode,
                                       column_map& columns)
    : mode_(mode), columns_(columns), row_(table, mode) {
  for (const auto& column : columns.columns())
    targets_.push_back(table.find(column.name).value());
}

postgres::sink_row sink_record_reader::row_of(const message& input) {
  const auto releaser = record_.releaser();
  record_.reset(input);
  try {
    return read();
  } catch (const decode_error& thrown) {
    return {.refusal = postgres::sink_refusal{"it is not what the table needs", thrown.what()}};
  }
}

postgres::sink_row sink_record_reader::read() {
  using action = postgres::sink_row::action;
  const auto is_tombstone = !record_.input().has_value();
  if (is_tombstone && mode_ == postgres::sink_mode::append)
    return {};
  row_.begin();
  if (!columns_.empty()) {
    set_listed_columns();
  } else if (!is_tombstone) {
    const auto& value = record_.document_with({});
    if (!value.is(json::kind::object))
      return {.refusal = refusal_of_non_object(value)};
    row_.set_members(value, unknown_);
  }
  if (row_.lacks_key() && record_.input().has_key())
    set_key();
  return row_.finish(is_tombstone ? action::erase : action::write);
}

void sink_record_reader::set_listed_columns() {
  const auto is_tombstone = !record_.input().has_value();
  for (std::size_t index = 0; index < targets_.size(); ++index) {
    const auto& source = columns_.columns()[index];
    const auto is_in_value = source.from == column_source::origin::field && !source.field.is_on_key;
    const auto* found = is_tombstone && is_in_value ? nullptr : columns_.find(source, record_);
    if (found != nullptr && source.field.is_on_key && source.field.steps.empty() && record_.input().has_key())
      row_.set_whole_key(targets_[index], *found, record_.input().key<decoded_text>().text);
    else if (found != nullptr)
      row_.set(targets_[index], *found);
  }
}

void sink_record_reader::set_key() {
  const auto& input = record_.input();
  const auto& document = record_.document_with({.is_on_key = true});
  const auto has_schema = input.key<decoded_text>().text != input.key();
  row_.set_key(document, has_schema ? schema_client::identity_of(document) : std::string{input.key()});
}

} // namespace troupe::builtin
