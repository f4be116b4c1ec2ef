#include "runtime/registry/schema_loader.hpp"

#include "runtime/schema/limits.hpp"

namespace troupe::registry {

fingerprints fingerprints_of(const schema::parsed_schema& parsed) {
  return {digest_of(parsed.identity()), digest_of(parsed.normalized())};
}

outcome<schema::schema_ptr> schema_loader::parse(const schema_content& content) {
  references_left_ = schema::limits::references;
  return parse(content, nullptr);
}

outcome<schema::schema_ptr> schema_loader::load(const stored_version& version) {
  references_left_ = schema::limits::references;
  return parse(*version.content, &version);
}

outcome<schema::schema_ptr> schema_loader::parse(const schema_content& content, const stored_version* stored) {
  auto invalid = [&](api_code code, const std::string& why) {
    return refuse(code,
                  "Invalid schema" + (stored ? " in " + label_of(stored->subject, stored->version) : "") + ": " + why);
  };
  auto type = schema::parse_format(content.type);
  if (!type)
    return invalid(api_code::invalid_schema,
                   "the schemaType " + cited(content.type) + " is not AVRO, PROTOBUF or JSON");
  schema::resolved_references references;
  for (const auto& [name, subject, version] : content.references) {
    const auto* target = state_.find(subject, version);
    if (!target)
      return invalid(api_code::invalid_schema, "it refers to " + label_of(subject, version) + ", which does not exist");
    auto resolved = resolve(*target);
    if (!resolved)
      return resolved;
    references.emplace(name, std::move(*resolved));
  }
  auto parsed = schema::parse(*type, content.text, references);
  if (!parsed)
    return invalid(parsed.error() == errc::too_large ? api_code::too_large : api_code::invalid_schema,
                   parsed.error().detail);
  return std::move(*parsed);
}

outcome<schema::schema_ptr> schema_loader::resolve(const stored_version& version) {
  auto [entry, is_new] = loaded_.try_emplace({version.subject, version.version}, nullptr);
  auto& parsed = entry->second;
  if (!is_new && parsed && !*parsed)
    return refuse(api_code::invalid_schema,
                  "Invalid schema: the references of " + label_of(version.subject, version.version) + " form a cycle");
  if (is_new && references_left_ == 0) {
    parsed =
        refuse(api_code::too_large, "Invalid schema: it refers to more than "
                                        + std::to_string(schema::limits::references) + " schemas, directly or not");
  } else if (is_new) {
    --references_left_;
    parsed = parse(*version.content, &version);
  }
  return parsed;
}

std::optional<fingerprints> schema_loader::fingerprints_of(const stored_version& version) {
  const auto& memo = version.content->memo;
  if (!memo.get())
    if (auto parsed = load(version))
      memo.set(registry::fingerprints_of(**parsed));
  return memo.get();
}

} // namespace troupe::registry
