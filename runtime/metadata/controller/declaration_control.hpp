// The controller's decisions on declarations.hpp: it records owners, and ends the grants of an actor.
#pragma once

#include "runtime/metadata/controller/draft.hpp"

namespace troupe::metadata {

class declaration_control : public subject_control {
public:
  using subject_control::subject_control;

  /// The resource's name is an entry, and its keys are the owners to add or remove.
  error alter(const altered_resource& wanted);

  /// Call it with every change of an actor's definition. `after` is empty if the actor is deleted. The grants that end
  /// are deleted, unless the ACL has another owner.
  void end_grants(const std::string& actor, const config_overrides& before, const config_overrides& after);
};

} // namespace troupe::metadata
