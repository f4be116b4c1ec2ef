// Compares the constraints of two subschemas, apart from allOf, anyOf, oneOf and $ref.
#pragma once

#include "runtime/schema/comparison.hpp"
#include "runtime/schema/json_schema/node.hpp"

namespace troupe::schema::json_schema {

/// A subschema means all of its parts together.
enum class part : std::uint8_t { whole, constraints, any_of, one_of };

struct term {
  const node* schema = nullptr;
  part which = part::whole;

  friend auto operator<=>(const term&, const term&) = default;
};

/// The claim that the reader accepts every value of the given types that the writer accepts.
struct claim {
  term reader;
  term writer;
  type_set types = types::all;

  friend auto operator<=>(const claim&, const claim&) = default;
};

/// For whole subschemas. Null stands for the schema `true`.
inline claim covers(const node* reader, const node* writer, type_set types = types::all) {
  return {{reader ? reader->meaning : &anything()}, {writer ? writer->meaning : &anything()}, types};
}

void compare_constraints(const node& reader, const node& writer, type_set types, findings<claim>& found, budget& work);

} // namespace troupe::schema::json_schema
