#include "cli/consume/record_selection.hpp"

#include "cli/common/arguments.hpp"
#include "cli/common/json.hpp"
#include "cli/schema/registry_access.hpp"

#include <re2/re2.h>

#include <unistd.h>

namespace troupe::command {

namespace {

constexpr std::size_t decode_warnings_max = 20;
constexpr std::int64_t unknown_id_retry_ms = 10'000;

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
  auto formatted = [](byte_format format, std::optional<std::string_view> data) {
    return data && format != byte_format::text ? format_bytes(format, *data) : std::nullopt;
  };
  const auto key_text = formatted(arguments_.key_format, shown.key);
  const auto value_text = formatted(arguments_.value_format, shown.value);
  auto key = key_text ? std::optional<std::string_view>{*key_text} : shown.decoded_key.or_else(shown.key);
  auto value = value_text ? std::optional<std::string_view>{*value_text} : shown.decoded_value.or_else(shown.value);
  auto has_pattern = [&](std::optional<std::string_view> text) {
    return text && RE2::PartialMatch({text->data(), text->size()}, *arguments_.pattern);
  };
  return (!arguments_.pattern || has_pattern(key) || has_pattern(value))
         && schema_client::meets_all(arguments_.conditions, key, value);
}

} // namespace troupe::command
