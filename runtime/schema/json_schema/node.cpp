#include "runtime/schema/json_schema/node.hpp"

#include "runtime/schema/fault.hpp"

namespace troupe::schema::json_schema {

namespace {

constexpr std::pair<std::string_view, type_set> type_names[]{
    {"object", types::object},   {"array", types::array},     {"string", types::string}, {"number", types::number},
    {"integer", types::integer}, {"boolean", types::boolean}, {"null", types::null}};

} // namespace

type_set type_of(const json::value& instance) {
  switch (instance.type) {
  case json::kind::null:
    return types::null;
  case json::kind::boolean:
    return types::boolean;
  case json::kind::number:
    return json::number::of(instance).is_integer() ? types::integer : types::fraction;
  case json::kind::string:
    return types::string;
  case json::kind::array:
    return types::array;
  default:
    return types::object;
  }
}

type_set type_named(std::string_view name) {
  for (auto [known, set] : type_names)
    if (known == name)
      return set;
  return 0;
}

std::string describe_types(type_set set) {
  if (set & types::fraction)
    set |= types::integer;
  std::string text;
  for (auto [name, named] : type_names) {
    if ((set & named) == named) {
      text.append(text.empty() ? "" : " or ").append(name);
      set &= ~named;
    }
  }
  return text.empty() ? "no value" : text;
}

std::string bound::describe(bool is_upper) const {
  const auto* inclusive = is_upper ? "at most " : "at least ";
  const auto* exclusive = is_upper ? "less than " : "more than ";
  return (is_exclusive ? exclusive : inclusive) + excerpt(limit.to_text());
}

bool bound::covers(const bound& other, bool is_upper) const {
  if (limit == other.limit)
    return !is_exclusive || other.is_exclusive;
  return is_upper == (other.limit < limit);
}

std::vector<const node*> node::in_place() const {
  auto all = all_of;
  all.insert(all.end(), any_of.begin(), any_of.end());
  all.insert(all.end(), one_of.begin(), one_of.end());
  for (const auto* part : {negated, condition, then, otherwise})
    if (part)
      all.push_back(part);
  for (const auto& entry : dependent_schemas)
    all.push_back(entry.second);
  return all;
}

const node& anything() {
  static const struct self_meaning : node {
    self_meaning() { meaning = this; }
  } everything;
  return everything;
}

} // namespace troupe::schema::json_schema
