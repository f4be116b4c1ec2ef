// The commands that concern options (KIP-133, KIP-226, KIP-339). What is wrong with one topic or broker does
// not touch the others of its request; of one topic or broker, all changes are made or none.
#pragma once

#include "runtime/metadata/controller/draft.hpp"

namespace troupe::metadata {

class config_control : public subject_control {
public:
  using subject_control::subject_control;

  alter_configs_reply decide(const alter_configs& what);

  error alter_topic(const altered_resource& wanted);

private:
  error alter_one(const altered_resource& wanted);
  error alter_group(const altered_resource& wanted);
  error alter_client_metrics(const altered_resource& wanted);
  error alter_broker(const altered_resource& wanted);
  error alter_actor(const altered_resource& wanted);
};

} // namespace troupe::metadata
