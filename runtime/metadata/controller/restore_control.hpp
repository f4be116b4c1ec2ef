// The commands that record a restore. See restore_holds.hpp.
#pragma once

#include "runtime/metadata/controller/draft.hpp"

namespace troupe::metadata {

class restore_control : public subject_control {
public:
  using subject_control::subject_control;

  fencing_reply decide(const alter_restore_holds& what);
  fencing_reply decide(const report_empty_partitions& what);

  /// Removes the topic of that name if it is replaceable.
  void remove_unused(const std::string& name);
};

} // namespace troupe::metadata
