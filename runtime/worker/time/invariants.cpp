#include "runtime/worker/time/invariants.hpp"

#include <string>

namespace troupe::worker {

void throw_broken_invariant(const char* condition, const char* file, int line, const char* why) {
  throw broken_invariant{std::string{why} + " (" + condition + " at " + file + ":" + std::to_string(line) + ")"};
}

} // namespace troupe::worker
