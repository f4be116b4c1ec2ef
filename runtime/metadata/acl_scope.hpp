// Which topics an ACL applies to.
#pragma once

#include "runtime/metadata/security_types.hpp"

#include <string_view>

namespace troupe::metadata {

/// Whether it names the topic, a prefix of it, or `*`.
inline bool covers_topic(const acl_binding& acl, std::string_view topic) {
  return acl.resource == acl_resource::topic
         && (acl.pattern == acl_pattern::prefixed ? topic.starts_with(acl.name) : acl.name == topic || acl.name == "*");
}

/// The same entry, for this topic alone.
inline acl_binding for_topic(acl_binding acl, std::string_view topic) {
  acl.name = topic;
  acl.pattern = acl_pattern::literal;
  return acl;
}

} // namespace troupe::metadata
