// The built-in actor postgres_source: a copy of some tables, and then each of their changes.
#pragma once

#include <troupe/handler.hpp>

namespace troupe::builtin {

struct node_permissions;

handler_type postgres_source_type(const node_permissions& node);

} // namespace troupe::builtin
