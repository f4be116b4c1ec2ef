#include "runtime/postgres/sink_rows.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/base/time_text.hpp"
#include "runtime/schema/json/number.hpp"

#include <algorithm>

namespace troupe::postgres {

namespace {

namespace sink_json = schema::json;

constexpr std::size_t refusal_max_bytes = 500;
constexpr std::size_t unknown_fields_max = 5;
constexpr std::size_t unknown_field_max_bytes = 63;

/// Nothing outside the years 1 to 9999. PostgreSQL then refuses the number.
std::optional<std::string> time_from_milliseconds(sink_json::number given) {
  constexpr std::int64_t first_ms = -62'135'596'800'000;
  constexpr std::int64_t end_ms = 253'402'300'800'000;
  constexpr std::int64_t us_per_ms = 1'000;
  given.exponent += 3;
  if (!given.is_integer()) { // PostgreSQL has microseconds
    given.digits.resize(static_cast<std::size_t>(std::max<std::int64_t>(given.magnitude(), 0)));
    given.exponent = 0;
  }
  const auto us = given.digits.empty() ? 0 : given.to_integer();
  if (!us || *us < first_ms * us_per_ms || *us >= end_ms * us_per_ms)
    return std::nullopt;
  const auto rest_us = (*us % us_per_ms + us_per_ms) % us_per_ms;
  return format_utc("%E4Y-%m-%dT%H:%M:%E3S", timestamp_ms{(*us - rest_us) / us_per_ms})
         + strings::zero_padded(std::to_string(rest_us), 3) + "+00";
}

/// Nothing if PostgreSQL is to read the number as it is written.
std::optional<std::string> converted_number(const std::string& text, target_type type) {
  const auto needs_integer = type == target_type::integer && text.find_first_of(".eE") != text.npos;
  const auto parsed = needs_integer || type == target_type::time ? sink_json::number::parse(text) : std::nullopt;
  if (!parsed)
    return std::nullopt;
  if (type == target_type::time)
    return time_from_milliseconds(*parsed);
  const auto integer = parsed->to_integer();
  return integer ? std::optional{std::to_string(*integer)} : std::nullopt;
}

/// PostgreSQL's text for it. Given JSON, PostgreSQL would take an element that is an array for a further dimension.
std::string array_of_json(const sink_json::value& array) {
  const auto element = [](const sink_json::value& item) {
    if (item.is(sink_json::kind::null))
      return std::string{"NULL"};
    std::string quoted;
    for (const auto c : sink_json::to_text(item))
      quoted.append(c == '"' || c == '\\' ? "\\" : "").push_back(c);
    return '"' + quoted + '"';
  };
  return '{' + strings::join(array.items, ",", element) + '}';
}

} // namespace

std::string sink_refusal::to_string() const {
  const auto text = record_text.empty() ? summary : summary + ": " + record_text;
  return printable(text.substr(0, refusal_max_bytes));
}

sink_row_builder::sink_row_builder(const target_table& table, sink_mode mode)
    : table_(table), mode_(mode), cells_(table.columns().size()) {}

void sink_row_builder::begin() {
  for (auto& cell : cells_)
    cell.clear();
}

void sink_row_builder::set(std::size_t column, const sink_json::value& value) {
  const auto& target = table_.columns()[column];
  auto& cell = cells_[column];
  cell.clear();
  const auto is_number = value.is(sink_json::kind::number);
  if (const auto converted = is_number ? converted_number(value.text, target.type) : std::nullopt)
    sink_json::print_string(cell, *converted);
  else if (is_number && target.key_position > 0 && target.type != target_type::json)
    sink_json::print_string(cell, value.text); // 17 and "17" are one key
  else if (target.type == target_type::json_array && value.is(sink_json::kind::array))
    sink_json::print_string(cell, array_of_json(value));
  else
    sink_json::print(cell, value);
}

void sink_row_builder::set_whole_key(std::size_t column, const sink_json::value& document, std::string_view text) {
  // For a text column, `null` is a word, and " 7" is not "7".
  if (table_.columns()[column].type == target_type::other && document.type < sink_json::kind::string)
    set(column, {.type = sink_json::kind::string, .key = {}, .text = std::string{text}, .items = {}, .members = {}});
  else
    set(column, document);
}

void sink_row_builder::set_members(const sink_json::value& object, std::set<std::string>& unknown) {
  for (const auto& member : object.items) {
    const auto column = table_.find(member.key);
    const auto* target = column ? &table_.columns()[*column] : nullptr;
    const auto has_better_field = target != nullptr && target->name != member.key && object.find(target->name);
    if (target == nullptr || has_better_field) {
      if (unknown.size() < unknown_fields_max)
        unknown.insert(printable(member.key.substr(0, unknown_field_max_bytes)));
    } else if (!target->is_generated) {
      set(*column, member);
    }
  }
}

bool sink_row_builder::lacks_key() const {
  return mode_ == sink_mode::upsert
         && std::ranges::any_of(table_.key(), [this](std::size_t column) { return cells_[column].empty(); });
}

void sink_row_builder::set_key(const sink_json::value& document, std::string_view text) {
  const auto& key = table_.key();
  for (std::size_t position = 0; position < key.size(); ++position) {
    const auto column = key[position];
    if (!cells_[column].empty())
      continue;
    const auto named =
        std::ranges::find_if(document.items, [&](const auto& member) { return table_.find(member.key) == column; });
    const auto type = table_.columns()[column].type;
    if (document.is(sink_json::kind::object) && named != document.items.end())
      set(column, *named);
    else if (key.size() > 1 && document.is(sink_json::kind::array) && document.items.size() == key.size())
      set(column, document.items[position]);
    else if (key.size() == 1 && type != target_type::other)
      set(column, document);
    else if (key.size() == 1 && is_utf8(text)) // `null` and `"x"` are such a column's text, not JSON
      sink_json::print_string(cells_[column], text);
  }
}

void sink_row_builder::append_member(std::string& out, std::size_t column) const {
  out.append(",\"c").append(std::to_string(column)).append("\":").append(cells_[column]);
}

sink_row sink_row_builder::finish(sink_row::action what) const {
  if (lacks_key()) {
    const auto names =
        strings::join(table_.key(), ", ", [this](std::size_t column) { return table_.columns()[column].name; });
    return {.refusal = sink_refusal{"neither its fields nor its key give the primary key (" + printable(names) + ")"}};
  }
  sink_row row{.what = what};
  const auto is_upsert = mode_ == sink_mode::upsert;
  if (is_upsert)
    for (const auto column : table_.key())
      append_member(row.key, column);
  if (what == sink_row::action::erase)
    return row;
  for (std::size_t column = 0; column < cells_.size(); ++column) {
    const auto is_set = !cells_[column].empty();
    row.shape += is_set ? '1' : '0';
    if (is_set && !(is_upsert && table_.columns()[column].key_position > 0))
      append_member(row.members, column);
  }
  if (row.key.empty() && row.members.empty())
    return {.refusal = sink_refusal{"it has no field for any column"}};
  return row;
}

} // namespace troupe::postgres
