// An optional part of a partition's metadata that images share. It takes no memory where it was never set.
#pragma once

#include <memory>

namespace troupe::metadata {

template <class State>
class shared_state {
public:
  shared_state() = default;
  explicit shared_state(State state) : state_(std::make_shared<const State>(std::move(state))) {}

  explicit operator bool() const noexcept { return state_ != nullptr; }
  /// The default state if none was set.
  const State& operator*() const noexcept {
    static const State unused;
    return state_ ? *state_ : unused;
  }
  const State* operator->() const noexcept { return &**this; }
  friend bool operator==(const shared_state& a, const shared_state& b) { return *a == *b; }

private:
  std::shared_ptr<const State> state_;
};

} // namespace troupe::metadata
