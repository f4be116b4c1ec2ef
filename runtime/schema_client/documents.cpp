#include "runtime/schema_client/documents.hpp"

#include "runtime/base/text.hpp"
#include "runtime/security/json_fields.hpp"

#include <limits>

namespace troupe::schema_client {

namespace {

using nlohmann::json;

constexpr std::size_t message_max_bytes = 16'000;
constexpr std::size_t quoted_max_bytes = 120;

std::string excerpt(std::string_view text, std::size_t max_bytes) {
  return printable(text.substr(0, max_bytes)) + (text.size() > max_bytes ? "..." : "");
}

struct wrong_shape {};

/// `read` throws if the document has another shape.
template <class Read>
auto read_document(std::string_view body, std::string_view expected, Read read) -> reply<decltype(read(json{}))> {
  auto unexpected = [&] {
    return fail(errc::invalid_config, "the schema registry's response is not " + std::string{expected}
                                          + ", so check its URL: " + excerpt(body, quoted_max_bytes));
  };
  try {
    return read(security::parse_json(body));
  } catch (const json::exception&) {
    return unexpected();
  } catch (const wrong_shape&) {
    return unexpected();
  }
}

std::int32_t to_int32(const json& value) {
  using range = std::numeric_limits<std::int32_t>;
  if (!value.is_number_integer() || value.get<double>() < range::min() || value.get<double>() > range::max())
    throw wrong_shape{};
  return value.get<std::int32_t>();
}

bool has(const json& object, const char* key) { return object.contains(key) && !object[key].is_null(); }

template <class Read>
auto to_list(const json& array, Read read) {
  if (!array.is_array())
    throw wrong_shape{};
  std::vector<decltype(read(array))> items;
  for (const auto& item : array)
    items.push_back(read(item));
  return items;
}

schema::reference to_reference(const json& object) {
  return {object.at("name").get<std::string>(), object.at("subject").get<std::string>(),
          to_int32(object.at("version"))};
}

registered_schema to_schema(const json& object) {
  auto type =
      has(object, "schemaType") ? schema::parse_format(object["schemaType"].get<std::string>()) : schema::format::avro;
  if (!type)
    throw wrong_shape{};
  registered_schema found{.subject = security::text_field(object, "subject"),
                          .version = has(object, "version") ? to_int32(object["version"]) : 0,
                          .id = has(object, "id") ? to_int32(object["id"]) : 0,
                          .guid = security::text_field(object, "guid"),
                          .source = {*type, object.at("schema").get<std::string>()}};
  if (has(object, "references"))
    found.source.references = to_list(object["references"], to_reference);
  return found;
}

errc code_of(int status, std::int32_t error_code) {
  constexpr std::int32_t no_route = 404;
  constexpr std::int32_t invalid_schema = 42201;
  constexpr std::int32_t schema_too_large = 42209;
  if (status >= 500 || status == 408 || status == 429)
    return errc::io_error;
  if (status == 401)
    return errc::authentication_failed;
  if (status == 403)
    return errc::permission_denied;
  if (status == 413 || error_code == schema_too_large)
    return errc::too_large;
  if (error_code == 0 || error_code == no_route)
    return errc::invalid_config;
  if (status == 404)
    return errc::not_found;
  if (status == 409)
    return errc::policy_violation;
  return error_code == invalid_schema ? errc::malformed : errc::invalid_request;
}

} // namespace

reply<std::string> write_source(const schema_source& source) {
  json body{{"schema", source.text}};
  if (source.type != schema::format::avro)
    body["schemaType"] = name(source.type);
  for (const auto& one : source.references)
    body["references"].push_back({{"name", one.name}, {"subject", one.subject}, {"version", one.version}});
  try {
    return body.dump();
  } catch (const json::exception&) {
    return fail(errc::malformed, "the schema or one of its references is not UTF-8 text");
  }
}

registry_error read_refusal(const std::string& server, const response& refusal) {
  auto [error_code, message] =
      read_document(refusal.body, "an error", [](const json& object) {
        return std::pair{to_int32(object.at("error_code")), security::text_field(object, "message")};
      }).value_or(std::pair<std::int32_t, std::string>{});
  registry_error failure{{code_of(refusal.status, error_code), excerpt(message, message_max_bytes)}, error_code};
  if (message.empty())
    failure.detail = "HTTP " + std::to_string(refusal.status);
  if (failure.code == errc::authentication_failed)
    failure.detail = server + " requires a valid login: " + failure.detail;
  else if (failure.code == errc::invalid_config)
    failure.detail = server + " does not respond like one, so check its URL: " + failure.detail
                     + (message.empty() ? " " + excerpt(refusal.body, quoted_max_bytes) : "");
  return failure;
}

reply<std::vector<std::string>> read_names(std::string_view body) {
  return read_document(body, "a list of names", [](const json& array) {
    return to_list(array, [](const json& name) { return name.get<std::string>(); });
  });
}

reply<std::vector<std::int32_t>> read_numbers(std::string_view body) {
  return read_document(body, "a list of numbers", [](const json& array) { return to_list(array, to_int32); });
}

reply<std::int32_t> read_number(std::string_view body) { return read_document(body, "a number", to_int32); }

reply<std::int32_t> read_id(std::string_view body) {
  return read_document(body, "a schema id", [](const json& object) { return to_int32(object.at("id")); });
}

reply<registered_schema> read_schema(std::string_view body) { return read_document(body, "a schema", to_schema); }

reply<std::vector<registered_schema>> read_schemas(std::string_view body) {
  return read_document(body, "a list of schemas", [](const json& array) { return to_list(array, to_schema); });
}

reply<std::vector<subject_version>> read_subject_versions(std::string_view body) {
  return read_document(body, "a list of versions", [](const json& array) {
    return to_list(array, [](const json& object) {
      return subject_version{object.at("subject").get<std::string>(), to_int32(object.at("version"))};
    });
  });
}

reply<compatibility_verdict> read_verdict(std::string_view body) {
  return read_document(body, "a compatibility verdict", [](const json& object) {
    compatibility_verdict verdict{object.at("is_compatible").get<bool>()};
    if (has(object, "messages"))
      verdict.messages = to_list(object["messages"], [](const json& message) {
        return excerpt(message.is_string() ? message.get<std::string>() : message.dump(), message_max_bytes);
      });
    return verdict;
  });
}

reply<std::optional<schema::compatibility>> read_level(std::string_view body) {
  return read_document(body, "a compatibility level", [](const json& object) {
    auto level = schema::parse_compatibility(security::text_field(object, "compatibilityLevel"));
    if (!object.is_object() || (!level && has(object, "compatibilityLevel")))
      throw wrong_shape{};
    return level;
  });
}

} // namespace troupe::schema_client
