// What a node announces about its actors: the types that it has and the instances that it runs.
#pragma once

#include "runtime/base/error.hpp"

#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <vector>

namespace troupe::worker {

enum class instance_state : std::uint8_t { starting, restoring, running, restarting, paused, stopped, failed };

std::string_view name(instance_state state) noexcept;

/// The number in a status that is about the actor as a whole, such as a group that cannot be joined.
constexpr std::int32_t no_instance = -1;

struct instance_status {
  std::string actor{};
  std::int32_t instance = no_instance;
  instance_state state = instance_state::starting;
  // Counted since the instance was placed on this node.
  std::uint64_t restarts = 0;
  std::uint64_t handled = 0;
  std::uint64_t dead_letters = 0;
  std::uint64_t store_bytes = 0;
  std::string last_error{}; ///< one printable line

  friend bool operator==(const instance_status&, const instance_status&) = default;
};

struct node_report {
  std::int32_t node = 0;
  std::string name{};
  std::vector<std::string> types{};
  std::vector<instance_status> instances{};

  friend bool operator==(const node_report&, const node_report&) = default;
};

/// A JSON object with the members' names.
std::string encode_report(const node_report& report);
/// Error: malformed.
result<node_report> decode_report(std::string_view text);

/// The latest reports of this node and of the nodes that it is connected to. Thread-safe.
class worker_board {
public:
  void set(node_report report);
  void erase(std::int32_t node);
  void clear();
  /// By node id.
  std::vector<node_report> reports() const;

private:
  mutable std::mutex mutex_;
  std::map<std::int32_t, node_report> reports_;
};

/// The consumer group in which nodes divide the instances of a queue, whose share group has the actor's own name.
inline std::string instances_group(std::string_view actor) { return std::string{actor} + "-instances"; }

} // namespace troupe::worker
