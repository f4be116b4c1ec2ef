// Runs blocking requests to the object store side by side, since each spends its time waiting.
#pragma once

#include <algorithm>
#include <atomic>
#include <functional>
#include <thread>
#include <vector>

namespace troupe::command {

/// Calls `work` for each index below `count`, and returns when all calls have.
inline void for_each_parallel(std::size_t count, std::size_t threads_max,
                              const std::function<void(std::size_t)>& work) {
  std::atomic<std::size_t> next{0};
  auto drain = [&] {
    for (auto index = next++; index < count; index = next++)
      work(index);
  };
  std::vector<std::jthread> threads;
  for (std::size_t i = 1; i < std::min(count, threads_max); ++i)
    threads.emplace_back(drain);
  drain();
}

} // namespace troupe::command
