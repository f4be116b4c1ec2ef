#pragma once

#include "runtime/schema/json_schema/node.hpp"
#include "runtime/schema/schema.hpp"

namespace troupe::schema::json_schema {

/// Why the reader may refuse a document that the writer accepts. The comparison is structural: where it cannot show
/// that one schema includes the other, it reports a problem.
std::vector<incompatibility> inclusion_problems(const node& reader, const node& writer);

} // namespace troupe::schema::json_schema
