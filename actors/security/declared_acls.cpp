#include "actors/security/declared_acls.hpp"

#include "runtime/metadata/deleted_names.hpp"
#include "runtime/metadata/image.hpp"
#include "runtime/metadata/security_image.hpp"

#include <algorithm>

namespace troupe::security {

namespace {

bool stores_acl(const metadata::security_image& image, const acl_binding& acl) {
  const auto* principals = image.acls().find(metadata::security_image::acl_key{acl.resource, acl.pattern, acl.name});
  const auto* bindings = principals ? principals->find(acl.principal) : nullptr;
  return bindings && std::ranges::count(*bindings, acl) > 0;
}

} // namespace

void declared_acls::on_metadata(const metadata::metadata_image& image) {
  if (!has_pending_)
    return;
  std::set<std::string_view> deleted;
  if (const auto names = image.deleted_names().find("acl"); names != image.deleted_names().end())
    deleted.insert(names->second->begin(), names->second->end());
  auto combined = std::make_shared<metadata::security_image>(image.security());
  const std::lock_guard lock{mutex_};
  std::erase_if(pending_, [&](const acl_binding& acl) {
    return stores_acl(*combined, acl) || deleted.contains(metadata::deletion_name(acl));
  });
  for (const auto& acl : pending_)
    combined->replay(metadata::acl_record{acl, true});
  combined_ = std::move(combined);
  has_pending_ = !pending_.empty();
}

std::shared_ptr<const metadata::security_image> declared_acls::restrictions(acl_resource resource) const {
  if (!has_pending_ || (resource == acl_resource::cluster && is_starting_))
    return nullptr;
  const std::lock_guard lock{mutex_};
  return combined_;
}

bool declared_acls::is_pending(const acl_binding& acl) const {
  const std::lock_guard lock{mutex_};
  return pending_.contains(acl);
}

std::size_t declared_acls::pending_count() const {
  const std::lock_guard lock{mutex_};
  return pending_.size();
}

} // namespace troupe::security
