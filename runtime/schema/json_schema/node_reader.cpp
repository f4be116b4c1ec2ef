#include "runtime/schema/json_schema/node_reader.hpp"

#include "runtime/schema/fault.hpp"
#include "runtime/schema/json_schema/uri.hpp"
#include "runtime/schema/limits.hpp"

namespace troupe::schema::json_schema {

namespace {

draft draft_of(const json::value& source, draft inherited) {
  if (const auto* uri = source.find_string("$schema"))
    for (auto [part, version] : {std::pair{"/draft-04/", draft::v4},
                                 {"/draft-06/", draft::v6},
                                 {"/draft-07/", draft::v7},
                                 {"/2019-09/", draft::v2019},
                                 {"/2020-12/", draft::v2020}})
      if (uri->find(part) != std::string::npos)
        return version;
  return inherited;
}

} // namespace

bool node_reader::read_root() {
  auto& scope = parsed_.resources.emplace_back();
  scope.version = draft_of(parsed_.source, draft::v2020);
  scope.root = &parsed_.source;
  scope.owner = &parsed_;
  if (!read_node(parsed_.source, scope))
    return false;
  parsed_.resource_at.emplace(scope.uri, &scope);
  is_identifying_ = false;
  return true;
}

const node* node_reader::read_target(const json::value& source, const resource& scope) {
  auto known = scope.owner->node_at.find(&source);
  return known != scope.owner->node_at.end() ? known->second : read_node(source, scope);
}

const node* node_reader::read_node(const json::value& source, const resource& scope) {
  if (auto known = parsed_.node_at.find(&source); known != parsed_.node_at.end())
    return known->second;
  if (!source.is(json::kind::object) && !source.is(json::kind::boolean)) {
    mistake(source, "expected a schema, found " + json::describe(source));
    return nullptr;
  }
  if (parsed_.nodes.size() == limits::subschemas) {
    mistake(source, "the schema has more than " + std::to_string(limits::subschemas) + " subschemas", errc::too_large);
    return nullptr;
  }
  auto& made = *parsed_.nodes.emplace_back(std::make_unique<node>());
  parsed_.node_at.emplace(&source, &made);
  made.source = &source;
  made.scope = &scope;
  if (source.is(json::kind::boolean) && !source.is_true())
    made.types = 0;
  return (!is_identifying_ || identify(made)) && read_keywords(*this, made) ? &made : nullptr;
}

bool node_reader::identify(node& made) {
  const auto& source = *made.source;
  auto* scope = const_cast<resource*>(made.scope); // while identifying, every scope is one of this document's
  auto is_root = &source == &parsed_.source;
  const auto* id = source.find_string(scope->version == draft::v4 ? "id" : "$id");
  if (id && scope->version <= draft::v7 && source.find("$ref") && !is_root)
    id = nullptr;
  if (id && !without_fragment(*id).empty()) {
    auto uri = resolve_uri(scope->uri, without_fragment(*id).substr(0, max_uri_bytes + 1));
    if (uri.size() > max_uri_bytes)
      return mistake(source, "the id has more than " + std::to_string(max_uri_bytes) + " bytes", errc::too_large);
    if (!is_root)
      scope =
          &parsed_.resources.emplace_back(resource{{}, draft_of(source, scope->version), &source, &parsed_, {}, {}});
    scope->uri = std::move(uri);
    parsed_.resource_at.emplace(scope->uri, scope);
    made.scope = scope;
  }
  if (id && id->find('#') != std::string::npos)
    scope->anchors.emplace(std::string_view{*id}.substr(id->find('#') + 1), &made);
  if (const auto* anchor = source.find_string("$anchor"))
    scope->anchors.emplace(*anchor, &made);
  if (const auto* anchor = source.find_string("$dynamicAnchor")) {
    scope->anchors.emplace(*anchor, &made);
    scope->dynamic_anchors.emplace(*anchor, &made);
  }
  if (const auto* anchor = source.find("$recursiveAnchor"); anchor && anchor->is_true() && scope->root == &source)
    scope->dynamic_anchors.emplace("", &made);
  return true;
}

const pattern* node_reader::read_pattern(std::string_view source, const json::value& place) {
  auto [entry, is_new] = parsed_.patterns.try_emplace(source, source);
  pattern_bytes_ += is_new ? source.size() : 0;
  if (parsed_.patterns.size() <= limits::patterns && pattern_bytes_ <= limits::pattern_bytes)
    return &entry->second;
  mistake(place,
          "the schema has more than " + std::to_string(limits::patterns) + " patterns or "
              + std::to_string(limits::pattern_bytes) + " bytes of them",
          errc::too_large);
  return nullptr;
}

bool node_reader::count_listed(std::size_t size_bytes, const json::value& place) {
  listed_bytes_ += size_bytes;
  return listed_bytes_ <= limits::schema_bytes
         || mistake(place,
                    "the values of enum and const have more than " + std::to_string(limits::schema_bytes) + " bytes",
                    errc::too_large);
}

bool node_reader::mistake(const json::value& place, const std::string& message, errc code) {
  auto pointer = json::pointer_to(parsed_.source, place);
  failure = {code, pointer.value_or(in_quotes(place.key) + " in a referenced schema") + ": " + message};
  return false;
}

} // namespace troupe::schema::json_schema
