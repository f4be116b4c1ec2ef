// The topics through which the cluster's actors are told things. Thread-safe.
#pragma once

#include <algorithm>
#include <map>
#include <mutex>
#include <optional>
#include <string>

namespace troupe::worker {

class actor_directory {
public:
  using inputs_by_actor = std::map<std::string, std::string, std::less<>>;

  void set(inputs_by_actor inputs) {
    std::lock_guard lock{mutex_};
    inputs_ = std::move(inputs);
  }

  /// The actor's first input.
  std::optional<std::string> input_of(std::string_view actor) const {
    std::lock_guard lock{mutex_};
    auto found = inputs_.find(actor);
    return found == inputs_.end() ? std::nullopt : std::optional{found->second};
  }

  bool is_first_input(std::string_view topic) const {
    std::lock_guard lock{mutex_};
    return std::ranges::any_of(inputs_, [topic](const auto& one) { return one.second == topic; });
  }

private:
  mutable std::mutex mutex_;
  inputs_by_actor inputs_;
};

} // namespace troupe::worker
