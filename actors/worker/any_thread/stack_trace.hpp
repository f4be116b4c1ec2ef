// The calls that a thread is in, with their names. The standard library reads those from the program's file.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

namespace troupe::worker {

class stack_trace {
public:
  /// Call it once before a signal handler may call capture().
  static void prepare();

  /// Of the calling thread, without its `skipped` innermost calls. Async-signal-safe.
  void capture(int skipped) noexcept;
  /// One line for each call, the innermost first, such as "#0 parse(int) at orders.cpp:12". Code without debug
  /// information has no file and line, and code without symbols only its offset.
  std::vector<std::string> lines() const;

private:
  static constexpr std::size_t calls_max = 48;

  std::array<std::uintptr_t, calls_max> addresses_{};
  std::size_t count_ = 0;
  int skips_left_ = 0;
};

} // namespace troupe::worker
