// Checks the invariants of one instance's state. Unlike CHECK, a failure ends only that instance: the node goes on, and
// the instance starts again from its last commit. instance.cpp and handler_host.cpp catch the exception.
#pragma once

#include <stdexcept>

namespace troupe::worker {

class broken_invariant : public std::logic_error {
public:
  using std::logic_error::logic_error;
};

[[noreturn]] void throw_broken_invariant(const char* condition, const char* file, int line, const char* why);

} // namespace troupe::worker

/// CHECK_INSTANCE(condition, "why it must hold"). It must hold for any stored data, or the restart would fail too.
#define CHECK_INSTANCE(condition, why)                                                                                 \
  do {                                                                                                                 \
    if (!(condition))                                                                                                  \
      ::troupe::worker::throw_broken_invariant(#condition, __FILE__, __LINE__, why);                                   \
  } while (false)
