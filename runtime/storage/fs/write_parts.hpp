// The parts of a gather write, from which consecutive slices are taken.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>
#include <vector>

namespace troupe::storage {

class write_parts {
public:
  /// `parts` must outlive it.
  explicit write_parts(std::span<const std::string_view> parts) noexcept;

  std::size_t left_bytes() const noexcept { return left_bytes_; }
  /// Removes and returns the next `size_bytes`, or the rest if that is less.
  std::vector<std::string_view> take(std::size_t size_bytes);

private:
  std::span<const std::string_view> parts_;
  std::size_t taken_bytes_ = 0; ///< of the first part
  std::size_t left_bytes_ = 0;
};

} // namespace troupe::storage
