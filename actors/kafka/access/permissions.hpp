// What the client of one request may do. A copy stays valid as long as the session.
#pragma once

#include "actors/kafka/server/session.hpp"

namespace troupe::kafka {

using metadata::acl_operation;
using metadata::acl_resource;

class permissions {
public:
  permissions(const operation_context& context, wire::api_key api)
      : environment_(&context.environment), image_(context.view.image), api_(api) {}

  static bool are_enforced(const operation_context& context) {
    return context.environment.security && context.environment.security->acls();
  }

  /// For access that the client asked for: a denial is audited.
  bool check(acl_operation operation, acl_resource resource, std::string_view name = {}) const;
  /// For filtering, and for the first of two alternatives: nothing is audited.
  bool has(acl_operation operation, acl_resource resource, std::string_view name = {}) const;
  bool has_on_some_topic(acl_operation operation) const;
  bool check_create(std::string_view topic) const;
  /// The code's name, which workers look for. For a denial, the permission of the latest check() follows.
  std::string message_for(std::int16_t code) const;

  /// The authorized operations as a bit field (KIP-430). Zero for a cluster that the client may not describe.
  std::int32_t operations(acl_resource resource, std::string_view name = {}) const;

  /// Charges controller_mutation_rate (KIP-599) and returns the throttle time.
  std::int32_t charge_mutations(std::string_view client_id, std::int64_t partitions) const;
  /// num.partitions, as this broker knows it.
  std::int64_t default_partitions() const;

  const metadata::metadata_image& image() const { return *image_; }

private:
  bool authorize(acl_operation operation, acl_resource resource, std::string_view name, std::string_view request) const;

  const session_environment* environment_;
  metadata::image_ptr image_;
  wire::api_key api_;
  mutable std::pair<acl_operation, acl_resource> checked_{acl_operation::describe, acl_resource::cluster};
};

/// Whether the client may describe a topic, as a function that outlives the session. Null without an authorizer.
std::function<bool(const std::string&)> describable_topics(const operation_context& context);

/// TOPIC_AUTHORIZATION_FAILED and its siblings.
std::int16_t denial_code(acl_resource resource);

} // namespace troupe::kafka
