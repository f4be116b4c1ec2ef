#pragma once

#include "runtime/schema/fault.hpp"
#include "runtime/schema/json_schema/node.hpp"

namespace troupe::schema::json_schema {

/// The default of a property's schema, or of the schema that it refers to. Null if it has none, or one that the schema
/// does not accept.
const json::value* usable_default(const node& property, budget& work);

/// Gives the objects in `instance` the defaults of the properties that they lack. Stops when the budget is exhausted.
void add_defaults(const node& schema, json::value& instance, budget& work);

} // namespace troupe::schema::json_schema
