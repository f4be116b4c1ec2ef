#include "runtime/schema_client/record_filter.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/schema/avro/logical.hpp"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>

namespace troupe::schema_client {

namespace {

using relation = field_condition::relation;

/// The longer spellings come first.
constexpr std::array<std::pair<std::string_view, relation>, 7> relation_spellings{{{"==", relation::equal},
                                                                                   {"!=", relation::unequal},
                                                                                   {"<=", relation::at_most},
                                                                                   {">=", relation::at_least},
                                                                                   {"=", relation::equal},
                                                                                   {"<", relation::less},
                                                                                   {">", relation::greater}}};

/// Timestamps with a time zone compare as instants, whatever their offsets and their digits after the point.
std::partial_ordering compare_texts(std::string_view a, std::string_view b) {
  for (std::size_t digits : {9, 6}) { // 64 bits of nanoseconds end in the year 2262
    auto first = parse_instant(a, digits);
    auto second = parse_instant(b, digits);
    if (first && second)
      return *first <=> *second;
  }
  return a <=> b;
}

/// Decimals and Protobuf's 64-bit integers are strings in JSON, and compare as numbers too.
std::partial_ordering compare_field(const schema::json::value& field, const field_condition& condition) {
  using schema::json::kind;
  if (field.is(kind::array) || field.is(kind::object) || (condition.is_quoted && !field.is(kind::string)))
    return std::partial_ordering::unordered;
  const auto& text = field.text;
  if (!condition.is_quoted && is_number_text(condition.literal))
    return is_number_text(text) ? compare_numbers(text, condition.literal) : std::partial_ordering::unordered;
  if (field.is(kind::string))
    return compare_texts(text, condition.literal);
  return text == condition.literal ? std::partial_ordering::equivalent : std::partial_ordering::unordered;
}

/// `unequal` counts as `equal` here: it holds if no field is equal.
bool is_related(std::partial_ordering order, relation wanted) {
  switch (wanted) {
  case relation::less:
    return order < 0;
  case relation::at_most:
    return order <= 0;
  case relation::greater:
    return order > 0;
  case relation::at_least:
    return order >= 0;
  default:
    return order == 0;
  }
}

bool any_field_is_related(const schema::json::value& node, std::string_view steps, const field_condition& condition) {
  const auto is_array = node.is(schema::json::kind::array);
  if (is_array && !strings::to_number<std::size_t>(steps.substr(0, steps.find('.'))))
    return std::ranges::any_of(node.items,
                               [&](const auto& item) { return any_field_is_related(item, steps, condition); });
  if (steps.empty())
    return is_related(compare_field(node, condition), condition.wanted);
  if (const auto* child = take_step(node, steps))
    return any_field_is_related(*child, steps, condition);
  return !is_array
         && is_related(compare_field(json_node(schema::json::kind::null, "null"), condition), condition.wanted);
}

} // namespace

bool is_number_text(const std::string& text) {
  if (!text.starts_with('0') && strings::to_number<std::uint64_t>(text)) // the usual case needs no parser
    return true;
  return !text.empty() && text.find_first_not_of("0123456789+-.eE") == text.npos && nlohmann::json::accept(text);
}

std::partial_ordering compare_numbers(const std::string& a, const std::string& b) {
  auto is_integer = [](const std::string& text) { return text.find_first_of(".eE") == text.npos; };
  if (is_integer(a) && is_integer(b) && a.starts_with('-') == b.starts_with('-')) {
    auto magnitude = a.size() == b.size() ? a <=> b : a.size() <=> b.size();
    return a.starts_with('-') ? 0 <=> magnitude : magnitude;
  }
  return strings::to_number<double>(a).value_or(0) <=> strings::to_number<double>(b).value_or(0);
}

std::optional<std::int64_t> parse_instant(std::string_view text, std::size_t digits) {
  schema::avro::node timestamp;
  timestamp.logical = schema::avro::logical_type::timestamp;
  timestamp.scale = digits;
  return parse_temporal(timestamp, text);
}

bool field_condition::holds_in(const schema::json::value& document) const {
  return any_field_is_related(document, field.steps, *this) != (wanted == relation::unequal);
}

result<field_condition> field_condition::parse(std::string_view text) {
  auto refuse = [text](const std::string& why) {
    return fail(errc::invalid_argument, "'" + printable(text) + "' is not a condition: " + why);
  };
  auto at = std::min(text.find_first_of("=!<>"), text.size());
  const auto* spelling =
      std::ranges::find_if(relation_spellings, [&](auto& one) { return text.substr(at).starts_with(one.first); });
  auto path = strings::trim(text.substr(0, at), " \t");
  if (spelling == relation_spellings.end() || path.empty())
    return refuse("write a field, one of = != < <= > >=, and a value, such as customer.country=DE");
  auto field = field_path::parse(path);
  if (!field)
    return refuse(field.error().detail);
  field_condition made{std::move(*field), spelling->second};
  auto literal = strings::trim(text.substr(at + spelling->first.size()), " \t");
  made.is_quoted = literal.size() >= 2 && literal.front() == literal.back() && literal.find_first_of("\"'") == 0;
  if (!made.is_quoted && literal.find_first_of("=<>~") == 0)
    return refuse("the operators are = != < <= > >=; quote a value that starts with such a character");
  made.literal = made.is_quoted ? literal.substr(1, literal.size() - 2) : literal;
  return made;
}

bool meets_all(const std::vector<field_condition>& conditions, std::optional<std::string_view> key,
               std::optional<std::string_view> value) {
  std::optional<schema::json::value> parsed_key;
  std::optional<schema::json::value> parsed_value;
  return std::ranges::all_of(conditions, [&](const field_condition& condition) {
    auto& document = condition.field.is_on_key ? parsed_key : parsed_value;
    if (!document)
      document.emplace(document_of(condition.field.is_on_key ? key : value));
    return condition.holds_in(*document);
  });
}

} // namespace troupe::schema_client
