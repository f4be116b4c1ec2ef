#include "runtime/registry/submission.hpp"

#include "runtime/schema/limits.hpp"
#include "runtime/schema/protobuf/protobuf_schema.hpp"
#include "runtime/schema/protobuf/source.hpp"

#include <algorithm>
#include <ranges>

namespace troupe::registry {

namespace {

outcome<void> check_references(const route_call& call, std::vector<schema::reference>& references) {
  if (references.size() > schema::limits::references)
    return refuse(api_code::too_large,
                  "Invalid schema: it has more than " + std::to_string(schema::limits::references) + " references");
  std::map<std::string_view, const schema::reference*> by_name;
  for (auto& reference : references) {
    auto subject = unqualified(reference.subject);
    if (!subject)
      return refuse(std::move(subject));
    if (auto allowed = call.require(acl_operation::describe, *subject); !allowed)
      return allowed;
    const auto* target =
        reference.version == -1 ? call.state.latest(*subject) : call.state.find(*subject, reference.version);
    if (!target)
      return refuse(api_code::invalid_schema, "Invalid schema: it refers to " + label_of(*subject, reference.version)
                                                  + ", which does not exist; register that first");
    reference.subject = target->subject;
    reference.version = target->version;
    if (*by_name.emplace(reference.name, &reference).first->second != reference)
      return refuse(api_code::invalid_schema, "Invalid schema: two references have the name " + cited(reference.name));
  }
  return {};
}

/// Clients send 0 or -1 for "none".
outcome<std::optional<std::int32_t>> take_positive(json& body, const char* name) {
  auto number = take_integer(body, name);
  if (!number)
    return refuse(api_code::bad_request, "Invalid request body: " + number.error().detail);
  return number->value_or(0) > 0 ? *number : std::nullopt;
}

bool same_references(const std::vector<schema::reference>& a, const std::vector<schema::reference>& b) {
  return a == b || std::set(a.begin(), a.end()) == std::set(b.begin(), b.end());
}

/// Java's Avro serializer sends a schema with all its types inlined, however it was registered.
bool inlines(const submission& sent, const stored_version& stored, schema_loader& loader) {
  auto parsed = loader.load(stored);
  auto inlined = parsed ? schema::parse(schema::format::avro, (*parsed)->resolved()).value_or(nullptr) : nullptr;
  return inlined && digest_of(inlined->identity()) == sent.prints.identity;
}

/// Java's serializer, which sends text, counts no map entries if it asks for normalization. Other clients count as in
/// what they send.
std::vector<int> positions_for_client(const route_call& call, schema_content content, const schema::schema_ptr& parsed,
                                      schema_loader& loader) {
  auto positions = schema::protobuf::nested_positions(*parsed);
  if (positions.empty() || !call.flag("normalize") || schema::protobuf::is_serialized(content.text))
    return positions;
  content.text = parsed->normalized();
  return schema::protobuf::nested_positions(*loader.parse(content).value_or(parsed));
}

} // namespace

outcome<submission> read_submission(const route_call& call, schema_loader& loader) {
  auto body = call.body();
  if (!body)
    return refuse(std::move(body));
  auto has_metadata = body->contains("metadata") && body->at("metadata").is_object();
  auto content = take_content(*body);
  if (!content)
    return refuse(api_code::invalid_schema, "Invalid schema: " + content.error().detail);
  if (auto type = schema::parse_format(content->type))
    content->type = schema::name(*type);
  if (auto valid = check_references(call, content->references); !valid)
    return refuse(std::move(valid));
  auto id = take_positive(*body, "id");
  if (!id)
    return refuse(std::move(id));
  auto version = take_positive(*body, "version");
  if (!version)
    return refuse(std::move(version));
  auto guid_text = take_string(*body, "guid").value_or("not a string").value_or("");
  auto guid = parse_digest(guid_text);
  if (!guid && !guid_text.empty())
    return refuse(api_code::bad_request, R"(Invalid request body: "guid" must be a UUID)");
  for (const auto* name : {"schemaTagsToAdd", "schemaTagsToRemove"})
    if (!take_text(*body, name).empty())
      return refuse(api_code::not_permitted, "The setting " + std::string{name} + " is not supported");
  auto normalize = call.flag("normalize") || call.state.effective_config(call.subject).normalize.value_or(false);
  auto parsed = loader.parse(*content);
  auto prints = parsed ? fingerprints_of(**parsed) : fingerprints{};
  if (!parsed && !call.may_see_references(*content))
    parsed.error().message = "Invalid schema: " + std::string{hidden_reason};
  auto positions = parsed ? positions_for_client(call, *content, *parsed, loader) : std::vector<int>{};
  return submission{std::move(*content), *id, *version, guid, normalize, std::move(parsed), prints, has_metadata,
                    std::move(positions)};
}

bool matches(const submission& sent, const stored_version& stored, schema_loader& loader) {
  const auto& mine = sent.content;
  const auto& other = *stored.content;
  if (mine.type != other.type || (!mine.metadata.empty() && mine.metadata != other.metadata)
      || (!mine.rule_set.empty() && mine.rule_set != other.rule_set))
    return false;
  if (!same_references(mine.references, other.references))
    return mine.type == "AVRO" && mine.references.empty() && sent.parsed && inlines(sent, stored, loader);
  if (mine.text == other.text)
    return true;
  auto prints = sent.parsed ? loader.fingerprints_of(stored) : std::nullopt;
  return prints
         && (prints->identity == sent.prints.identity
             || (sent.normalize && prints->normalized == sent.prints.normalized));
}

bool numbers_alike(const submission& sent, const stored_version& stored, schema_loader& loader) {
  auto parsed = sent.positions.empty() ? nullptr : loader.load(stored).value_or(nullptr);
  return !parsed || schema::protobuf::nested_positions(*parsed) == sent.positions;
}

const stored_version* find_in_subject(const route_call& call, const submission& sent, schema_loader& loader,
                                      bool with_deleted) {
  const stored_version* deleted = nullptr;
  const stored_version* renumbered = nullptr;
  auto versions = call.state.versions_of(call.subject);
  for (const auto* version : versions | std::views::reverse) {
    if ((version->is_deleted && (!with_deleted || deleted)) || !matches(sent, *version, loader))
      continue;
    if (version->is_deleted)
      deleted = version;
    else if (numbers_alike(sent, *version, loader))
      return version;
    else if (!renumbered)
      renumbered = version;
  }
  return renumbered ? renumbered : deleted;
}

const stored_version* find_anywhere(const registry_state& state, const submission& sent, schema_loader& loader) {
  const stored_version* found = nullptr;
  auto visit = [&](const stored_version& candidate) {
    const auto* owner = state.find_id(candidate.id);
    if (owner->content->metadata == sent.content.metadata && owner->content->rule_set == sent.content.rule_set
        && matches(sent, *owner, loader) && numbers_alike(sent, *owner, loader))
      found = owner;
    return !found;
  };
  for (const auto& key : {sent.prints.identity, digest_of((*sent.parsed)->text()), digest_of(sent.content.text)})
    if (!found)
      state.for_each_with_search_key(key, visit);
  return found;
}

} // namespace troupe::registry
