#include "runtime/base/clock.hpp"

#include <chrono>
#include <ctime>

namespace troupe {

timestamp_ms system_clock::wall() const {
  using namespace std::chrono;
  return timestamp_ms{duration_cast<milliseconds>(std::chrono::system_clock::now().time_since_epoch()).count()};
}

std::int64_t system_clock::monotonic_ns() const {
  using namespace std::chrono;
  return duration_cast<nanoseconds>(steady_clock::now().time_since_epoch()).count();
}

std::int64_t system_clock::since_boot_ms() const {
  timespec now{};
  clock_gettime(CLOCK_BOOTTIME, &now);
  return now.tv_sec * 1'000 + now.tv_nsec / ns_per_ms;
}

} // namespace troupe
