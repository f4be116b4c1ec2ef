// Errors in messages.
#pragma once

#include "runtime/base/error.hpp"

namespace troupe::command {

/// The error's detail, or else what its code says.
inline std::string sentence_of(const error& problem) {
  return problem.detail.empty() ? problem.message() : problem.detail;
}

} // namespace troupe::command
