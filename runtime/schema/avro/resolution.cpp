#include "runtime/schema/avro/resolution.hpp"

#include "runtime/schema/comparison.hpp"

namespace troupe::schema::avro {

namespace {

using type_pair = std::pair<const node*, const node*>; // reader, writer

bool is_promotion(kind reader, kind writer) {
  if (writer >= kind::int32 && writer < reader && reader <= kind::float64)
    return true;
  return (reader == kind::string && writer == kind::bytes) || (reader == kind::bytes && writer == kind::string);
}

void compare_fields(const node& reader, const node& writer, findings<type_pair>& found, budget& work) {
  for (const auto& member : reader.fields) {
    auto sources = source_fields(member, writer, work);
    auto step = '.' + excerpt(member.name);
    if (sources.size() > 1)
      found.reject("AMBIGUOUS_FIELD_ALIAS", "the name and aliases of the reader's field match several of the writer's",
                   step);
    else if (!sources.empty())
      found.require({member.type, writer.fields[sources[0]].type}, step);
    else if (!member.default_value)
      found.reject("READER_FIELD_MISSING_DEFAULT_VALUE", "the reader's field has no default, and the writer lacks it",
                   step);
  }
}

void compare_symbols(const node& reader, const node& writer, findings<type_pair>& found, budget& work) {
  if (reader.default_symbol)
    return;
  std::string missing;
  for (const auto& symbol : writer.symbols)
    if (work.spend_on_bytes(symbol.size()) && !reader.find_symbol(symbol))
      missing += (missing.empty() ? "" : ", ") + in_quotes(symbol);
  if (!missing.empty())
    found.reject("MISSING_ENUM_SYMBOLS",
                 "the reader's " + describe(reader) + " has no default and lacks " + excerpt(missing));
}

void compare_types(const node& reader, const node& writer, findings<type_pair>& found, budget& work) {
  if (writer.type == kind::choice) {
    for (const auto* branch : writer.branches)
      found.require({&reader, branch});
  } else if (reader.type == kind::choice) {
    std::vector<type_pair> alternatives;
    for (const auto* branch : corresponding_branches(reader, writer, work))
      alternatives.emplace_back(branch, &writer);
    if (alternatives.empty())
      found.reject("MISSING_UNION_BRANCH",
                   "the reader's union " + describe(reader) + " lacks the writer's " + describe(writer));
    else
      found.require_any(std::move(alternatives));
  } else if (!corresponds(reader, writer, work)) {
    found.reject(reader.type == writer.type ? "NAME_MISMATCH" : "TYPE_MISMATCH",
                 "the reader's " + describe(reader) + " cannot read the writer's " + describe(writer));
  } else if (reader.type == kind::record) {
    compare_fields(reader, writer, found, work);
  } else if (reader.type == kind::enumeration) {
    compare_symbols(reader, writer, found, work);
  } else if (reader.element) {
    found.require({reader.element, writer.element}, reader.type == kind::array ? "[]" : ".*");
  } else if (reader.size != writer.size) {
    found.reject("FIXED_SIZE_MISMATCH", "the reader's " + describe(reader) + " has " + std::to_string(reader.size)
                                            + " bytes and the writer's " + std::to_string(writer.size));
  }
}

} // namespace

bool corresponds(const node& reader, const node& writer, budget& work) {
  if (reader.type != writer.type)
    return is_promotion(reader.type, writer.type);
  if (reader.simple_name() == writer.simple_name())
    return true;
  return work.spend(reader.aliases.size() / 8) && std::ranges::count(reader.aliases, writer.full_name) > 0;
}

std::vector<const node*> corresponding_branches(const node& reader, const node& writer, budget& work) {
  std::vector<const node*> branches;
  if (!work.spend(reader.branches.size() / 8))
    return branches;
  for (const auto* branch : reader.branches)
    if (corresponds(*branch, writer, work))
      branches.insert(branch->label() == writer.label() ? branches.begin() : branches.end(), branch);
  return branches;
}

std::vector<std::size_t> source_fields(const field& reader, const node& writer, budget& work) {
  std::vector<std::size_t> positions;
  auto add = [&](const std::string& name) {
    work.spend_on_bytes(name.size());
    if (auto at = writer.find_field(name); at && (positions.empty() || positions[0] != *at))
      positions.push_back(*at);
  };
  add(reader.name);
  std::ranges::for_each(reader.aliases, add);
  return positions;
}

std::vector<incompatibility> resolution_problems(const node& reader, const node& writer, budget& work) {
  comparison<type_pair> types{[&](const type_pair& pair, findings<type_pair>& found) {
                                if (pair.first != pair.second)
                                  compare_types(*pair.first, *pair.second, found, work);
                              },
                              work};
  return types.explain({&reader, &writer}, root_name(reader));
}

} // namespace troupe::schema::avro
