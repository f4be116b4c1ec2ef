#include "cli/produce/record_encoder.hpp"

#include "cli/common/arguments.hpp"
#include "cli/schema/registry_access.hpp"
#include "runtime/schema/framing.hpp"

namespace troupe::command {

namespace {

void add_part_options(CLI::App& produce, part_encoding& part, bool& is_json, const std::string& noun,
                      const std::string& schema_names, const std::string& message_name) {
  auto set = [&part, &is_json, noun](const std::string& text) {
    auto chosen = operations::parse_subject_choice(text);
    if (!chosen)
      throw CLI::ValidationError("--" + noun + "-schema", chosen.error().detail);
    part.chosen = std::move(*chosen);
    is_json = true;
  };
  auto* subject = produce
                      .add_option_function<std::string>(
                          schema_names, set, "Each " + noun + " is JSON; encode it with this subject's schema")
                      ->type_name("SUBJECT[@VERSION]");
  produce.add_option(message_name, part.message, "The Protobuf message of each " + noun + "; by default the first")
      ->type_name("NAME")
      ->needs(subject);
  add_choice(produce, "--" + noun + "-format", part.format, operations::byte_formats_by_name(),
             "Each " + noun + " is text, hex, base64, int16, int32 or int64 [text]")
      ->type_name("FORMAT")
      ->excludes(subject);
}

result<schema_client::known_schema_ptr> fetch_encoding(const schema_client::schema_cache& schemas,
                                                       const part_encoding& part) {
  if (!part.is_wanted())
    return nullptr;
  result<schema_client::known_schema_ptr> found = schemas.version(part.chosen.subject, part.chosen.or_latest());
  if (found && !part.message.empty() && (*found)->parsed->type() != schema::format::protobuf)
    return fail(errc::invalid_argument, "subject " + part.chosen.subject + " is not Protobuf, so it has no messages");
  return found;
}

result<void> encode_part(std::optional<bytes>& data, const schema_client::known_schema_ptr& with,
                         const part_encoding& part, const std::string& noun) {
  if (data && part.format != operations::byte_format::text) {
    auto parsed = operations::parse_bytes(part.format, data->view());
    if (!parsed)
      return fail(parsed.error().code, "the " + noun + ' ' + parsed.error().detail);
    data = bytes::copy_of(*parsed);
  }
  if (!with || !data)
    return {};
  auto encoded = with->encode(data->view(), part.message);
  if (!encoded)
    return fail(encoded.error().code,
                "the " + noun + " does not match " + part.chosen.subject + ": " + encoded.error().detail);
  data = bytes::copy_of(*encoded);
  return {};
}

} // namespace

void encoding_arguments::add_to(CLI::App& produce, input_format& format) {
  add_part_options(produce, value, format.has_json_value, "value", "--schema,--value-schema",
                   "--message,--value-message");
  add_part_options(produce, key, format.has_json_key, "key", "--key-schema", "--key-message");
  add_registry_option(produce, registry);
}

result<record_encoder> record_encoder::open(const encoding_arguments& arguments, session& connected) {
  record_encoder made;
  made.arguments_ = arguments;
  if (!arguments.key.is_wanted() && !arguments.value.is_wanted())
    return made;
  auto registry = open_registry(registry_source_of(connected, arguments.registry), connected.admin());
  if (!registry)
    return fail(std::move(registry));
  const schema_client::schema_cache schemas{registry->client};
  auto key = fetch_encoding(schemas, arguments.key);
  if (!key)
    return fail(std::move(key));
  auto value = fetch_encoding(schemas, arguments.value);
  if (!value)
    return fail(std::move(value));
  made.key_ = std::move(*key);
  made.value_ = std::move(*value);
  return made;
}

result<void> record_encoder::encode(client::new_record& record) const {
  // Readers prefer the id in such a header, and would take the new id in front of the payload for data.
  std::erase_if(record.headers, [this](const client::new_header& one) {
    return (key_ && one.key == schema::key_schema_id_header) || (value_ && one.key == schema::value_schema_id_header);
  });
  return encode_part(record.key, key_, arguments_.key, "key").and_then([&] {
    return encode_part(record.value, value_, arguments_.value, "value");
  });
}

} // namespace troupe::command
