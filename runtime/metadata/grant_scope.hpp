// `grant_acls` names an actor's own topics before they exist, so somebody else may create a topic of such a name.
#pragma once

#include "runtime/metadata/image.hpp"
#include "runtime/metadata/security_image.hpp"

namespace troupe::metadata {

/// A grant for one of an actor's own topics gives no access to an existing topic that the actor does not own. Returns
/// the cluster's ACLs without such grants on this topic, or nothing if it has none.
std::optional<security_image> without_foreign_grants(const metadata_image& image, std::string_view topic_name);

} // namespace troupe::metadata
