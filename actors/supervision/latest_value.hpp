// The newest version of an immutable value, for other threads.
#pragma once

#include <memory>
#include <mutex>

namespace troupe::supervision {

template <class Value>
class latest_value {
public:
  void set(std::shared_ptr<const Value> value) {
    const std::lock_guard lock{mutex_};
    value_.swap(value);
  }

  /// Null before the first set().
  std::shared_ptr<const Value> get() const {
    const std::lock_guard lock{mutex_};
    return value_;
  }

private:
  mutable std::mutex mutex_;
  std::shared_ptr<const Value> value_;
};

} // namespace troupe::supervision
