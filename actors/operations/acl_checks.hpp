// Finds the new ACLs that are valid in Kafka, but would not do what the user means.
#pragma once

#include "runtime/security/acl.hpp"

#include <set>

namespace troupe::operations {

/// Refuses one that can match no topic.
result<std::vector<security::acl_binding>> check_new_acls(std::vector<security::acl_binding> acls);

/// For the other names that look like a list or a pattern, but are literal.
std::set<std::string> acl_warnings(const std::vector<security::acl_binding>& acls);

} // namespace troupe::operations
