#include "runtime/schema_client/record_filter.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/base/time_text.hpp"
#include "runtime/schema_client/decimal_text.hpp"

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

namespace troupe::schema_client {

namespace {

using relation = field_comparison::relation;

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
    auto first = rfc3339::parse_timestamp(a, digits);
    auto second = rfc3339::parse_timestamp(b, digits);
    if (first && second)
      return *first <=> *second;
  }
  return a <=> b;
}

/// Decimals and Protobuf's 64-bit integers are strings in JSON, and compare as numbers too.
std::partial_ordering compare_field(const schema::json::value& field, const field_comparison& condition) {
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

bool any_field_is_related(const schema::json::value& node, std::string_view steps, const field_comparison& condition) {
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

constexpr std::string_view operator_characters = "=!<>";
constexpr std::size_t parentheses_depth_max = 32;

auto refuse_condition(std::string_view text, const std::string& why) {
  return fail(errc::invalid_argument, "'" + printable(text) + "' is not a condition: " + why);
}

/// The text between two joining words.
struct condition_term {
  std::string_view text;
  bool follows_or = false;
  std::size_t operator_at = text.find_first_of(operator_characters);

  bool has_operator() const {
    return operator_at != text.npos && operator_at > 0
           && (text[operator_at] != '!' || text.substr(operator_at).starts_with("!="));
  }
  bool ends_inside_quotes() const {
    const auto literal = strings::trim(text.substr(operator_at), "=!<> \t)");
    return (literal.starts_with('"') || literal.starts_with('\'')) && !literal.substr(1).ends_with(literal.front());
  }
};

std::vector<condition_term> split_condition(std::string_view text) {
  constexpr std::string_view blanks = " \t\r\n";
  std::vector<condition_term> terms;
  auto add = [&](const condition_term& next) {
    if (terms.empty() || (next.has_operator() && terms.back().has_operator() && !terms.back().ends_inside_quotes()))
      return terms.push_back(next);
    auto& last = terms.back(); // the word is part of its name or value
    if (last.operator_at == text.npos && next.operator_at != text.npos)
      last.operator_at = static_cast<std::size_t>(next.text.data() - last.text.data()) + next.operator_at;
    last.text = {last.text.data(), next.text.data() + next.text.size()};
  };
  std::size_t begin = 0;
  auto follows_or = false;
  for (auto gap = text.find_first_of(blanks); gap != text.npos;) {
    const auto start = std::min(text.find_first_not_of(blanks, gap), text.size());
    const auto end = text.find_first_of(blanks, start);
    const auto word = strings::lower(text.substr(start, end - start));
    if (const auto is_or = word == "or" || word == "||"; (is_or || word == "and" || word == "&&") && end != text.npos) {
      add({text.substr(begin, gap - begin), std::exchange(follows_or, is_or)});
      begin = end;
    }
    gap = end;
  }
  add({text.substr(begin), follows_or});
  return terms;
}

/// Removes the parentheses that open and close groups, and counts them. Those in `(ms)>3` and `call=f(x)` stay.
std::pair<std::size_t, std::size_t> take_parentheses(std::string_view& term, std::size_t depth) {
  auto surplus = [](std::string_view part) { return std::ranges::count(part, '(') - std::ranges::count(part, ')'); };
  const auto at = std::min(term.find_first_of(operator_characters), term.size());
  const auto literal = strings::trim(term.substr(at), "=!<> \t");
  auto unclosed = surplus(term.substr(0, at));
  auto unopened = -surplus(literal.substr(literal.find_first_of("\"'") == 0 ? literal.rfind(literal.front()) : 0));
  std::size_t opened = 0;
  std::size_t closed = 0;
  for (; unclosed-- > 0 && term.starts_with('('); ++opened)
    term = strings::trim(term.substr(1));
  for (; unopened-- > 0 && closed < depth + opened && term.ends_with(')'); ++closed)
    term = strings::trim(term.substr(0, term.size() - 1));
  return {opened, closed};
}

} // namespace

bool is_number_text(const std::string& text) {
  std::size_t end = text.starts_with('-') ? 1 : 0;
  auto take_digits = [&] {
    const auto start = end;
    while (text[end] >= '0' && text[end] <= '9')
      ++end;
    return end - start;
  };
  if (const auto count = take_digits(); count == 0 || (count > 1 && text[end - count] == '0'))
    return false;
  if (text[end] == '.') {
    ++end;
    if (take_digits() == 0)
      return false;
  }
  // Only an exponent or hundreds of digits can leave the range of a double.
  return (end == text.size() && end < std::numeric_limits<double>::max_exponent10) || strings::to_number<double>(text);
}

std::partial_ordering compare_numbers(const std::string& a, const std::string& b) {
  auto is_integer = [](const std::string& text) { return text.find_first_of(".eE") == text.npos; };
  if (is_integer(a) && is_integer(b) && a.starts_with('-') == b.starts_with('-')) {
    auto magnitude = a.size() == b.size() ? a <=> b : a.size() <=> b.size();
    return a.starts_with('-') ? 0 <=> magnitude : magnitude;
  }
  const auto value = strings::to_number<double>(a).value_or(0);
  if (const auto order = value <=> strings::to_number<double>(b).value_or(0); order != 0 || a == b)
    return order;
  // Both round to the same double, so their digits decide.
  const auto exact = [value](const std::string& text) {
    return is_printed_short_number(text, value) ? magnitude_of(shortest_form(value)) : magnitude_of(text);
  };
  return value < 0 ? exact(b) <=> exact(a) : exact(a) <=> exact(b);
}

bool field_comparison::holds_in(const schema::json::value& document) const {
  return any_field_is_related(document, field.steps, *this) != (wanted == relation::unequal);
}

result<field_comparison> field_comparison::parse(std::string_view text) {
  auto refuse = [text](const std::string& why) { return refuse_condition(text, why); };
  auto at = std::min(text.find_first_of(operator_characters), text.size());
  const auto* spelling =
      std::ranges::find_if(relation_spellings, [&](auto& one) { return text.substr(at).starts_with(one.first); });
  auto path = strings::trim(text.substr(0, at), " \t");
  if (spelling == relation_spellings.end() || path.empty())
    return refuse("write a field, one of = != < <= > >=, and a value, such as customer.country=DE");
  auto field = field_path::parse(path);
  if (!field)
    return refuse(field.error().detail);
  field_comparison made{std::move(*field), spelling->second};
  auto literal = strings::trim(text.substr(at + spelling->first.size()), " \t");
  made.is_quoted = literal.size() >= 2 && literal.front() == literal.back() && literal.find_first_of("\"'") == 0;
  if (!made.is_quoted && literal.find_first_of("=<>~") == 0)
    return refuse("the operators are = != < <= > >=; quote a value that starts with such a character");
  made.literal = made.is_quoted ? literal.substr(1, literal.size() - 2) : literal;
  return made;
}

result<field_condition> field_condition::parse(std::string_view text) {
  const auto terms = split_condition(text);
  const field_condition empty_group{{}, std::vector<std::vector<field_condition>>(1)};
  std::vector<field_condition> open(1, empty_group);
  for (const auto& term : terms) {
    auto inner = strings::trim(term.text, terms.size() > 1 ? " \t\r\n" : " \t");
    auto [opened, closed] = take_parentheses(inner, open.size() - 1);
    if (open.size() - 1 + opened > parentheses_depth_max)
      return refuse_condition(text, "it has more than " + std::to_string(parentheses_depth_max) + " levels of '('");
    if (terms.size() > 1 && strings::equal_ignoring_case(inner.substr(0, 4), "not "))
      return refuse_condition(text, "write the opposite operator instead of 'not', such as status!=200");
    auto comparison = field_comparison::parse(inner);
    if (!comparison)
      return fail(std::move(comparison));
    if (term.follows_or)
      open.back().alternatives.emplace_back();
    open.insert(open.end(), opened, empty_group);
    open.back().alternatives.back().push_back({std::move(*comparison)});
    for (; closed > 0; --closed, open.pop_back())
      open[open.size() - 2].alternatives.back().push_back(std::move(open.back()));
  }
  if (open.size() > 1)
    return refuse_condition(text, "a ')' is missing");
  return std::move(open.front());
}

std::vector<field_path> field_condition::fields() const {
  if (comparison)
    return {comparison->field};
  std::vector<field_path> found;
  for (const auto& all : alternatives)
    for (const auto& one : all)
      std::ranges::move(one.fields(), std::back_inserter(found));
  return found;
}

std::optional<std::string_view> header_name_of(const field_path& field) {
  constexpr std::string_view prefix = "header.";
  if (!field.name.starts_with(prefix))
    return std::nullopt;
  return std::string_view{field.name}.substr(prefix.size());
}

schema::json::value header_document(const field_path& field, std::string_view value) {
  auto document = json_node(schema::json::kind::object);
  document.items.push_back(json_node(schema::json::kind::string, value, field.steps));
  document.index_members();
  return document;
}

bool meets_all(const std::vector<field_condition>& conditions, std::optional<std::string_view> key,
               std::optional<std::string_view> value, const header_lookup& header) {
  schema::json::value found_header;
  std::optional<schema::json::value> parsed_key;
  std::optional<schema::json::value> parsed_value;
  auto document_with = [&](const field_path& field) -> const schema::json::value& {
    const auto name = header_name_of(field);
    if (const auto text = name && header ? header(*name) : std::nullopt) {
      found_header = header_document(field, *text);
      return found_header;
    }
    auto& document = field.is_on_key ? parsed_key : parsed_value;
    return document ? *document : document.emplace(document_of(field.is_on_key ? key : value));
  };
  return std::ranges::all_of(conditions, [&](const auto& condition) { return condition.holds(document_with); });
}

} // namespace troupe::schema_client
