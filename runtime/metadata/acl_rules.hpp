// Which brokers have enabled the authorizer, and with which rules, so that a node without the option can follow them.
// Since metadata.version 16.
//
// The entries are the broker configs of acl_rules_holder:
//
//     NODE_ID = rules    that broker has started with authorizer_enable = true, and never with false since
//     latest  = rules    those that a broker has reported last; it exists as long as any other entry does
//     rules   = ("allow" | "deny") " " super_users
#pragma once

#include "runtime/metadata/records.hpp"

#include <optional>
#include <string>
#include <vector>

namespace troupe::metadata {

class metadata_image;

struct acl_rules {
  std::string super_users{}; ///< as in the option
  bool allows_if_no_acl = false;

  friend bool operator==(const acl_rules&, const acl_rules&) = default;
};

/// What a node without authorizer_enable enforces; nothing unless a broker has enabled the authorizer. Each rule that
/// `own` sets takes precedence.
std::optional<acl_rules> inherited_acl_rules(const metadata_image& image, const acl_rules& own);

/// A registered broker besides `self` that has enabled the authorizer.
std::optional<node_id> other_enforcing_broker(const metadata_image& image, node_id self);

/// The records that store a broker's setting, where no `rules` means an explicit false. Empty if it is stored already,
/// or if the cluster's level is too low.
std::vector<broker_config_record> acl_rule_changes(const metadata_image& image, node_id broker,
                                                   const std::optional<acl_rules>& rules);

} // namespace troupe::metadata
