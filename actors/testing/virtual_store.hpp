// A simulated bucket whose requests take virtual time.
#pragma once

#include "actors/testing/virtual_clock.hpp"
#include "runtime/simulated/simulated_object_store.hpp"

#include <map>

namespace troupe::testing {

class virtual_store {
public:
  virtual_store(const virtual_clock& clock, std::uint64_t seed)
      : clock_(clock), bucket_(seed, [this](std::int64_t delay_ms, std::function<void()> step) {
          steps_.emplace(clock_.ms() + delay_ms, std::move(step));
        }) {}

  objects::simulated_bucket& bucket() { return bucket_; }
  /// For node_ports::object_store.
  std::shared_ptr<objects::simulated_object_store> open() {
    return std::make_shared<objects::simulated_object_store>(bucket_);
  }

  /// To be called whenever time has passed.
  void run_due() {
    while (next_ms() <= clock_.ms())
      steps_.extract(steps_.begin()).mapped()();
  }
  std::int64_t next_ms() const { return steps_.empty() ? INT64_MAX : steps_.begin()->first; }

private:
  const virtual_clock& clock_;
  std::multimap<std::int64_t, std::function<void()>> steps_;
  objects::simulated_bucket bucket_;
};

} // namespace troupe::testing
