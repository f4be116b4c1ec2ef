#include "actors/registry/response_cache.hpp"

#include <algorithm>

namespace troupe::registry {

namespace {

constexpr std::size_t entry_overhead_bytes = 128;

} // namespace

std::string response_cache::key_of(const user_call& call) {
  if (call.what.method != "GET" || call.what.path.size() != 3 || call.what.path[0] != "schemas")
    return {};
  auto encoded = encode_call(call);
  return {encoded.begin(), encoded.end()};
}

std::optional<response> response_cache::find(const std::string& key, std::int64_t now_ms) const {
  const std::lock_guard lock{mutex_};
  auto found = now_ms - confirmed_ms_ < trust_ms ? bodies_.find(key) : bodies_.end();
  return found == bodies_.end() ? std::nullopt : std::optional{response{200, found->second}};
}

void response_cache::learn(std::string key, const call_reply& reply, std::int64_t asked_ms) {
  if (reply.generation == 0)
    return;
  const std::lock_guard lock{mutex_};
  if (reply.generation != generation_) {
    bodies_.clear();
    size_bytes_ = 0;
    generation_ = reply.generation;
    confirmed_ms_ = asked_ms;
    return; // the reply may have been overtaken by that of a delete, so it is not stored
  }
  confirmed_ms_ = std::max(confirmed_ms_, asked_ms);
  auto added_bytes = key.size() + reply.answer.body.size() + entry_overhead_bytes;
  if (!reply.is_cacheable || key.empty())
    return;
  if (size_bytes_ + added_bytes > size_max_bytes) {
    bodies_.clear();
    size_bytes_ = 0;
  }
  if (bodies_.emplace(std::move(key), reply.answer.body).second)
    size_bytes_ += added_bytes;
}

} // namespace troupe::registry
