// A session of the user alice on a node with an authorizer. The topics are "x" and "secret".
#pragma once

#include "runtime/metadata/security_image.hpp"
#include "runtime/security/acl.hpp"
#include "tests/unit/actors/kafka/kafka_node.hpp"
#include <troupe/node_options.hpp>

namespace troupe {

struct secured_node : kafka_node {
  explicit secured_node(metadata::broker_settings settings = {})
      : kafka_node(std::move(settings)), environment(session->environment()) {
    config::node_options options;
    options.authorizer_enable = true;
    environment.security = security::node_security::create(options, clock).value();
    environment.principal = security::principal::of_user("alice");
    environment.fetch_sessions = std::make_shared<kafka::fetch_session_cache>(1, kafka::fetch_session_limits{});
    decide(metadata::form_cluster{});
    create("secret");
    without_x = core.image();
    create("x");
    with_x = core.image();
    reconnect(with_x);
  }

  /// Starts over from that state.
  void reconnect(const metadata::image_ptr& image) {
    sched.run();
    asked->clear();
    asked_groups->clear();
    out.clear();
    core.restore(image);
    session = std::make_unique<kafka::session>(environment, std::make_shared<broker_view>());
    show();
  }

  void add_acl(security::acl_operation operation, security::acl_resource resource,
               security::acl_permission permission = security::acl_permission::allow, std::string name = "x") {
    if (resource == security::acl_resource::cluster)
      name = security::cluster_resource_name;
    decide(metadata::alter_security{
        .new_acls = {{resource, name, security::acl_pattern::literal, "User:alice", "*", operation, permission}}});
    show();
  }

  kafka::session_environment environment;
  metadata::image_ptr without_x;
  metadata::image_ptr with_x;
};

} // namespace troupe
