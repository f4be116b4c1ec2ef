// The controller's decisions on ACLs, users and quotas.
#pragma once

#include "runtime/metadata/controller/draft.hpp"

namespace troupe::metadata {

class security_control : public subject_control {
public:
  using subject_control::subject_control;

  alter_security_reply decide(const alter_security& what);
  fencing_reply decide(const report_acl_rules& what);

  /// Only once in a cluster's life, so that a deleted user or an old password never comes back.
  void bootstrap_users();
};

} // namespace troupe::metadata
