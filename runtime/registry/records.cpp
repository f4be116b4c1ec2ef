#include "runtime/registry/records.hpp"

#include "runtime/registry/json.hpp"

#include <algorithm>

namespace troupe::registry {

namespace {

constexpr std::array<std::string_view, 6> record_type_names{"SCHEMA",         "CONFIG",        "MODE",
                                                            "DELETE_SUBJECT", "CLEAR_SUBJECT", "NOOP"};
constexpr auto search_key_field = "troupeSearchKey";

json subject_json(const std::string& subject) { return subject.empty() ? json() : json(subject); }

json object_of(const std::string& text) { return text.empty() ? json::object() : json::parse(text); }

template <class T>
result<T> required(result<std::optional<T>> member, const char* name) {
  if (!member)
    return fail(std::move(member));
  if (!*member)
    return fail(errc::malformed, '"' + std::string{name} + "\" is missing");
  return std::move(**member);
}

result<std::int32_t> take_count(json& object, const char* name) {
  auto number = required(take_integer(object, name), name);
  if (number && *number < 0)
    return fail(errc::malformed, '"' + std::string{name} + "\" is negative");
  return number;
}

std::optional<digest> take_digest(json& object, const char* name) {
  return parse_digest(take_string(object, name).value_or(std::nullopt).value_or(""));
}

} // namespace

json content_json(const schema_content& content) {
  json object{{"guid", digest_text(content.guid)}, {"schemaType", content.type}, {"schema", content.text}};
  for (const auto& one : content.references)
    object["references"].push_back({{"name", one.name}, {"subject", one.subject}, {"version", one.version}});
  if (!content.metadata.empty())
    object["metadata"] = object_of(content.metadata);
  if (!content.rule_set.empty())
    object["ruleSet"] = object_of(content.rule_set);
  return object;
}

json version_json(const stored_version& version) {
  auto object = content_json(*version.content);
  object["subject"] = version.subject;
  object["version"] = version.version;
  object["id"] = version.id;
  object["deleted"] = version.is_deleted;
  return object;
}

json config_json(const stored_config& config) {
  auto object = object_of(config.unknown_fields);
  if (config.level)
    object["compatibilityLevel"] = schema::name(*config.level);
  if (config.normalize)
    object["normalize"] = *config.normalize;
  return object;
}

std::string encode_key(const record_key& key) {
  auto text = R"({"keytype":")" + std::string{record_type_names.at(static_cast<std::size_t>(key.type))}
              + R"(","subject":)" + to_text(subject_json(key.subject));
  if (key.type == record_type::schema)
    return text + R"(,"version":)" + std::to_string(key.version) + R"(,"magic":1})";
  return text + R"(,"magic":0})";
}

std::string encode_version(const stored_version& version) {
  const auto& content = *version.content;
  auto object = object_of(content.unknown_fields);
  object.update(version_json(version));
  if (content.search_key != digest_of(content.text))
    object[search_key_field] = digest_text(content.search_key);
  return to_text(object);
}

std::string encode_config(const std::string& subject, const stored_config& config) {
  auto object = config_json(config);
  if (!subject.empty())
    object["subject"] = subject;
  return to_text(object);
}

std::string encode_mode(const std::string& subject, std::string_view mode) {
  json object{{"mode", mode}};
  if (!subject.empty())
    object["subject"] = subject;
  return to_text(object);
}

std::string encode_subject_deletion(const std::string& subject, std::int32_t last_version) {
  return to_text({{"subject", subject}, {"version", last_version}});
}

std::string encode_highest_id(std::int32_t id) { return to_text({{"id", id}}); }

result<record_key> decode_key(std::string_view text) {
  auto object = parse_object(text);
  if (!object)
    return fail(std::move(object));
  auto type_name = required(take_string(*object, "keytype"), "keytype");
  if (!type_name)
    return fail(std::move(type_name));
  const auto* type = std::ranges::find(record_type_names, *type_name);
  if (type == record_type_names.end())
    return fail(errc::unsupported_version, "records of this type are skipped");
  auto subject = take_string(*object, "subject");
  if (!subject)
    return fail(std::move(subject));
  record_key key{static_cast<record_type>(type - record_type_names.begin()), std::move(*subject).value_or("")};
  if (is_in_context(key.subject))
    return fail(errc::unsupported_version, "subjects in contexts are skipped");
  if (key.type != record_type::schema)
    return key;
  if (key.subject.empty())
    return fail(errc::malformed, "\"subject\" is missing");
  return take_count(*object, "version").transform([&](std::int32_t version) {
    key.version = version;
    return key;
  });
}

result<schema_content> take_content(json& object) {
  auto text = required(take_string(object, "schema"), "schema");
  if (!text)
    return fail(std::move(text));
  auto type = take_string(object, "schemaType");
  if (!type)
    return fail(std::move(type));
  auto references = take_references(object);
  if (!references)
    return fail(std::move(references));
  if (auto metadata = object.find("metadata"); metadata != object.end() && metadata->is_object())
    std::erase_if(metadata->get_ref<json::object_t&>(), [](const auto& part) { return is_blank(part.second); });
  return schema_content{type->value_or("").empty() ? "AVRO" : **type, std::move(*text), std::move(*references),
                        take_text(object, "metadata"), take_text(object, "ruleSet")};
}

result<stored_version> decode_version(const record_key& key, std::string_view value) {
  auto object = parse_object(value);
  if (!object)
    return fail(std::move(object));
  auto id = take_count(*object, "id");
  if (!id)
    return fail(std::move(id));
  auto is_deleted = take_flag(*object, "deleted");
  if (!is_deleted)
    return fail(std::move(is_deleted));
  auto content = take_content(*object);
  if (!content)
    return fail(std::move(content));
  auto guid = take_digest(*object, "guid");
  content->guid = guid ? *guid : default_guid(*content);
  auto search_key = take_digest(*object, search_key_field);
  content->search_key = search_key ? *search_key : digest_of(content->text);
  object->erase("subject");
  object->erase("version");
  if (!object->empty())
    content->unknown_fields = to_text(*object);
  return stored_version{key.subject, key.version, *id, is_deleted->value_or(false),
                        std::make_shared<const schema_content>(std::move(*content))};
}

result<stored_config> decode_config(std::string_view value) {
  auto object = parse_object(value);
  if (!object)
    return fail(std::move(object));
  stored_config config;
  config.level = schema::parse_compatibility(take_string(*object, "compatibilityLevel").value_or("").value_or(""));
  config.normalize = take_flag(*object, "normalize").value_or(std::nullopt);
  for (const auto* name : {"defaultRuleSet", "overrideRuleSet"})
    config.has_rules = config.has_rules || !is_blank(object->value(name, json()));
  object->erase("subject");
  if (!object->empty())
    config.unknown_fields = to_text(*object);
  return config;
}

result<std::string> decode_mode(std::string_view value) {
  return parse_object(value).and_then([](json object) { return required(take_string(object, "mode"), "mode"); });
}

result<std::int32_t> decode_subject_deletion(std::string_view value) {
  return parse_object(value).and_then([](json object) { return take_count(object, "version"); });
}

result<std::int32_t> decode_highest_id(std::string_view value) {
  return parse_object(value).and_then([](json object) { return take_count(object, "id"); });
}

} // namespace troupe::registry
