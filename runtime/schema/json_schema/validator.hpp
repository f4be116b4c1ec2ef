// Checks a JSON document against a schema.
//
// A keyword that is not checked, such as `format`, is neither true nor false, but unknown. A document is refused only
// if it is invalid whichever way such keywords turn out.
#pragma once

#include "runtime/schema/fault.hpp"
#include "runtime/schema/json_schema/node.hpp"

namespace troupe::schema::json_schema {

class validator {
public:
  explicit validator(budget& work) : work_(work) {}

  /// After false, `failure` holds the first mismatch.
  bool accepts(const node& schema, const json::value& instance) { return check(schema, instance, nullptr); }

  fault failure;

private:
  /// Which items or members a subschema has evaluated. Null if no unevaluated keyword wants to know.
  using marks = std::vector<bool>*;

  enum class outcome : std::uint8_t { invalid, unknown, valid };

  /// check_apart(), for a caller that decides itself what an unknown outcome means.
  outcome weigh(const node& schema, const json::value& instance, marks evaluated);
  bool check(const node& schema, const json::value& instance, marks evaluated);
  bool check_keywords(const node& schema, const json::value& instance, marks evaluated);
  bool check_child(const node& schema, const json::value& parent, std::size_t index, marks evaluated);
  bool check_apart(const node& schema, const json::value& instance, marks evaluated,
                   const node* for_the_rest = nullptr);
  bool check_number(const node& schema, const json::value& instance);
  bool check_string(const node& schema, const json::value& instance);
  bool check_array(const node& schema, const json::value& instance, marks evaluated);
  bool check_contains(const node& schema, const json::value& instance, marks evaluated);
  bool check_unique(const json::value& instance);
  bool check_object(const node& schema, const json::value& instance, marks evaluated);
  bool check_member(const node& schema, const json::value& instance, std::size_t index, marks evaluated);
  bool check_conditions(const node& schema, const json::value& instance, marks evaluated);
  bool check_either_branch(const node& schema, const json::value& instance, marks evaluated);
  bool check_alternatives(const std::vector<const node*>& alternatives, bool only_one, const json::value& instance,
                          marks evaluated);
  bool check_count(const count_range& range, std::size_t count, std::string_view unit);
  bool check_allowed(const node& schema, const json::value& instance);
  const node& dynamic_target_of(const node& schema);
  std::string canonical_text(const json::value& instance);
  bool invalid(std::string message);
  bool exhausted();

  budget& work_;
  std::vector<const resource*> scopes_; // of the subschemas being checked, outermost first
  std::size_t accepted_ = 0;
  bool is_unknown_ = false; // an unchecked keyword could overturn what has been accepted since the last weigh()
};

} // namespace troupe::schema::json_schema
