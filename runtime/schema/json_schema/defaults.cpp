#include "runtime/schema/json_schema/defaults.hpp"

#include "runtime/schema/json_schema/validator.hpp"
#include "runtime/schema/limits.hpp"

namespace troupe::schema::json_schema {

namespace {

/// The only alternative for the instance's type, or else the first that accepts it as it is.
const node* alternative_for(const std::vector<const node*>& alternatives, const json::value& instance, budget& work) {
  std::vector<const node*> candidates;
  work.spend(alternatives.size() / 16);
  for (const auto* alternative : alternatives)
    if (alternative->possible_types & type_of(instance))
      candidates.push_back(alternative);
  for (const auto* candidate : candidates)
    if (candidates.size() == 1 || validator{work}.accepts(*candidate, instance))
      return candidate;
  return nullptr;
}

const node* child_schema(const node& schema, const json::value& parent, std::size_t index) {
  if (parent.is(json::kind::array))
    return index < schema.prefix_items.size() ? schema.prefix_items[index] : schema.items;
  if (auto declared = schema.properties.find(parent.items[index].key); declared != schema.properties.end())
    return declared->second;
  return schema.pattern_properties.empty() ? schema.additional_properties : nullptr;
}

void add_missing(const node& schema, json::value& object, budget& work) {
  std::vector<json::value> added;
  for (auto [name, property] : schema.properties) {
    const auto* fallback = work.spend() && !object.find(name) ? usable_default(*property, work) : nullptr;
    // A step for each byte keeps the result within the size that the budget stands for.
    if (fallback && work.spend(8 + name.size() + json::to_text(*fallback).size()))
      added.emplace_back(*fallback).key = name;
  }
  if (added.empty())
    return;
  std::ranges::move(added, std::back_inserter(object.items));
  work.spend(object.items.size());
  object.index_members();
}

void add_defaults_at(const node& given, json::value& instance, budget& work, std::size_t depth) {
  const auto& schema = *given.meaning;
  if ((!instance.is(json::kind::object) && !instance.is(json::kind::array)) || depth > 2 * limits::depth
      || !work.spend(1 + instance.items.size()))
    return;
  for (const auto* alternatives : {&schema.any_of, &schema.one_of})
    if (const auto* alternative = alternative_for(*alternatives, instance, work))
      add_defaults_at(*alternative, instance, work, depth + 1);
  for (const auto* part : schema.all_of)
    add_defaults_at(*part, instance, work, depth + 1);
  for (std::size_t i = 0; i < instance.items.size(); ++i)
    if (const auto* child = child_schema(schema, instance, i))
      add_defaults_at(*child, instance.items[i], work, depth + 1);
  if (instance.is(json::kind::object))
    add_missing(schema, instance, work);
}

} // namespace

const json::value* usable_default(const node& property, budget& work) {
  const auto* fallback = property.default_value ? property.default_value : property.meaning->default_value;
  return fallback && validator{work}.accepts(property, *fallback) ? fallback : nullptr;
}

void add_defaults(const node& schema, json::value& instance, budget& work) {
  add_defaults_at(schema, instance, work, 0);
}

} // namespace troupe::schema::json_schema
