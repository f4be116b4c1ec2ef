#include "cli/consume/record_selection.hpp"

#include "cli/common/arguments.hpp"
#include "cli/common/json.hpp"
#include "cli/schema/registry_access.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/schema_client/legacy_text.hpp"

#include <re2/re2.h>

#include <unistd.h>

namespace troupe::command {

namespace {

constexpr std::size_t decode_warnings_max = 20;
constexpr std::int64_t unknown_id_retry_ms = 10'000;

/// A key or value as filters see it. Text is matched by its content, whatever the output format. The printed form
/// counts for binary data, and where a filter spells it out.
class filtered_part {
public:
  filtered_part(std::optional<std::string_view> data, std::optional<std::string_view> content,
                operations::byte_format format)
      : content_(content) {
    if (!data || format == operations::byte_format::text)
      return;
    printed_ = operations::format_bytes(format, *data);
    auto is_control = [](unsigned char c) { return c < ' ' && std::isspace(c) == 0; };
    is_binary_ = (format != operations::byte_format::hex && format != operations::byte_format::base64)
                 || std::ranges::any_of(content.value_or(""), is_control) || !is_utf8(content.value_or(""));
  }

  bool contains(const RE2& pattern) const {
    if (content_ && schema_client::contains_match(*content_, pattern))
      return true;
    return printed_
           && (is_binary_ || pattern.pattern().starts_with('^') ? RE2::PartialMatch(*printed_, pattern)
                                                                : RE2::FullMatch(*printed_, pattern));
  }

  std::optional<std::string_view> compared_by(std::string_view conditions) const {
    return printed_ && (is_binary_ || is_literal_in(conditions, *printed_)) ? std::optional<std::string_view>{*printed_}
                                                                            : content_;
  }

private:
  static bool is_literal_in(std::string_view conditions, std::string_view text) {
    auto is_boundary = [&](std::size_t at) { return conditions.find_first_of(" =\"'", at) == at; };
    for (auto at = conditions.find(text); at != conditions.npos; at = conditions.find(text, at + 1))
      if (at > 0 && is_boundary(at - 1) && is_boundary(at + text.size()))
        return true;
    return false;
  }

  std::optional<std::string_view> content_;
  std::optional<std::string> printed_;
  bool is_binary_ = false;
};

/// As in a condition, any element of an array counts.
bool has_nested_field(const schema::json::value& node, std::string_view steps) {
  if (steps.empty())
    return true;
  if (auto rest = steps; const auto* child = schema_client::take_step(node, rest))
    return has_nested_field(*child, rest);
  return node.is(schema::json::kind::array)
         && std::ranges::any_of(node.items, [&](const auto& item) { return has_nested_field(item, steps); });
}

} // namespace

void selection_arguments::add_to(CLI::App& consume) {
  auto* decode = consume.add_flag("-d,--decode", decodes, "Print keys and values that have a schema id as JSON");
  consume.add_flag("--exact", is_exact, "Use the format's own JSON encoding, such as Avro's wrapped unions")
      ->needs(decode);
  add_registry_option(consume, registry)->needs(decode);
  auto set_pattern = [this](const std::string& text) {
    pattern = std::make_shared<RE2>(text, RE2::Quiet);
    if (!pattern->ok())
      throw CLI::ValidationError("--filter", "'" + text + "' is not a valid regular expression: " + pattern->error());
  };
  consume
      .add_option_function<std::string>("--filter", set_pattern,
                                        "Only records whose key or value contains this regular expression")
      ->type_name("REGEX");
  auto add_conditions = [this](const std::vector<std::string>& all) {
    condition_text = ' ' + strings::join(all, " ") + ' ';
    for (const auto& text : all) {
      auto condition = schema_client::field_condition::parse(text);
      if (!condition)
        throw CLI::ValidationError("--where", condition.error().detail);
      conditions.push_back(std::move(*condition));
    }
  };
  consume
      .add_option_function<std::vector<std::string>>(
          "-w,--where", add_conditions,
          "Only JSON records with such a field, as in customer.country=DE or 'total>100'; may be repeated")
      ->type_name("CONDITION")
      ->allow_extra_args(false);
}

result<record_selection> record_selection::open(const selection_arguments& arguments, session& connected,
                                                warning_sink warn) {
  record_selection made;
  made.arguments_ = arguments;
  made.warn_ = std::move(warn);
  for (const auto& condition : arguments.conditions)
    for (auto& field : condition.fields())
      if (std::ranges::count(made.missing_fields_, field.name, &schema_client::field_path::name) == 0)
        made.missing_fields_.push_back(std::move(field));
  made.may_hint_ = arguments.pattern || !arguments.conditions.empty() || ::isatty(STDOUT_FILENO) == 1;
  if (!arguments.decodes)
    return made;
  auto registry = open_registry(registry_source_of(connected, arguments.registry), connected.admin());
  if (!registry)
    return fail(std::move(registry));
  made.schemas_.emplace(registry->client, schema_client::cache_options{.failure_ms = unknown_id_retry_ms});
  return made;
}

void record_selection::hint_at_decoding(const client::received_record& record) {
  if (schema_client::has_schema_id(record, schema_client::record_part::value)) {
    warn_("values seem to have a schema id; --decode prints and filters them as JSON");
    may_hint_ = false;
  }
}

result<void> record_selection::decode(const client::received_record& record, schema_client::record_part part,
                                      shown_record& shown) {
  auto decoded = schema_client::decode_part(
      *schemas_, record, part, arguments_.is_exact ? schema::json_style::exact : schema::json_style::plain);
  if (!decoded)
    return {};
  auto is_key = part == schema_client::record_part::key;
  auto& into = is_key ? shown.decoded_key : shown.decoded_value;
  if (*decoded) {
    into = {escape_controls(std::move((*decoded)->json)), (*decoded)->writer->id};
    return {};
  }
  const auto& cause = decoded->error();
  auto message = "cannot decode the " + std::string{is_key ? "key" : "value"} + " at offset "
                 + std::to_string(shown.offset.value()) + " of " + std::string{shown.topic} + '-'
                 + std::to_string(shown.partition.value()) + ": " + cause.detail;
  // A binary key can look like the id of a schema that this user may not read.
  if (cause.is_transient() || cause == errc::authentication_failed || cause == errc::invalid_config
      || (cause == errc::permission_denied && !is_key))
    return fail(cause.code, message);
  into.error = cause.detail;
  if (warned_.size() < decode_warnings_max && warned_.insert(cause.detail).second)
    warn_("warning: " + message + " (reported once)");
  return {};
}

result<bool> record_selection::take(const client::received_record& record, shown_record& shown) {
  if (!schemas_ && may_hint_)
    hint_at_decoding(record);
  if (schemas_)
    for (auto part : {schema_client::record_part::key, schema_client::record_part::value})
      if (auto done = decode(record, part, shown); !done)
        return fail(std::move(done));
  if (!arguments_.pattern && arguments_.conditions.empty())
    return true;
  const filtered_part key{shown.key, shown.decoded_key.or_else(shown.key), arguments_.key_format};
  const filtered_part value{shown.value, shown.decoded_value.or_else(shown.value), arguments_.value_format};
  const auto& text = arguments_.condition_text;
  has_tested_ = true;
  const auto headers = record.headers();
  const auto header = schema_client::lookup_in(headers);
  std::erase_if(missing_fields_, [&](const auto& field) {
    if (const auto name = schema_client::header_name_of(field); name && header(*name))
      return true;
    return has_nested_field(schema_client::document_of((field.is_on_key ? key : value).compared_by(text)), field.steps);
  });
  return (!arguments_.pattern || key.contains(*arguments_.pattern) || value.contains(*arguments_.pattern))
         && schema_client::meets_all(arguments_.conditions, key.compared_by(text), value.compared_by(text), header);
}

void record_selection::report_missing_fields() const {
  if (!has_tested_)
    return;
  for (const auto& field : missing_fields_)
    warn_("note: no record had the field '" + printable(field.name) + "' of --where");
}

} // namespace troupe::command
