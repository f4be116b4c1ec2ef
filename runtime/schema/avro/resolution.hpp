// Avro's schema resolution: which of a reader's types and fields stand for a writer's.
#pragma once

#include "runtime/schema/avro/node.hpp"
#include "runtime/schema/fault.hpp"
#include "runtime/schema/schema.hpp"

namespace troupe::schema::avro {

/// Whether two types that are not unions agree in kind and name, or by a promotion. Their contents may still differ.
bool corresponds(const node& reader, const node& writer, budget& work);

/// The branches of the reader's union that correspond to the writer's type, best first.
std::vector<const node*> corresponding_branches(const node& reader, const node& writer, budget& work);

/// The positions of the writer's fields that have the name or an alias of the reader's field.
std::vector<std::size_t> source_fields(const field& reader, const node& writer, budget& work);

/// The verdict equals that of SchemaCompatibility in Apache Avro's Java library.
std::vector<incompatibility> resolution_problems(const node& reader, const node& writer, budget& work);

} // namespace troupe::schema::avro
