#include "runtime/metadata/grant_scope.hpp"

#include "runtime/metadata/declarations.hpp"
#include "runtime/metadata/topic_owner.hpp"

#include <algorithm>

namespace troupe::metadata {

std::optional<security_image> without_foreign_grants(const metadata_image& image, std::string_view topic_name) {
  const std::string name{topic_name.substr(0, topic_name.rfind('-'))};
  const auto* configs = image.actors().find(name);
  const auto* found = configs == nullptr ? nullptr : image.find_topic(topic_name);
  if (found == nullptr || is_owned(*found)
      || std::ranges::none_of(topic_roles, [&](topic_role role) { return owned_topic(name, role) == topic_name; }))
    return std::nullopt;
  if (const auto actor = parse_actor(name, *configs); !actor || names_topic(*actor, topic_name))
    return std::nullopt;
  std::optional<security_image> acls;
  for (const auto& entry : image.declarations().grants_of(name)) {
    const auto acl = declared_acl(entry);
    if (!acl || acl->resource != acl_resource::topic || acl->name != topic_name
        || image.declarations().find(entry)->size() > 1)
      continue;
    if (!acls)
      acls = image.security();
    acls->replay(acl_record{*acl, false});
  }
  return acls;
}

} // namespace troupe::metadata
