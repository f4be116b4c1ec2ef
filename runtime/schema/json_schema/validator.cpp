#include "runtime/schema/json_schema/validator.hpp"

#include "runtime/base/text.hpp"
#include "runtime/schema/limits.hpp"

#include <utility>

namespace troupe::schema::json_schema {

namespace {

/// Each level of a document can pass through a few references and combinators.
constexpr std::size_t max_nested_subschemas = 5 * limits::depth;

} // namespace

bool validator::invalid(std::string message) {
  work_.spend(4);
  return failure.set(errc::invalid_record, std::move(message));
}

bool validator::exhausted() {
  return failure.set(errc::too_large, "the record takes too many steps to check against the schema");
}

validator::outcome validator::weigh(const node& schema, const json::value& instance, marks evaluated) {
  const auto was_unknown = std::exchange(is_unknown_, false);
  const auto is_accepted = check_apart(schema, instance, evaluated);
  const auto is_unknown = std::exchange(is_unknown_, was_unknown);
  if (!is_accepted)
    return outcome::invalid;
  return is_unknown ? outcome::unknown : outcome::valid;
}

bool validator::check(const node& schema, const json::value& instance, marks evaluated) {
  if (scopes_.size() == max_nested_subschemas)
    return failure.set(errc::too_large, "the check passes through more than " + std::to_string(max_nested_subschemas)
                                            + " nested subschemas");
  if (!work_.spend_on_bytes(instance.text.size()))
    return exhausted();
  const auto* for_the_rest = instance.is(json::kind::array) ? schema.unevaluated_items : schema.unevaluated_properties;
  scopes_.push_back(schema.scope);
  auto is_accepted = for_the_rest ? check_apart(schema, instance, evaluated, for_the_rest)
                                  : check_keywords(schema, instance, evaluated);
  scopes_.pop_back();
  accepted_ += is_accepted;
  return is_accepted;
}

/// With marks of its own, which count only if the instance is accepted.
bool validator::check_apart(const node& schema, const json::value& instance, marks evaluated,
                            const node* for_the_rest) {
  if (!evaluated && !for_the_rest)
    return check(schema, instance, nullptr);
  std::vector<bool> own(instance.items.size());
  work_.spend(own.size() / 8);
  if (for_the_rest ? !check_keywords(schema, instance, &own) : !check(schema, instance, &own))
    return false;
  for (std::size_t i = 0; for_the_rest && i < own.size(); ++i)
    if (!own[i] && !check_child(*for_the_rest, instance, i, &own))
      return false;
  for (std::size_t i = 0; evaluated && i < own.size(); ++i)
    if (own[i])
      (*evaluated)[i] = true;
  return true;
}

bool validator::check_child(const node& schema, const json::value& parent, std::size_t index, marks evaluated) {
  auto is_member = parent.is(json::kind::object);
  if (schema.types == 0)
    invalid(is_member ? "the schema does not allow this property" : "the schema does not allow this item");
  if (schema.types == 0 || !check(schema, parent.items[index], nullptr))
    return is_member ? failure.in_field(parent.items[index].key) : failure.in_item(index);
  if (evaluated)
    (*evaluated)[index] = true;
  return true;
}

bool validator::check_keywords(const node& schema, const json::value& instance, marks evaluated) {
  if (schema.types != types::all && !(schema.types & type_of(instance)))
    return invalid("expected " + describe_types(schema.types) + ", found " + json::describe(instance));
  if ((schema.allowed && !check_allowed(schema, instance))
      || (instance.is(json::kind::number) && !check_number(schema, instance))
      || (instance.is(json::kind::string) && !check_string(schema, instance))
      || (instance.is(json::kind::array) && !check_array(schema, instance, evaluated))
      || (instance.is(json::kind::object) && !check_object(schema, instance, evaluated)))
    return false;
  if (schema.unchecked_types != 0 && (schema.unchecked_types & type_of(instance)))
    is_unknown_ = true;
  for (const auto* part : schema.all_of)
    if (!check(part == schema.dynamic_target ? dynamic_target_of(schema) : *part, instance, evaluated))
      return false;
  return (schema.any_of.empty() || check_alternatives(schema.any_of, false, instance, evaluated))
         && (schema.one_of.empty() || check_alternatives(schema.one_of, true, instance, evaluated))
         && check_conditions(schema, instance, evaluated);
}

const node& validator::dynamic_target_of(const node& schema) {
  work_.spend(scopes_.size() / 8);
  for (const auto* scope : scopes_)
    if (auto anchor = scope->dynamic_anchors.find(schema.dynamic_anchor); anchor != scope->dynamic_anchors.end())
      return *anchor->second;
  return *schema.dynamic_target;
}

std::string validator::canonical_text(const json::value& instance) {
  auto text = json::to_text(instance, json::spelling::canonical);
  work_.spend(1 + text.size() / 8);
  return text;
}

bool validator::check_allowed(const node& schema, const json::value& instance) {
  if (!schema.excludes(canonical_text(instance)))
    return true;
  std::string list;
  for (auto entry = schema.allowed->begin(); entry != schema.allowed->end() && list.size() < 200; ++entry)
    list.append(list.empty() ? "" : ", ").append(entry->first, 0, 200);
  return invalid((schema.allowed->size() == 1 ? "expected " : "expected one of ") + excerpt(list) + ", found "
                 + json::describe(instance));
}

bool validator::check_number(const node& schema, const json::value& instance) {
  if (!schema.has_constraints)
    return true;
  bound exactly{json::number::of(instance), false};
  for (auto is_upper : {false, true})
    if (const auto& end = is_upper ? schema.maximum : schema.minimum; end && !end->covers(exactly, is_upper))
      return work_.spend_on_bytes(end->limit.digits.size())
                 ? invalid("expected " + end->describe(is_upper) + ", found " + json::describe(instance))
                 : exhausted();
  if (schema.multiple_of && !exactly.limit.is_multiple_of(*schema.multiple_of))
    return invalid("expected a multiple of " + schema.multiple_of->to_text() + ", found " + json::describe(instance));
  return true;
}

bool validator::check_count(const count_range& range, std::size_t count, std::string_view unit) {
  if (count >= range.least && count <= range.most)
    return true;
  auto limit =
      count < range.least ? "at least " + std::to_string(range.least) : "at most " + std::to_string(range.most);
  return invalid("expected " + limit + ' ' + std::string{unit} + ", found " + std::to_string(count));
}

bool validator::check_string(const node& schema, const json::value& instance) {
  if (schema.has_constraints && !check_count(schema.length, character_count(instance.text), "characters"))
    return false;
  if (!schema.text_pattern)
    return true;
  if (!work_.spend(schema.text_pattern->cost(instance.text)))
    return exhausted();
  const auto matches = schema.text_pattern->matches(instance.text);
  is_unknown_ |= !matches.has_value();
  return matches.value_or(true)
         || invalid("expected a match of " + in_quotes(schema.text_pattern->source()) + ", found "
                    + json::describe(instance));
}

bool validator::check_array(const node& schema, const json::value& instance, marks evaluated) {
  if (!check_count(schema.item_count, instance.items.size(), "items"))
    return false;
  for (std::size_t i = 0; i < instance.items.size(); ++i) {
    const auto* item = i < schema.prefix_items.size() ? schema.prefix_items[i] : schema.items;
    if (!item)
      break;
    if (!check_child(*item, instance, i, evaluated))
      return false;
  }
  return (!schema.contains || check_contains(schema, instance, evaluated))
         && (!schema.has_unique_items || check_unique(instance));
}

bool validator::check_contains(const node& schema, const json::value& instance, marks evaluated) {
  std::size_t certain = 0;
  std::size_t possible = 0;
  for (std::size_t i = 0; i < instance.items.size(); ++i) {
    const auto found = weigh(*schema.contains, instance.items[i], nullptr);
    if (found == outcome::invalid) {
      if (failure.is_limit())
        return false;
      continue;
    }
    ++possible;
    certain += found == outcome::valid ? 1 : 0;
    if (evaluated && schema.scope->version >= draft::v2020)
      (*evaluated)[i] = true;
  }
  const auto& range = schema.contains_count;
  is_unknown_ |= certain < range.least || possible > range.most || (evaluated && certain < possible);
  return check_count(range, std::clamp(range.least, certain, possible), "items that match \"contains\"");
}

bool validator::check_unique(const json::value& instance) {
  std::set<std::string> seen;
  for (std::size_t i = 0; i < instance.items.size(); ++i)
    if (!seen.insert(canonical_text(instance.items[i])).second)
      return invalid("the item is not unique") || failure.in_item(i);
  return true;
}

bool validator::check_object(const node& schema, const json::value& instance, marks evaluated) {
  if (!schema.has_constraints)
    return true;
  if (!check_count(schema.property_count, instance.items.size(), "properties"))
    return false;
  for (std::size_t i = 0; i < instance.items.size(); ++i)
    if (!check_member(schema, instance, i, evaluated))
      return false;
  work_.spend(schema.required.size() + schema.dependent_required.size() + schema.dependent_schemas.size());
  for (auto name : schema.required)
    if (!instance.find(name))
      return invalid("the required property is missing") || failure.in_field(name);
  for (const auto& [present, names] : schema.dependent_required) {
    if (!instance.find(present))
      continue;
    work_.spend(names.size());
    for (auto needed : names)
      if (!instance.find(needed))
        return invalid("the property is missing, and " + in_quotes(present) + " requires it")
               || failure.in_field(needed);
  }
  for (auto [present, dependent] : schema.dependent_schemas)
    if (instance.find(present) && !check(*dependent, instance, evaluated))
      return false;
  return true;
}

bool validator::check_member(const node& schema, const json::value& instance, std::size_t index, marks evaluated) {
  const auto& key = instance.items[index].key;
  work_.spend_on_bytes(key.size());
  if (schema.property_names && !check(*schema.property_names, {json::kind::string, {}, key, {}, {}}, nullptr))
    return failure.in_field(key);
  auto declared = schema.properties.find(key);
  auto is_covered = declared != schema.properties.end();
  if (is_covered && !check_child(*declared->second, instance, index, evaluated))
    return false;
  for (auto [expression, subschema] : schema.pattern_properties) {
    if (!work_.spend(expression->cost(key)))
      return exhausted();
    auto match = expression->matches(key);
    is_covered |= match.value_or(true);
    is_unknown_ |= !match.has_value();
    if (match != false && !check_child(match ? *subschema : anything(), instance, index, evaluated))
      return false;
  }
  return is_covered || !schema.additional_properties
         || check_child(*schema.additional_properties, instance, index, evaluated);
}

bool validator::check_conditions(const node& schema, const json::value& instance, marks evaluated) {
  if (schema.negated) {
    const auto negated = weigh(*schema.negated, instance, nullptr);
    if (negated == outcome::valid)
      return invalid("the value matches the schema under \"not\"");
    if (failure.is_limit())
      return false;
    is_unknown_ |= negated == outcome::unknown;
  }
  if (!schema.condition)
    return true;
  const auto condition = weigh(*schema.condition, instance, evaluated);
  if (condition == outcome::invalid && failure.is_limit())
    return false;
  if (condition == outcome::unknown)
    return check_either_branch(schema, instance, evaluated);
  const auto* consequence = condition == outcome::valid ? schema.then : schema.otherwise;
  return !consequence || check(*consequence, instance, evaluated);
}

/// For an `if` whose outcome is unknown.
bool validator::check_either_branch(const node& schema, const json::value& instance, marks evaluated) {
  const auto otherwise = weigh(schema.otherwise ? *schema.otherwise : anything(), instance, evaluated);
  if (failure.is_limit())
    return false;
  const auto then = weigh(schema.then ? *schema.then : anything(), instance, evaluated);
  is_unknown_ |= then != outcome::valid || otherwise != outcome::valid || evaluated != nullptr;
  return !failure.is_limit() && (then != outcome::invalid || otherwise != outcome::invalid);
}

bool validator::check_alternatives(const std::vector<const node*>& alternatives, bool only_one,
                                   const json::value& instance, marks evaluated) {
  auto type = type_of(instance);
  type_set offered = 0;
  std::size_t tried = 0;
  std::size_t matched = 0;
  std::size_t unknown = 0;
  std::size_t best_progress = 0;
  fault closest;
  // A list of documented values is often written as one alternative for each.
  auto text = instance.items.empty() ? std::optional{canonical_text(instance)} : std::nullopt;
  work_.spend(alternatives.size() / 16);
  for (const auto* alternative : alternatives) {
    offered |= alternative->possible_types;
    if (!(alternative->possible_types & type) || (text && alternative->excludes(*text)))
      continue;
    auto before = accepted_;
    const auto found = weigh(*alternative, instance, evaluated);
    if (found == outcome::unknown) {
      ++unknown;
    } else if (found == outcome::valid) {
      if (++matched > 1 && only_one)
        return invalid("the value matches more than one alternative of \"oneOf\"");
      if (!only_one && !evaluated)
        return true;
    } else if (failure.is_limit()) {
      return false;
    } else if (++tried == 1 || accepted_ - before > best_progress) {
      best_progress = accepted_ - before;
      std::swap(closest, failure);
    }
  }
  is_unknown_ |= unknown > 0 && (only_one || matched == 0 || evaluated != nullptr);
  if (matched + unknown > 0)
    return true;
  if (tried == 0 && (offered & type))
    return invalid(json::describe(instance) + " matches no alternative");
  if (tried == 0)
    return invalid("expected " + describe_types(offered) + ", found " + json::describe(instance));
  if (tried > 1)
    return invalid("the value matches no alternative; the closest fails at " + excerpt(closest.describe("@")));
  failure = std::move(closest);
  return false;
}

} // namespace troupe::schema::json_schema
