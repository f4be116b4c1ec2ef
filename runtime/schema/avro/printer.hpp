#pragma once

#include "runtime/schema/avro/node.hpp"

namespace troupe::schema::avro {

/// The schema without spaces, with attributes in the order of Apache Avro's Java library. Types of references appear
/// by name. Any spelling but `as_written` also sorts properties and aliases and writes full names.
std::string print_document(const document& printed, json::spelling how);
/// As written, but each type of a reference is defined at its first use, up to limits::depth.
std::string print_resolved(const document& printed);

} // namespace troupe::schema::avro
