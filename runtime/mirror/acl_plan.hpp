// Which of the source's ACLs a link copies.
#pragma once

#include "runtime/metadata/image.hpp"
#include "runtime/metadata/link_settings.hpp"
#include "runtime/metadata/security_types.hpp"
#include "runtime/wire/acls.hpp"

namespace troupe::mirror {

struct acl_plan {
  std::vector<metadata::acl_binding> wanted{}; ///< sorted
  std::vector<std::string> notes{};
};

/// Those of the selected principals, and the denials for everybody, which restrict them too. The exception is a denial
/// of Write on topics for everybody: it stops the source's producers before a promotion, and must not stop them here.
acl_plan plan_acls(const metadata::link_settings& settings, const wire::describe_acls_response& source);

/// Whether plan_acls() takes such an ACL, if it is valid.
bool copies_acl(const metadata::name_filter& principals, const metadata::acl_binding& acl);

/// Whether this cluster lacks one of them, or has one from the link that is no longer wanted.
bool needs_acl_sync(const metadata::metadata_image& image, const metadata::cluster_link& link,
                    const std::vector<metadata::acl_binding>& wanted);

/// A note for each right on a mirror of the link that the source lacks, and that stays because it is not the link's.
std::vector<std::string> local_right_notes(const metadata::metadata_image& image, const metadata::cluster_link& link,
                                           const std::vector<metadata::acl_binding>& wanted);

} // namespace troupe::mirror
