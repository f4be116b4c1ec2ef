// An option whose default is chosen when a definition is declared, and so must know whether it has been set.
#pragma once

namespace troupe::metadata {

/// It reads and compares as a T. Until it is set, it has the value `Unset`.
template <class T, T Unset = T{}>
class defaulted {
public:
  constexpr defaulted() noexcept = default;
  constexpr defaulted(T value) noexcept : value_(value), is_set_(true) {}

  constexpr operator T() const noexcept { return value_; }
  constexpr bool is_set() const noexcept { return is_set_; }

  /// Has no effect if it is set.
  constexpr void default_to(T value) noexcept {
    if (!is_set_)
      *this = value;
  }

  friend constexpr bool operator==(defaulted left, defaulted right) noexcept { return left.value_ == right.value_; }
  friend constexpr bool operator==(defaulted left, T right) noexcept { return left.value_ == right; }

private:
  T value_ = Unset;
  bool is_set_ = false;
};

} // namespace troupe::metadata
