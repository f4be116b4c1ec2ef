// A JSON Schema as a graph of subschemas. Its strings and values point into the document's JSON tree.
#pragma once

#include "runtime/schema/json/number.hpp"
#include "runtime/schema/json_schema/pattern.hpp"

#include <deque>
#include <limits>
#include <map>
#include <set>

namespace troupe::schema::json_schema {

/// A schema without a known `$schema` is read as the latest draft.
enum class draft : std::uint8_t { v4, v6, v7, v2019, v2020 };

using type_set = unsigned;

namespace types {
inline constexpr type_set null = 1, boolean = 2, integer = 4, fraction = 8, string = 16, array = 32, object = 64;
inline constexpr type_set number = integer | fraction, all = 127;
} // namespace types

type_set type_of(const json::value& instance);

/// 0 for an unknown name.
type_set type_named(std::string_view name);

/// "string or null".
std::string describe_types(type_set set);

struct bound {
  json::number limit;
  bool is_exclusive = false;

  /// "at least 5" or "less than 5".
  std::string describe(bool is_upper) const;
  /// Whether this lower or upper bound admits everything that `other` does.
  bool covers(const bound& other, bool is_upper) const;
};

struct count_range {
  std::size_t least = 0;
  std::size_t most = std::numeric_limits<std::size_t>::max();
};

struct document;
struct resource;

struct node {
  const json::value* source = nullptr;
  const resource* scope = nullptr;
  const json::value* default_value = nullptr;

  type_set types = types::all;                                      // none for the schema `false`
  bool has_constraints = false;                                     // any of the members from here to `otherwise`
  std::optional<std::map<std::string, const json::value*>> allowed; // enum and const, by canonical text

  type_set unchecked_types = 0; // of the instances that may fail a keyword which is not checked, such as `format`

  std::optional<bound> minimum, maximum;
  std::optional<json::number> multiple_of;

  count_range length;
  const pattern* text_pattern = nullptr;

  std::vector<const node*> prefix_items;
  const node *items = nullptr, *contains = nullptr, *unevaluated_items = nullptr;
  count_range item_count, contains_count{1};
  bool has_unique_items = false;

  std::map<std::string_view, const node*> properties;
  std::vector<std::pair<const pattern*, const node*>> pattern_properties;
  const node *additional_properties = nullptr, *unevaluated_properties = nullptr, *property_names = nullptr;
  count_range property_count;
  std::set<std::string_view> required;
  std::map<std::string_view, std::set<std::string_view>> dependent_required;
  std::map<std::string_view, const node*> dependent_schemas;

  const node *negated = nullptr, *condition = nullptr, *then = nullptr, *otherwise = nullptr;

  std::vector<const node*> all_of, any_of, one_of; // the target of $ref is in all_of
  const node* dynamic_target = nullptr;            // the one in all_of that the dynamic scope may replace
  std::string dynamic_anchor;

  // Set by linking.
  type_set possible_types = types::all; // also narrowed by `allowed` and by the combinators
  const node* meaning = nullptr;        // the end of a chain of bare references; otherwise this node

  bool has_combinators() const noexcept { return !all_of.empty() || !any_of.empty() || !one_of.empty(); }
  bool accepts_all() const noexcept { return types == types::all && !has_constraints && !has_combinators(); }

  /// Whether `enum` or `const` rules out the value with this canonical text.
  bool excludes(const std::string& text) const { return allowed && !allowed->contains(text); }

  /// The subschemas that apply to the same instance as this one.
  std::vector<const node*> in_place() const;
};

/// The schema `true`.
const node& anything();

/// A document's root, or a subschema with an `$id`.
struct resource {
  std::string uri;
  draft version = draft::v2020;
  const json::value* root = nullptr;
  const document* owner = nullptr;
  std::map<std::string_view, const node*> anchors;
  std::map<std::string_view, const node*> dynamic_anchors; // $recursiveAnchor has the empty name
};

/// One schema text. Its parts point at each other, so it cannot move.
struct document {
  json::value source;
  std::vector<std::pair<std::string, std::shared_ptr<const document>>> references;
  std::vector<std::unique_ptr<node>> nodes; // the root first
  std::map<const json::value*, node*> node_at;
  std::deque<resource> resources;                                  // the root's first
  std::map<std::string, const resource*, std::less<>> resource_at; // by URI or name, with those of references
  std::map<std::string_view, pattern> patterns;

  const node& root() const { return *nodes.front(); }
};

} // namespace troupe::schema::json_schema
