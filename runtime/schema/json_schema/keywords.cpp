// The keywords of drafts 4 to 2020-12, and the member of a node that each one sets.
#include "runtime/schema/json_schema/node_reader.hpp"

#include <span>

namespace troupe::schema::json_schema {

namespace {

struct keyword_use {
  node_reader& reader;
  node& made;
  const json::value& given;

  bool expect(bool holds, std::string_view what, const json::value& found) const {
    return holds || reader.mistake(found, "expected " + std::string{what} + ", found " + json::describe(found));
  }

  bool expect(bool holds, std::string_view what) const { return expect(holds, what, given); }
  const json::value* sibling(std::string_view key) const { return made.source->find(key); }
};

template <auto Member>
bool read_subschema(const keyword_use& use) {
  return (use.made.*Member = use.reader.read(use.given, use.made)) != nullptr;
}

template <auto Member>
bool read_subschemas(const keyword_use& use) {
  auto may_be_empty = Member == &node::prefix_items;
  if (!use.expect(use.given.is(json::kind::array) && (may_be_empty || !use.given.items.empty()),
                  "one or more schemas in an array"))
    return false;
  return std::ranges::all_of(use.given.items, [&](const json::value& item) {
    return (use.made.*Member).emplace_back(use.reader.read(item, use.made)) != nullptr;
  });
}

template <class Read>
bool read_members(const keyword_use& use, Read read_member) {
  return use.expect(use.given.is(json::kind::object), "an object") && std::ranges::all_of(use.given.items, read_member);
}

bool read_definitions(const keyword_use& use) {
  for (const auto& member : use.given.items)
    if (member.is(json::kind::object) && !use.reader.read(member, use.made))
      return false;
  return true;
}

bool read_properties(const keyword_use& use) {
  return read_members(use, [&](const json::value& member) {
    return (use.made.properties[member.key] = use.reader.read(member, use.made)) != nullptr;
  });
}

bool read_pattern_properties(const keyword_use& use) {
  return read_members(use, [&](const json::value& member) {
    const auto* expression = use.reader.read_pattern(member.key, member);
    return expression && use.made.pattern_properties.emplace_back(expression, use.reader.read(member, use.made)).second;
  });
}

bool expect_names(const keyword_use& use, const json::value& list) {
  return use.expect(list.is(json::kind::array), "an array of property names", list)
         && std::ranges::all_of(list.items, [&](const json::value& item) {
              return use.expect(item.is(json::kind::string), "a property name", item);
            });
}

bool read_required(const keyword_use& use) {
  for (const auto& item : use.given.items)
    use.made.required.insert(item.text);
  return expect_names(use, use.given);
}

bool read_dependencies(const keyword_use& use) {
  return read_members(use, [&](const json::value& member) {
    if (use.given.key != "dependentRequired" && (use.given.key != "dependencies" || !member.is(json::kind::array)))
      return (use.made.dependent_schemas[member.key] = use.reader.read(member, use.made)) != nullptr;
    auto& needed = use.made.dependent_required[member.key];
    for (const auto& item : member.items)
      needed.insert(item.text);
    return expect_names(use, member);
  });
}

bool read_type(const keyword_use& use) {
  use.made.types = 0;
  for (const auto& name : use.given.is(json::kind::array) ? std::span{use.given.items} : std::span{&use.given, 1}) {
    auto named = name.is(json::kind::string) ? type_named(name.text) : 0;
    if (!use.expect(named != 0, "object, array, string, number, integer, boolean or null", name))
      return false;
    use.made.types |= named;
  }
  return true;
}

bool read_allowed(const keyword_use& use) {
  auto is_enum = use.given.key == "enum";
  std::map<std::string, const json::value*> allowed;
  for (const auto& item : is_enum ? std::span{use.given.items} : std::span{&use.given, 1}) {
    auto text = json::to_text(item, json::spelling::canonical);
    if (!use.reader.count_listed(text.size(), item))
      return false;
    if (!use.made.excludes(text))
      allowed.emplace(std::move(text), &item);
  }
  use.made.allowed = std::move(allowed);
  return use.expect(!is_enum || use.given.is(json::kind::array), "an array");
}

/// Draft 4 makes a bound exclusive with a boolean beside it. Later drafts give an exclusive bound of its own.
template <bool IsUpper>
bool read_bound(const keyword_use& use) {
  std::string_view exclusive_key = IsUpper ? "exclusiveMaximum" : "exclusiveMinimum";
  if (use.given.key == exclusive_key && use.given.is(json::kind::boolean))
    return true;
  if (!use.expect(use.given.is(json::kind::number), "a number"))
    return false;
  const auto* exclusive = use.sibling(exclusive_key);
  bound given{json::number::of(use.given), exclusive && (exclusive == &use.given || exclusive->is_true())};
  auto& kept = IsUpper ? use.made.maximum : use.made.minimum;
  if (!kept || kept->covers(given, IsUpper))
    kept = std::move(given);
  return true;
}

bool read_multiple_of(const keyword_use& use) {
  auto divisor = use.given.is(json::kind::number) ? json::number::of(use.given) : json::number{};
  use.made.multiple_of = divisor;
  return use.expect(divisor.is_positive() && divisor.digits.size() <= json::number::max_divisor_digits,
                    "a positive number of at most 36 significant digits");
}

template <auto Range, auto End>
bool read_count(const keyword_use& use) {
  auto count = use.given.is(json::kind::number) ? std::optional{json::number::of(use.given)} : std::nullopt;
  if (!use.expect(count && count->is_integer() && !count->is_negative, "an integer that is not negative"))
    return false;
  (use.made.*Range).*End = static_cast<std::size_t>(count->to_integer().value_or(-1));
  return true;
}

bool read_text_pattern(const keyword_use& use) {
  return use.expect(use.given.is(json::kind::string), "a regular expression")
         && (use.made.text_pattern = use.reader.read_pattern(use.given.text, use.given));
}

bool read_items(const keyword_use& use) {
  return use.given.is(json::kind::array) ? read_subschemas<&node::prefix_items>(use)
                                         : read_subschema<&node::items>(use);
}

bool read_additional_items(const keyword_use& use) {
  const auto* items = use.sibling("items");
  return items && items->is(json::kind::array) ? read_subschema<&node::items>(use)
                                               : use.reader.read(use.given, use.made) != nullptr;
}

bool read_unique_items(const keyword_use& use) {
  use.made.has_unique_items = use.given.is_true();
  return use.expect(use.given.is(json::kind::boolean), "true or false");
}

bool read_reference(const keyword_use& use) {
  use.reader.open_references.push_back({&use.made, &use.given});
  return use.expect(use.given.is(json::kind::string), "a URI");
}

bool read_default(const keyword_use& use) {
  use.made.default_value = &use.given;
  return true;
}

bool read_unchecked(const keyword_use& use) {
  use.made.unchecked_types |= types::string;
  return true;
}

enum class role : std::uint8_t {
  constraint,
  other,
  beside_reference, // the only keywords that count beside $ref up to draft 7
};

struct keyword_rule {
  bool (*read)(const keyword_use&);
  draft since = draft::v4;
  role effect = role::constraint;
};

using keyword_table = std::map<std::string_view, keyword_rule>;

keyword_table make_keyword_table() {
  constexpr auto least = &count_range::least;
  constexpr auto most = &count_range::most;
  return {
      {"$ref", {read_reference, draft::v4, role::beside_reference}},
      {"$recursiveRef", {read_reference, draft::v2019, role::other}},
      {"$dynamicRef", {read_reference, draft::v2020, role::other}},
      {"$defs", {read_definitions, draft::v4, role::beside_reference}},
      {"definitions", {read_definitions, draft::v4, role::beside_reference}},
      {"default", {read_default, draft::v4, role::beside_reference}},
      {"type", {read_type, draft::v4, role::other}},
      {"allOf", {read_subschemas<&node::all_of>, draft::v4, role::other}},
      {"anyOf", {read_subschemas<&node::any_of>, draft::v4, role::other}},
      {"oneOf", {read_subschemas<&node::one_of>, draft::v4, role::other}},
      {"not", {read_subschema<&node::negated>}},
      {"if", {read_subschema<&node::condition>, draft::v7}},
      {"then", {read_subschema<&node::then>, draft::v7}},
      {"else", {read_subschema<&node::otherwise>, draft::v7}},
      {"enum", {read_allowed}},
      {"const", {read_allowed, draft::v6}},
      {"minimum", {read_bound<false>}},
      {"exclusiveMinimum", {read_bound<false>}},
      {"maximum", {read_bound<true>}},
      {"exclusiveMaximum", {read_bound<true>}},
      {"multipleOf", {read_multiple_of}},
      {"minLength", {read_count<&node::length, least>}},
      {"maxLength", {read_count<&node::length, most>}},
      {"pattern", {read_text_pattern}},
      {"format", {read_unchecked, draft::v4, role::other}},
      {"contentEncoding", {read_unchecked, draft::v7, role::other}},
      {"contentMediaType", {read_unchecked, draft::v7, role::other}},
      {"prefixItems", {read_subschemas<&node::prefix_items>, draft::v2020}},
      {"items", {read_items}},
      {"additionalItems", {read_additional_items}},
      {"unevaluatedItems", {read_subschema<&node::unevaluated_items>, draft::v2019}},
      {"minItems", {read_count<&node::item_count, least>}},
      {"maxItems", {read_count<&node::item_count, most>}},
      {"uniqueItems", {read_unique_items}},
      {"contains", {read_subschema<&node::contains>, draft::v6}},
      {"minContains", {read_count<&node::contains_count, least>, draft::v2019}},
      {"maxContains", {read_count<&node::contains_count, most>, draft::v2019}},
      {"properties", {read_properties}},
      {"patternProperties", {read_pattern_properties}},
      {"additionalProperties", {read_subschema<&node::additional_properties>}},
      {"unevaluatedProperties", {read_subschema<&node::unevaluated_properties>, draft::v2019}},
      {"propertyNames", {read_subschema<&node::property_names>, draft::v6}},
      {"minProperties", {read_count<&node::property_count, least>}},
      {"maxProperties", {read_count<&node::property_count, most>}},
      {"required", {read_required}},
      {"dependencies", {read_dependencies}},
      {"dependentRequired", {read_dependencies, draft::v2019}},
      {"dependentSchemas", {read_dependencies, draft::v2019}},
  };
}

} // namespace

bool read_keywords(node_reader& reader, node& made) {
  static const auto table = make_keyword_table();
  auto is_only_reference = made.scope->version <= draft::v7 && made.source->find("$ref");
  for (const auto& member : made.source->items) {
    auto entry = table.find(member.key);
    if (entry == table.end())
      continue;
    const auto& rule = entry->second;
    if (made.scope->version < rule.since || (is_only_reference && rule.effect != role::beside_reference))
      continue;
    if (!rule.read({reader, made, member}))
      return false;
    made.has_constraints |= rule.effect == role::constraint;
  }
  return true;
}

} // namespace troupe::schema::json_schema
