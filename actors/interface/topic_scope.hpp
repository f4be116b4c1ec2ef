// The topics whose metadata a client needs.
#pragma once

#include <algorithm>
#include <optional>
#include <set>
#include <string>

namespace troupe {

struct topic_scope {
  std::optional<std::set<std::string>> names{}; ///< nothing: all topics

  static topic_scope none() { return {std::set<std::string>{}}; }
  template <class Names>
  static topic_scope of(const Names& names) {
    return {std::set<std::string>(std::begin(names), std::end(names))};
  }
  static topic_scope only(const std::string& name) { return {std::set{name}}; }

  bool contains(const std::string& name) const { return !names || names->contains(name); }
  bool includes(const topic_scope& other) const {
    return !names
           || (other.names && std::ranges::all_of(*other.names, [this](const auto& one) { return contains(one); }));
  }
  void add(const topic_scope& other) {
    if (names && other.names)
      names->insert(other.names->begin(), other.names->end());
    else
      names.reset();
  }

  bool operator==(const topic_scope&) const = default;
};

} // namespace troupe
