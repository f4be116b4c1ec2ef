#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <numeric>
#include <optional>
#include <string_view>
#include <vector>

namespace troupe::schema {

/// Finds the elements of a vector by name while the vector keeps its order. Short vectors are searched directly.
class name_index {
public:
  /// Returns the position of an element whose name is not unique.
  template <class T, class Name>
  std::optional<std::size_t> build(const std::vector<T>& items, Name name) {
    auto name_at = [&](std::size_t i) -> std::string_view { return std::invoke(name, items[i]); };
    order_.clear();
    if (items.size() <= short_size) {
      for (std::size_t i = 1; i < items.size(); ++i)
        if (find(items, name, name_at(i)) != i)
          return i;
      return std::nullopt;
    }
    order_.resize(items.size());
    std::iota(order_.begin(), order_.end(), 0u);
    std::sort(order_.begin(), order_.end(), [&](auto a, auto b) { return name_at(a) < name_at(b); });
    for (std::size_t i = 1; i < order_.size(); ++i)
      if (name_at(order_[i - 1]) == name_at(order_[i]))
        return order_[i];
    return std::nullopt;
  }

  template <class T, class Name>
  std::optional<std::size_t> find(const std::vector<T>& items, Name name, std::string_view wanted) const {
    auto name_at = [&](std::size_t i) -> std::string_view { return std::invoke(name, items[i]); };
    if (order_.empty()) {
      for (std::size_t i = 0; i < items.size(); ++i)
        if (name_at(i) == wanted)
          return i;
      return std::nullopt;
    }
    auto found = std::partition_point(order_.begin(), order_.end(), [&](auto i) { return name_at(i) < wanted; });
    if (found == order_.end() || name_at(*found) != wanted)
      return std::nullopt;
    return *found;
  }

private:
  static constexpr std::size_t short_size = 12;

  std::vector<std::uint32_t> order_;
};

} // namespace troupe::schema
