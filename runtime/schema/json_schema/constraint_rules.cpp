#include "runtime/schema/json_schema/constraint_rules.hpp"

#include "runtime/schema/json_schema/defaults.hpp"

namespace troupe::schema::json_schema {

namespace {

/// What a subschema and those that apply in its place evaluate.
struct evaluated_parts {
  std::set<std::string_view> names;
  std::set<std::string_view> patterns;
  std::size_t items = 0;
  bool has_all_properties = false;
  bool has_any_item = false;
};

evaluated_parts evaluated_by(const node& start, budget& work) {
  evaluated_parts parts;
  std::set<const node*> seen{&start};
  for (std::vector<const node*> open{&start}; !open.empty() && work.spend();) {
    const auto& schema = *open.back();
    open.pop_back();
    for (const auto& entry : schema.properties)
      parts.names.insert(entry.first);
    for (const auto& entry : schema.pattern_properties)
      parts.patterns.insert(entry.first->source());
    parts.items = std::max(parts.items, schema.prefix_items.size());
    parts.has_all_properties |= schema.additional_properties || (&schema != &start && schema.unevaluated_properties);
    parts.has_any_item |= schema.items || schema.contains || (&schema != &start && schema.unevaluated_items);
    auto next = schema.in_place();
    work.spend(schema.properties.size() + schema.pattern_properties.size() + next.size());
    std::ranges::copy_if(next, std::back_inserter(open), [&](const node* one) { return seen.insert(one).second; });
  }
  return parts;
}

class constraint_comparer {
public:
  constraint_comparer(const node& reader, const node& writer, findings<claim>& found, budget& work)
      : reader_(reader), writer_(writer), found_(found), work_(work) {}

  void compare(type_set given) {
    auto shared = given & reader_.types;
    if (shared != given)
      found_.reject(shared ? "TYPE_NARROWED" : "TYPE_CHANGED", "the reader takes " + describe_types(reader_.types)
                                                                   + ", but the writer allows "
                                                                   + describe_types(given & ~shared));
    if (!shared)
      return;
    if (reader_.allowed)
      found_.reject("ENUM_ADDED", "the reader takes only listed values, but the writer allows others");
    if (shared & types::number)
      compare_numbers(!(shared & types::fraction));
    if (shared & types::string)
      compare_strings();
    if (shared & types::array)
      compare_arrays();
    if (shared & types::object)
      compare_objects();
    compare_conditions(shared);
  }

private:
  static std::string step_to(std::string_view name) { return '.' + excerpt(name); }

  void require(const node* reader, const node* writer, std::string step = {}, type_set given = types::all) {
    if (reader)
      found_.require(covers(reader, writer, given), std::move(step));
  }

  void compare_numbers(bool only_integers) {
    for (auto is_upper : {false, true}) {
      const auto& wanted = is_upper ? reader_.maximum : reader_.minimum;
      const auto& given = is_upper ? writer_.maximum : writer_.minimum;
      if (wanted && work_.spend_on_bytes(wanted->limit.digits.size()) && !(given && wanted->covers(*given, is_upper)))
        found_.reject(is_upper ? "MAXIMUM_DECREASED" : "MINIMUM_INCREASED",
                      "the reader takes " + wanted->describe(is_upper) + ", but the writer "
                          + (given ? "allows " + given->describe(is_upper) : "has no such bound"));
    }
    const auto& divisor = reader_.multiple_of;
    if (divisor && !(writer_.multiple_of && writer_.multiple_of->is_multiple_of(*divisor))
        && !(only_integers && json::number{false, "1", 0}.is_multiple_of(*divisor)))
      found_.reject("MULTIPLE_OF_CHANGED",
                    "the reader takes only multiples of " + divisor->to_text() + ", but the writer allows others");
  }

  void compare_counts(const count_range& wanted, const count_range& given, const std::string& kind,
                      const std::string& unit) {
    if (wanted.least > given.least)
      found_.reject("MIN_" + kind + "_INCREASED", "the reader takes at least " + std::to_string(wanted.least) + ' '
                                                      + unit + ", but the writer allows fewer");
    if (wanted.most < given.most)
      found_.reject("MAX_" + kind + "_DECREASED", "the reader takes at most " + std::to_string(wanted.most) + ' ' + unit
                                                      + ", but the writer allows more");
  }

  void compare_strings() {
    compare_counts(reader_.length, writer_.length, "LENGTH", "characters");
    if (reader_.text_pattern
        && !(writer_.text_pattern && writer_.text_pattern->source() == reader_.text_pattern->source()))
      found_.reject(writer_.text_pattern ? "PATTERN_CHANGED" : "PATTERN_ADDED",
                    "the writer lacks the reader's pattern " + in_quotes(reader_.text_pattern->source()));
  }

  void compare_arrays() {
    compare_counts(reader_.item_count, writer_.item_count, "ITEMS", "items");
    if (reader_.has_unique_items && !writer_.has_unique_items && writer_.item_count.most > 1)
      found_.reject("UNIQUE_ITEMS_ADDED", "the reader takes only unique items, but the writer allows repeated ones");
    auto item_at = [](const node& schema, std::size_t i) {
      return i < schema.prefix_items.size() ? schema.prefix_items[i] : schema.items;
    };
    auto listed = std::max(reader_.prefix_items.size(), writer_.prefix_items.size());
    work_.spend(listed);
    for (std::size_t i = 0; i <= listed && i < writer_.item_count.most; ++i)
      require(item_at(reader_, i), item_at(writer_, i), i < listed ? '[' + std::to_string(i) + ']' : "[]");
    if (reader_.contains && !writer_.contains) {
      found_.reject("CONTAINS_ADDED", "the reader has \"contains\", but the writer does not");
    } else if (reader_.contains) {
      compare_counts(reader_.contains_count, writer_.contains_count, "CONTAINS", "items that match \"contains\"");
      require(reader_.contains, writer_.contains, "[]");
      if (reader_.contains_count.most != count_range{}.most)
        require(writer_.contains, reader_.contains, "[]");
    }
    if (reader_.unevaluated_items && !reader_.items) {
      auto wanted = evaluated_by(reader_, work_);
      auto given = evaluated_by(writer_, work_);
      if (wanted.items < given.items || (given.has_any_item && !wanted.has_any_item))
        found_.reject("UNEVALUATED_ITEMS_NARROWED",
                      "the reader's \"unevaluatedItems\" applies to items that the writer declares");
      require(reader_.unevaluated_items, writer_.unevaluated_items, "[]");
    }
  }

  /// The subschemas of `properties` and `patternProperties` that apply to a name. Null stands for a pattern that
  /// cannot be checked, unless `if_unknown` asks to assume a match. Then one that the writer has too is left out, since
  /// the subschemas of equal patterns are compared anyway.
  std::vector<const node*> declared_for(const node& schema, std::string_view name, bool if_unknown) {
    std::vector<const node*> applying;
    if (auto declared = schema.properties.find(name); declared != schema.properties.end())
      applying.push_back(declared->second);
    for (auto [expression, subschema] : schema.pattern_properties)
      if (auto match = work_.spend(expression->cost(name)) ? expression->matches(name) : false;
          match != false && (match || !if_unknown || !writer_has(*expression)))
        applying.push_back(match || if_unknown ? subschema : nullptr);
    return applying;
  }

  bool writer_has(const pattern& expression) {
    work_.spend(writer_.pattern_properties.size());
    return std::ranges::any_of(writer_.pattern_properties,
                               [&](const auto& own) { return own.first->source() == expression.source(); });
  }

  /// What the writer says about a property that it does not declare. Null if its object is open.
  const node* undeclared_in_writer(std::string_view name) {
    if (writer_.additional_properties || !writer_.unevaluated_properties)
      return writer_.additional_properties;
    if (!writer_parts_)
      writer_parts_ = evaluated_by(writer_, work_);
    auto is_evaluated =
        writer_parts_->has_all_properties || !writer_parts_->patterns.empty() || writer_parts_->names.contains(name);
    return is_evaluated ? nullptr : writer_.unevaluated_properties;
  }

  void compare_property(std::string_view name) {
    auto wanted = declared_for(reader_, name, true);
    auto given = declared_for(writer_, name, false);
    auto is_removed = wanted.empty();
    if (is_removed && reader_.additional_properties)
      wanted.push_back(reader_.additional_properties);
    auto is_added = given.empty();
    if (is_added)
      given.push_back(undeclared_in_writer(name));
    auto is_open = is_added && (!given[0] || given[0]->meaning->accepts_all());
    auto is_possible = std::ranges::all_of(given, [](const node* one) { return !one || one->possible_types != 0; });
    for (const auto* subschema : wanted) {
      if (is_open && !subschema->meaning->accepts_all()) {
        found_.reject("PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL",
                      "the reader restricts a property for which the writer's open object allows any value; "
                      "properties can be added only to objects with \"additionalProperties\": false",
                      step_to(name));
      } else if (is_removed && is_possible && subschema->types == 0) {
        found_.reject("PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL",
                      "the reader's closed object lacks the writer's property", step_to(name));
      } else {
        std::vector<claim> alternatives;
        for (const auto* one : given)
          alternatives.push_back(covers(subschema, one));
        work_.spend(alternatives.size() / 4);
        found_.require_any(std::move(alternatives), step_to(name));
      }
    }
  }

  /// The properties that neither side declares by name.
  void compare_other_properties() {
    auto under = [](const node& schema, const pattern& expression) -> const node* {
      for (auto [own, subschema] : schema.pattern_properties)
        if (own->source() == expression.source())
          return subschema;
      return nullptr;
    };
    if (!work_.spend(reader_.pattern_properties.size() * writer_.pattern_properties.size()))
      return;
    for (auto [expression, subschema] : reader_.pattern_properties) {
      auto step = step_to('/' + std::string{expression->source()} + '/');
      const auto* same = under(writer_, *expression);
      require(subschema, same ? same : writer_.additional_properties, step);
      for (std::size_t i = 0; !same && i < writer_.pattern_properties.size(); ++i) // the patterns may overlap
        require(subschema, writer_.pattern_properties[i].second, step);
    }
    for (auto [expression, subschema] : writer_.pattern_properties)
      if (!under(reader_, *expression))
        require(reader_.additional_properties, subschema, step_to('/' + std::string{expression->source()} + '/'));
    if (reader_.additional_properties && reader_.additional_properties->types == 0 && !writer_.additional_properties)
      found_.reject("ADDITIONAL_PROPERTIES_REMOVED", "the reader's object is closed, but the writer's is open");
    else
      require(reader_.additional_properties, writer_.additional_properties, ".*");
  }

  void compare_unevaluated_properties() {
    auto wanted = evaluated_by(reader_, work_);
    auto given = evaluated_by(writer_, work_);
    if (!wanted.has_all_properties) {
      for (auto name : given.names)
        if (!wanted.names.contains(name))
          found_.reject("PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL",
                        "the reader's \"unevaluatedProperties\" applies to the writer's property", step_to(name));
      if (!std::ranges::includes(wanted.patterns, given.patterns)
          || (given.has_all_properties && !writer_.additional_properties))
        found_.reject("UNEVALUATED_PROPERTIES_NARROWED",
                      "the reader's \"unevaluatedProperties\" applies to properties that the writer declares");
    }
    require(reader_.unevaluated_properties,
            writer_.additional_properties ? writer_.additional_properties : writer_.unevaluated_properties, ".*");
  }

  void compare_required() {
    work_.spend(reader_.required.size() + reader_.dependent_required.size());
    for (auto name : reader_.required) {
      auto declared = reader_.properties.find(name);
      if (!writer_.required.contains(name)
          && (declared == reader_.properties.end() || !usable_default(*declared->second, work_)))
        found_.reject("REQUIRED_PROPERTY_ADDED",
                      "the reader requires the property and has no default, but the writer may omit it", step_to(name));
    }
    for (const auto& [present, names] : reader_.dependent_required) {
      auto same = writer_.dependent_required.find(present);
      for (auto name : names)
        if (work_.spend_on_bytes(name.size()) && !writer_.required.contains(name)
            && (same == writer_.dependent_required.end() || !same->second.contains(name)))
          found_.reject("DEPENDENCY_ADDED",
                        "the reader requires the property with " + in_quotes(present) + ", but the writer may omit it",
                        step_to(name));
    }
    for (auto [name, dependent] : reader_.dependent_schemas) {
      auto same = writer_.dependent_schemas.find(name);
      require(dependent, same != writer_.dependent_schemas.end() ? same->second : &writer_, {}, types::object);
    }
  }

  void compare_objects() {
    compare_counts(reader_.property_count, writer_.property_count, "PROPERTIES", "properties");
    for (const auto& entry : reader_.properties)
      if (work_.spend_on_bytes(entry.first.size()))
        compare_property(entry.first);
    for (const auto& entry : writer_.properties)
      if (work_.spend_on_bytes(entry.first.size()) && !reader_.properties.contains(entry.first))
        compare_property(entry.first);
    compare_other_properties();
    if (reader_.unevaluated_properties && !reader_.additional_properties)
      compare_unevaluated_properties();
    compare_required();
    require(reader_.property_names, writer_.property_names, ".(name)", types::string);
  }

  void compare_conditions(type_set given) {
    if (reader_.negated && (reader_.negated->possible_types & given)) {
      if (writer_.negated)
        require(writer_.negated, reader_.negated, ".(not)", given);
      else
        found_.reject("NOT_ADDED", "the reader excludes values with \"not\", but the writer does not");
    }
    if (!reader_.condition || (!reader_.then && !reader_.otherwise))
      return;
    if (writer_.condition) {
      require(reader_.condition, writer_.condition, ".(if)", given);
      require(writer_.condition, reader_.condition, ".(if)", given);
    }
    require(reader_.then, writer_.condition && writer_.then ? writer_.then : &writer_, ".(then)", given);
    require(reader_.otherwise, writer_.condition && writer_.otherwise ? writer_.otherwise : &writer_, ".(else)", given);
  }

  const node& reader_;
  const node& writer_;
  findings<claim>& found_;
  budget& work_;
  std::optional<evaluated_parts> writer_parts_;
};

} // namespace

void compare_constraints(const node& reader, const node& writer, type_set types, findings<claim>& found, budget& work) {
  constraint_comparer{reader, writer, found, work}.compare(types);
}

} // namespace troupe::schema::json_schema
