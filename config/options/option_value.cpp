#include "config/options/option_table.hpp"
#include "config/text/quantity.hpp"
#include "config/text/text.hpp"

#include <set>

namespace troupe::config {

namespace {

std::string written(std::int64_t number, option_kind kind) {
  if (kind == option_kind::size)
    return format_size(number);
  return kind == option_kind::duration ? format_duration(number) : std::to_string(number);
}

std::string written(const raw_value& value) {
  return std::holds_alternative<std::string>(value.content) ? '"' + value.text() + '"' : value.text();
}

std::string join_choices(std::string_view choices) {
  auto words = metadata::split_list(choices);
  std::string text;
  for (std::size_t i = 0; i < words.size(); ++i)
    text.append(i == 0 ? "" : i + 1 == words.size() ? " or " : ", ").append(words[i]);
  return text;
}

/// The number that the value stands for, for options that are numbers.
std::optional<std::int64_t> number_of(const raw_value& value, option_kind kind) {
  if (auto number = std::get_if<std::int64_t>(&value.content))
    return *number;
  auto text = std::get_if<std::string>(&value.content);
  if (!text)
    return std::nullopt;
  if (kind == option_kind::size)
    return parse_size_bytes(*text);
  return kind == option_kind::duration ? parse_duration_ms(*text) : parse_integer(*text);
}

bool is_number(option_kind kind) {
  return kind == option_kind::integer || kind == option_kind::size || kind == option_kind::duration;
}

/// The value as Kafka's protocol has it. Nothing if it has another type than the option.
std::optional<std::string> plain_value(const metadata::config_option& row, option_kind kind, const raw_value& value) {
  if (is_number(kind)) {
    auto number = number_of(value, kind);
    return number ? std::optional{std::to_string(*number)} : std::nullopt;
  }
  if (kind == option_kind::boolean ? !std::holds_alternative<bool>(value.content)
                                   : !std::holds_alternative<std::string>(value.content))
    return std::nullopt;
  return kind == option_kind::choice ? spelled_as_choices(row.choices, value.text()) : value.text();
}

bool is_allowed(const metadata::config_option& row, option_kind kind, const std::string& plain) {
  if (kind == option_kind::text || kind == option_kind::list) // may be longer than a config, as PEM text is
    return true;
  auto words = metadata::split_list(plain);
  return !words.empty() && std::set(words.begin(), words.end()).size() == words.size()
         && metadata::validate_value(row, plain);
}

template <class Struct>
raw_value typed_value(const option<Struct>& row, const Struct& values) {
  auto plain = metadata::read_member(row.member, values);
  if (row.kind == option_kind::boolean)
    return {metadata::to_flag(plain)};
  return is_number(row.kind) ? raw_value{metadata::to_int64(plain).value()} : raw_value{plain};
}

} // namespace

std::string_view describe(option_kind kind) noexcept {
  using enum option_kind;
  switch (kind) {
  case boolean:
    return "true or false";
  case integer:
    return "an integer";
  case size:
    return "a size in bytes, such as 1048576 or \"1MiB\"";
  case duration:
    return "a duration in milliseconds, such as 60000, or with a unit, such as \"7d\"";
  case text:
    return "a quoted string";
  case choice:
    return "one of the allowed values, in quotes";
  case list:
    return "a list of strings, or one comma-separated string";
  }
  return {};
}

std::string raw_value::text() const {
  struct visitor {
    std::string operator()(bool x) const { return x ? "true" : "false"; }
    std::string operator()(std::int64_t x) const { return std::to_string(x); }
    std::string operator()(const std::string& x) const { return x; }
  };
  return std::visit(visitor{}, content);
}

raw_value value_in(const option<node_options>& row, const node_options& values) { return typed_value(row, values); }

template <class Struct>
std::string text_in(const option<Struct>& row, const Struct& values) {
  auto value = typed_value(row, values);
  auto* number = std::get_if<std::int64_t>(&value.content);
  return !number ? written(value) : *number == INT64_MAX ? "no limit" : written(*number, row.kind);
}

std::string allowed_text(const metadata::config_option& row, option_kind kind) {
  if (kind == option_kind::choice)
    return (row.type == metadata::option_type::list ? "one or more of " : "") + join_choices(row.choices);
  if (!is_number(kind))
    return {};
  if (row.most == INT64_MAX)
    return "at least " + written(row.least, kind);
  return "from " + written(row.least, kind) + " to " + written(row.most, kind);
}

template <class Struct>
std::optional<refusal> assign(Struct& target, const option<Struct>& which, const raw_value& value) {
  auto plain = plain_value(which, which.kind, value);
  if (plain && is_allowed(which, which.kind, *plain)) {
    metadata::write_member(which.member, target, *plain);
    return std::nullopt;
  }
  auto shown = which.name.ends_with("_password") ? "not in quotation marks" : written(value);
  return refusal{"'" + std::string{which.name} + "' is " + shown,
                 "it must be " + (plain ? allowed_text(which, which.kind) : std::string{describe(which.kind)})};
}

template std::string text_in(const option<node_options>&, const node_options&);
template std::string text_in(const option<listener_options>&, const listener_options&);
template std::string text_in(const option<cluster_options>&, const cluster_options&);
template std::string text_in(const option<member_options>&, const member_options&);
template std::string text_in(const option<topic_entry>&, const topic_entry&);
template std::optional<refusal> assign(node_options&, const option<node_options>&, const raw_value&);
template std::optional<refusal> assign(listener_options&, const option<listener_options>&, const raw_value&);
template std::optional<refusal> assign(cluster_options&, const option<cluster_options>&, const raw_value&);
template std::optional<refusal> assign(member_options&, const option<member_options>&, const raw_value&);
template std::optional<refusal> assign(topic_entry&, const option<topic_entry>&, const raw_value&);

} // namespace troupe::config
