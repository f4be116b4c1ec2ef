// The ACLs of a node's own file. Until the cluster stores one, the node enforces its restrictions, but grants nothing
// because of it. Thread-safe.
#pragma once

#include "runtime/security/acl.hpp"

#include <atomic>
#include <memory>
#include <mutex>
#include <set>

namespace troupe::metadata {
class metadata_image;
class security_image;
} // namespace troupe::metadata

namespace troupe::security {

class declared_acls {
public:
  explicit declared_acls(std::set<acl_binding> acls) : pending_(std::move(acls)), has_pending_(!pending_.empty()) {}

  /// Forgets the ACLs that the cluster stores or has deleted. It must see each image before any request does.
  void on_metadata(const metadata::metadata_image& image);
  /// An ordinary client applies the file, and needs the cluster as it is. So pending ACLs on the cluster resource take
  /// effect only with this call.
  void end_startup() { is_starting_ = false; }

  /// The stored and the pending ACLs together, which must also allow a request. Null if the stored ones suffice.
  std::shared_ptr<const metadata::security_image> restrictions(acl_resource resource) const;
  bool is_pending(const acl_binding& acl) const;
  std::size_t pending_count() const;

private:
  mutable std::mutex mutex_;
  std::set<acl_binding> pending_;
  std::shared_ptr<const metadata::security_image> combined_;
  std::atomic<bool> has_pending_;
  std::atomic<bool> is_starting_{true};
};

} // namespace troupe::security
