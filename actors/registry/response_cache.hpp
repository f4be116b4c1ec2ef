// A node's cache of schemas by id. An id never changes its meaning, but a permanent delete or a new ACL can hide it. So
// every reply of the leader names a generation, and the cache is used only while that is recent and unchanged.
#pragma once

#include "actors/registry/call.hpp"
#include "runtime/base/limits.hpp"

#include <mutex>
#include <unordered_map>

namespace troupe::registry {

/// Thread-safe.
class response_cache {
public:
  static constexpr std::int64_t trust_ms = 1'000;
  static constexpr std::size_t size_max_bytes = 32 * limits::mib;

  /// Empty if the response to this call is never cached.
  static std::string key_of(const user_call& call);

  std::optional<response> find(const std::string& key, std::int64_t now_ms) const;
  /// Takes every reply. `asked_ms` is when its request was received.
  void learn(std::string key, const call_reply& reply, std::int64_t asked_ms);

private:
  mutable std::mutex mutex_;
  std::unordered_map<std::string, std::string> bodies_;
  std::size_t size_bytes_ = 0;
  std::uint64_t generation_ = 0;
  std::int64_t confirmed_ms_ = 0;
};

} // namespace troupe::registry
