#include "runtime/schema/json_schema/linker.hpp"

#include "runtime/schema/fault.hpp"
#include "runtime/schema/json_schema/node_reader.hpp"
#include "runtime/schema/json_schema/uri.hpp"
#include "runtime/schema/reachable.hpp"

#include <utility>

namespace troupe::schema::json_schema {

namespace {

void add_reference_names(document& parsed, const document& referring) {
  for (const auto& [name, target] : referring.references) {
    auto uri = without_fragment(name);
    parsed.resource_at.emplace(uri, &target->resources.front());
    parsed.resource_at.emplace(resolve_uri(referring.resources.front().uri, uri), &target->resources.front());
  }
}

void add_referenced(document& parsed, const std::vector<const document*>& referenced) {
  add_reference_names(parsed, parsed);
  for (const auto* other : referenced)
    for (const auto& scope : other->resources)
      if (!scope.uri.empty())
        parsed.resource_at.emplace(scope.uri, &scope);
  for (const auto* other : referenced)
    add_reference_names(parsed, *other);
}

const resource* find_resource(const resource& scope, std::string_view uri) {
  if (uri.empty() || uri.size() > max_uri_bytes)
    return uri.empty() ? &scope : nullptr;
  const auto& known = scope.owner->resource_at;
  auto found = known.find(resolve_uri(scope.uri, uri));
  if (found == known.end())
    found = known.find(uri);
  return found == known.end() ? nullptr : found->second;
}

bool is_meta_schema(std::string_view uri) {
  return uri.starts_with("http://json-schema.org/") || uri.starts_with("https://json-schema.org/");
}

bool resolve_reference(node_reader& reader, node& from, const json::value& keyword) {
  auto uri = without_fragment(keyword.text);
  auto fragment = fragment_of(keyword.text);
  const auto* scope = find_resource(*from.scope, uri);
  if (!scope && is_meta_schema(uri)) {
    from.unchecked_types = types::all;
    return true;
  }
  if (!scope)
    return reader.mistake(keyword, "no reference is named " + in_quotes(uri)
                                       + "; schemas are never fetched, so register it and add a reference");
  const node* target = nullptr;
  if (fragment.empty() || fragment.starts_with('/')) {
    const auto* source = follow_pointer(*scope->root, fragment);
    if (source && !(target = reader.read_target(*source, *scope)))
      return false;
  } else if (auto anchor = scope->anchors.find(fragment); anchor != scope->anchors.end()) {
    target = anchor->second;
  }
  if (!target)
    return reader.mistake(keyword, in_quotes(keyword.text) + " points to nothing");
  from.all_of.push_back(target);
  if (keyword.key != "$ref" && scope->dynamic_anchors.contains(fragment)) {
    from.dynamic_target = target;
    from.dynamic_anchor = fragment;
  }
  return true;
}

/// The subschemas that apply in place are finished.
void finish_node(node& made) {
  auto possible = made.types;
  if (made.allowed) {
    type_set listed = 0;
    for (const auto& entry : *made.allowed)
      listed |= type_of(*entry.second);
    possible &= listed;
  }
  for (const auto* part : made.all_of)
    possible &= part == made.dynamic_target ? types::all : part->possible_types;
  for (const auto* alternatives : {&made.any_of, &made.one_of}) {
    type_set offered = alternatives->empty() ? types::all : 0;
    for (const auto* part : *alternatives)
      offered |= part->possible_types;
    possible &= offered;
  }
  made.possible_types = possible;
  auto is_bare_reference = made.types == types::all && !made.has_constraints && made.all_of.size() == 1
                           && made.any_of.empty() && made.one_of.empty();
  made.meaning = is_bare_reference ? made.all_of[0]->meaning : &made;
  // With nothing else that evaluates, the unevaluated keywords mean the same as the simpler ones.
  if ((made.unevaluated_properties || made.unevaluated_items) && made.in_place().empty()) {
    if (const auto* rest = std::exchange(made.unevaluated_properties, nullptr); !made.additional_properties)
      made.additional_properties = rest;
    if (!made.contains && !made.items)
      made.items = std::exchange(made.unevaluated_items, nullptr);
  }
}

/// Depth first with a stack of its own, since a chain of references can be as long as the schema.
bool finish_nodes(node_reader& reader, document& parsed) {
  std::vector<std::pair<node*, std::vector<const node*>>> stack;
  std::set<const node*> entered;
  for (const auto& start : parsed.nodes) {
    if (!start->meaning)
      stack.emplace_back(start.get(), start->in_place());
    while (!stack.empty()) {
      auto& [current, parts] = stack.back();
      if (parts.empty()) {
        finish_node(*current);
        stack.pop_back();
        continue;
      }
      entered.insert(current);
      const auto* part = parts.back();
      parts.pop_back();
      if (part->meaning)
        continue;
      if (entered.contains(part))
        return reader.mistake(*current->source, "the references form a cycle that passes no property or item");
      stack.emplace_back(parsed.node_at.at(part->source), part->in_place());
    }
  }
  return true;
}

bool resolve_references(node_reader& reader) {
  // Reading a target can open more references.
  for (std::size_t i = 0; i < reader.open_references.size(); ++i)
    if (auto [from, keyword] = reader.open_references[i]; !resolve_reference(reader, *from, *keyword))
      return false;
  return true;
}

} // namespace

result<void> parse_document(std::string_view text, document& parsed) {
  auto source = json::parse(text, json::input::schema);
  if (!source)
    return fail(std::move(source));
  parsed.source = std::move(*source);
  auto referenced = reachable_from(parsed);
  if (!referenced)
    return fail(std::move(referenced));
  node_reader reader{parsed};
  if (!reader.read_root())
    return std::unexpected{reader.failure};
  add_referenced(parsed, *referenced);
  if (!resolve_references(reader) || !finish_nodes(reader, parsed))
    return std::unexpected{reader.failure};
  return {};
}

result<void> check_patterns(const document& parsed) {
  for (const auto& owner : parsed.nodes) {
    std::vector<const pattern*> used{owner->text_pattern};
    for (const auto& entry : owner->pattern_properties)
      used.push_back(entry.first);
    for (const auto* expression : used)
      if (auto problem = expression ? expression->syntax_error() : std::nullopt)
        return fail(errc::malformed, json::pointer_to(parsed.source, *owner->source).value_or("a referenced schema")
                                         + ": the pattern " + in_quotes(expression->source())
                                         + " is invalid: " + excerpt(*problem));
  }
  return {};
}

} // namespace troupe::schema::json_schema
