// A simulated bucket with the smallest scheduler that can drive it.
#pragma once

#include "runtime/simulated/simulated_object_store.hpp"

namespace troupe::test {

struct virtual_bucket {
  explicit virtual_bucket(std::uint64_t seed = 1)
      : bucket(seed, [this](std::int64_t delay_ms, auto job) { jobs.emplace(now_ms + delay_ms, std::move(job)); }) {}

  void run() {
    while (!jobs.empty()) {
      auto next = jobs.extract(jobs.begin());
      now_ms = next.key();
      next.mapped()();
    }
  }

  std::int64_t now_ms = 0;
  std::multimap<std::int64_t, std::function<void()>> jobs;
  objects::simulated_bucket bucket;
};

} // namespace troupe::test
