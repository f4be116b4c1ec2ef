// The commands that record a restore. See restore_holds.hpp.
#pragma once

#include "runtime/metadata/controller/draft.hpp"

namespace troupe::metadata {

class restore_control : public subject_control {
public:
  using subject_control::subject_control;

  fencing_reply decide(const alter_restore_holds& what);
  fencing_reply decide(const report_empty_partitions& what);

  /// Removes the topic of that name if it is replaceable. Returns `wanted`, with the owner of the removed topic.
  new_topic remove_unused(new_topic wanted);
};

} // namespace troupe::metadata
