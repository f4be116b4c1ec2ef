// The topics through which the cluster's actors are told things, and the messages that other nodes' types take.
// Thread-safe.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace troupe::worker {

/// A node that is restarting still counts for this long, so that a rollout loses no message.
constexpr std::int64_t message_memory_ms = 600'000;

class actor_graph;
struct topic_catalog;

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

  void set_graph(std::shared_ptr<const actor_graph> graph) {
    const std::lock_guard lock{mutex_};
    graph_ = std::move(graph);
  }
  /// Null outside a node.
  std::shared_ptr<const actor_graph> graph() const {
    const std::lock_guard lock{mutex_};
    return graph_;
  }

  void set_topics(std::shared_ptr<const topic_catalog> topics) {
    const std::lock_guard lock{mutex_};
    topics_ = std::move(topics);
  }
  /// Null outside a node.
  std::shared_ptr<const topic_catalog> topics() const {
    const std::lock_guard lock{mutex_};
    return topics_;
  }

  using messages_by_type = std::map<std::string, std::vector<std::string>>;

  void set_messages(std::int32_t node, const messages_by_type& messages) {
    const std::lock_guard lock{mutex_};
    messages_[node] = {messages};
  }
  void note_lost(std::int32_t node, std::int64_t monotonic_ms) {
    const std::lock_guard lock{mutex_};
    messages_[node].until_ms = monotonic_ms + message_memory_ms;
  }
  bool is_known_elsewhere(const std::string& type, std::string_view message, std::int64_t monotonic_ms) const {
    const std::lock_guard lock{mutex_};
    return std::ranges::any_of(messages_, [&](const auto& node) {
      const auto& [by_type, until_ms] = node.second;
      return monotonic_ms < until_ms && by_type.contains(type) && std::ranges::count(by_type.at(type), message) > 0;
    });
  }

private:
  struct node_messages {
    messages_by_type by_type;
    std::int64_t until_ms = INT64_MAX;
  };

  mutable std::mutex mutex_;
  inputs_by_actor inputs_;
  std::shared_ptr<const actor_graph> graph_;
  std::shared_ptr<const topic_catalog> topics_;
  std::map<std::int32_t, node_messages> messages_;
};

} // namespace troupe::worker
