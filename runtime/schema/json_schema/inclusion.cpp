// Takes allOf, anyOf, oneOf and $ref apart until only constraints face each other.
#include "runtime/schema/json_schema/inclusion.hpp"

#include "runtime/schema/json_schema/constraint_rules.hpp"
#include "runtime/schema/json_schema/validator.hpp"

#include <bit>

namespace troupe::schema::json_schema {

namespace {

bool is_choice(const term& t) { return t.which == part::any_of || t.which == part::one_of; }
bool is_compound(const term& t) { return t.which == part::whole && t.schema->has_combinators(); }

const std::vector<const node*>& branches_of(const term& t) {
  return t.which == part::any_of ? t.schema->any_of : t.schema->one_of;
}

/// The terms that a compound term is the conjunction of.
std::vector<term> conjuncts_of(const node& schema) {
  std::vector<term> terms;
  if (schema.has_constraints || schema.types != types::all)
    terms.push_back({&schema, part::constraints});
  for (const auto* one : schema.all_of)
    terms.push_back({one->meaning});
  if (!schema.any_of.empty())
    terms.push_back({&schema, part::any_of});
  if (!schema.one_of.empty())
    terms.push_back({&schema, part::one_of});
  return terms;
}

bool has_overlap(const std::vector<const node*>& branches, type_set given) {
  type_set seen = 0;
  return std::ranges::any_of(branches, [&](const node* branch) {
    return std::exchange(seen, seen | branch->possible_types) & branch->possible_types & given;
  });
}

/// Guesses whether one term is an earlier or later form of the other, so that the right one explains a failure.
int likeness(const term& a, const term& b) {
  if (is_choice(a) || is_choice(b))
    return is_choice(a) == is_choice(b) ? 1 : -1;
  auto score = 0;
  for (auto [name, own] : a.schema->properties) {
    auto other = b.schema->properties.find(name);
    if (other == b.schema->properties.end())
      continue;
    const auto& tags = own->meaning->allowed;
    const auto& other_tags = other->second->meaning->allowed;
    if (tags && other_tags && tags->size() == 1 && other_tags->size() == 1)
      score += tags->begin()->first == other_tags->begin()->first ? 100 : -100;
    ++score;
  }
  return score;
}

class inclusion_rules {
public:
  inclusion_rules(const claim& examined, findings<claim>& found, budget& work)
      : reader_(examined.reader), writer_(examined.writer), types_(examined.types & writer_.schema->possible_types),
        found_(found), work_(work) {}

  void apply() {
    if (types_ == 0 || reader_ == writer_ || reader_.schema->accepts_all())
      return;
    auto is_finite = (writer_.schema->allowed && !is_choice(writer_)) || !(types_ & ~(types::null | types::boolean));
    if (is_finite && !is_choice(reader_)) {
      compare_values();
    } else if (is_compound(reader_)) {
      for (auto conjunct : conjuncts_of(*reader_.schema))
        found_.require({conjunct, writer_, types_});
    } else if (is_choice(writer_)) {
      split_writer();
    } else if (is_choice(reader_) || is_compound(writer_)) {
      find_alternative();
    } else {
      compare_constraints(*reader_.schema, *writer_.schema, types_, found_, work_);
    }
  }

private:
  /// The writer allows few enough values to try each.
  void compare_values() {
    static const json::value literals[]{{json::kind::null, {}, "null", {}, {}},
                                        {json::kind::boolean, {}, "true", {}, {}},
                                        {json::kind::boolean, {}, "false", {}, {}}};
    auto compare_value = [&](const json::value& value) {
      validator checker{work_};
      if (!work_.spend() || !(type_of(value) & types_)
          || (!checker.accepts(*writer_.schema, value) && !checker.failure.is_limit())
          || checker.accepts(*reader_.schema, value) || work_.is_exhausted())
        return;
      found_.reject(reader_.schema->possible_types & type_of(value) ? "ENUM_NARROWED" : "TYPE_NARROWED",
                    "the reader refuses the writer's value " + excerpt(json::to_text(value)));
    };
    if (!writer_.schema->allowed) {
      std::ranges::for_each(literals, compare_value);
      return;
    }
    for (const auto& entry : *writer_.schema->allowed)
      compare_value(*entry.second);
  }

  void split_writer() {
    if (writer_.which == part::any_of && reader_.which == part::one_of && has_overlap(branches_of(reader_), types_))
      found_.reject("COMBINED_TYPE_CHANGED",
                    "the reader's \"oneOf\" refuses a value that matches several alternatives, "
                    "but the writer's \"anyOf\" allows it");
    for (const auto* branch : branches_of(writer_))
      found_.require({reader_, {branch->meaning}, types_});
  }

  /// One of the reader's branches must accept the writer, or the reader must accept one of the writer's conjuncts.
  void find_alternative() {
    std::multimap<int, claim, std::greater<>> ranked;
    auto add = [&](term reader, term writer, int bonus) {
      if (work_.spend(1 + reader.schema->properties.size() / 16))
        ranked.insert({bonus + likeness(reader, writer), {reader, writer, types_}});
    };
    if (is_compound(writer_))
      for (auto conjunct : conjuncts_of(*writer_.schema))
        add(reader_, conjunct,
            is_choice(conjunct) && (is_choice(reader_) || !writer_.schema->has_constraints) ? 1'000'000 : 0);
    else if (std::popcount(types_) > 1)
      return split_types();
    const auto& allowed = writer_.schema->allowed;
    const auto* only = allowed && allowed->size() == 1 ? &allowed->begin()->first : nullptr;
    if (is_choice(reader_)) {
      work_.spend(branches_of(reader_).size() / 16);
      for (const auto* branch : branches_of(reader_))
        if ((branch->possible_types & types_) && !(only && branch->excludes(*only)))
          add({branch->meaning}, writer_, 0);
    }
    if (ranked.empty())
      return found_.reject("SUM_TYPE_NARROWED", "no alternative of the reader takes the writer's "
                                                    + (only ? excerpt(*only) : describe_types(types_)));
    std::vector<claim> alternatives;
    for (const auto& entry : ranked)
      alternatives.push_back(entry.second);
    found_.require_any(std::move(alternatives));
  }

  void split_types() {
    for (type_set type = 1; type < types::all; type <<= 1)
      if (types_ & type)
        found_.require({reader_, writer_, type});
  }

  term reader_;
  term writer_;
  type_set types_;
  findings<claim>& found_;
  budget& work_;
};

} // namespace

std::vector<incompatibility> inclusion_problems(const node& reader, const node& writer) {
  budget work{limits::comparison_steps};
  comparison<claim> claims{[&](const claim& examined, findings<claim>& found) {
                             inclusion_rules{examined, found, work}.apply();
                           },
                           work};
  return claims.explain(covers(&reader, &writer), "$");
}

} // namespace troupe::schema::json_schema
