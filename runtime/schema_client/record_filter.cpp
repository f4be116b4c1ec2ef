#include "runtime/schema_client/record_filter.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/schema/avro/logical.hpp"
#include "runtime/schema/limits.hpp"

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

/// Removes a first part `root` from the path.
bool take_root(std::string_view& path, std::string_view root) {
  if (path.substr(0, path.find('.')) != root)
    return false;
  path.remove_prefix(std::min(root.size() + 1, path.size()));
  return true;
}

/// By JSON's grammar, so that a postcode such as 01234 is text.
bool is_number_text(const std::string& text) {
  return !text.empty() && text.find_first_not_of("0123456789+-.eE") == text.npos && nlohmann::json::accept(text);
}

/// Integers are compared exactly, whatever their size.
std::partial_ordering compare_numbers(const std::string& a, const std::string& b) {
  auto is_integer = [](const std::string& text) { return text.find_first_of(".eE") == text.npos; };
  if (is_integer(a) && is_integer(b) && a.starts_with('-') == b.starts_with('-')) {
    auto magnitude = a.size() == b.size() ? a <=> b : a.size() <=> b.size();
    return a.starts_with('-') ? 0 <=> magnitude : magnitude;
  }
  return strings::to_number<double>(a).value_or(0) <=> strings::to_number<double>(b).value_or(0);
}

/// Timestamps with a time zone compare as instants, whatever their offsets and their digits after the point.
std::partial_ordering compare_texts(std::string_view a, std::string_view b) {
  for (std::size_t digits : {9, 6}) { // 64 bits of nanoseconds end in the year 2262
    schema::avro::node timestamp;
    timestamp.logical = schema::avro::logical_type::timestamp;
    timestamp.scale = digits;
    auto first = parse_temporal(timestamp, a);
    auto second = parse_temporal(timestamp, b);
    if (first && second)
      return *first <=> *second;
  }
  return a <=> b;
}

/// Decimals and Protobuf's 64-bit integers are strings in JSON, and compare as numbers too.
std::partial_ordering compare_field(const nlohmann::json& field, const field_condition& condition) {
  if (field.is_structured() || (condition.is_quoted && !field.is_string()))
    return std::partial_ordering::unordered;
  auto text = field.is_string() ? field.get<std::string>() : field.dump();
  if (!condition.is_quoted && is_number_text(condition.literal))
    return is_number_text(text) ? compare_numbers(text, condition.literal) : std::partial_ordering::unordered;
  if (field.is_string())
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

bool any_field_is_related(const nlohmann::json& node, std::string_view path, const field_condition& condition,
                          std::size_t depth) {
  if (depth > schema::limits::depth)
    return false;
  auto descend = [&](const nlohmann::json& child, std::size_t used) {
    return any_field_is_related(child, path.substr(std::min(used, path.size())), condition, depth + 1);
  };
  if (node.is_array()) {
    auto first = path.substr(0, path.find('.'));
    if (auto index = strings::to_number<std::size_t>(first))
      return *index < node.size() && descend(node[*index], first.size() + 1);
    return std::any_of(node.begin(), node.end(), [&](const nlohmann::json& element) { return descend(element, 0); });
  }
  if (path.empty())
    return is_related(compare_field(node, condition), condition.wanted);
  // A name may itself contain dots.
  for (std::size_t end = 1; node.is_object() && end <= path.size(); ++end)
    if (end == path.size() || path[end] == '.')
      if (auto found = node.find(path.substr(0, end)); found != node.end())
        return descend(*found, end + 1);
  return is_related(compare_field(nullptr, condition), condition.wanted);
}

nlohmann::json filtered_document(std::optional<std::string_view> text) {
  if (!text)
    return nullptr;
  auto document = nlohmann::json::parse(*text, nullptr, false);
  if (document.is_discarded())
    document = *text;
  return document;
}

} // namespace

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
  if (path.starts_with('.')) // as in jq
    path.remove_prefix(1);
  if (path.find_first_of("[]") != path.npos)
    return refuse("write items.0.name for one element of an array, or items.name for any");
  field_condition made{.wanted = spelling->second};
  made.is_on_key = !take_root(path, "value") && take_root(path, "key");
  made.path = path;
  auto literal = strings::trim(text.substr(at + spelling->first.size()), " \t");
  made.is_quoted = literal.size() >= 2 && literal.front() == literal.back() && literal.find_first_of("\"'") == 0;
  if (!made.is_quoted && literal.find_first_of("=<>~") == 0)
    return refuse("the operators are = != < <= > >=; quote a value that starts with such a character");
  made.literal = made.is_quoted ? literal.substr(1, literal.size() - 2) : literal;
  return made;
}

bool meets_all(const std::vector<field_condition>& conditions, std::optional<std::string_view> key,
               std::optional<std::string_view> value) {
  std::optional<nlohmann::json> parsed_key;
  std::optional<nlohmann::json> parsed_value;
  return std::ranges::all_of(conditions, [&](const field_condition& condition) {
    auto& document = condition.is_on_key ? parsed_key : parsed_value;
    if (!document)
      document.emplace(filtered_document(condition.is_on_key ? key : value));
    return any_field_is_related(*document, condition.path, condition, 0) != (condition.wanted == relation::unequal);
  });
}

} // namespace troupe::schema_client
