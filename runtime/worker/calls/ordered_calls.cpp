#include "runtime/worker/calls/ordered_calls.hpp"

#include "runtime/worker/state/sized_text.hpp"

#include <utility>

namespace troupe::worker {

ordered_calls::queue* ordered_calls::queue_with(const std::string& row_key) {
  const auto found = queues_.find(split_sized(row_key).text);
  return found != queues_.end() && found->second.sizes.contains(row_key) ? &found->second : nullptr;
}

void ordered_calls::insert(const std::string& row_key, std::size_t size_bytes) {
  auto& calls = queues_[std::string{split_sized(row_key).text}];
  calls.sizes.emplace(row_key, size_bytes);
  if (calls.is_held_up)
    held_up_ = {held_up_.calls + 1, held_up_.bytes + size_bytes};
}

const std::string* ordered_calls::erase(const std::string& row_key) {
  auto* calls = queue_with(row_key);
  if (calls == nullptr)
    return nullptr;
  const auto was_first = calls->sizes.begin()->first == row_key;
  const auto size_bytes = calls->sizes.extract(row_key).mapped();
  if (calls->is_held_up)
    held_up_ = {held_up_.calls - 1, held_up_.bytes - size_bytes};
  if (!calls->sizes.empty())
    return was_first ? &calls->sizes.begin()->first : nullptr;
  queues_.erase(queues_.find(split_sized(row_key).text));
  return nullptr;
}

bool ordered_calls::is_behind_another(const std::string& row_key) {
  const auto* calls = queue_with(row_key);
  return calls != nullptr && calls->sizes.begin()->first != row_key;
}

void ordered_calls::note_failure(const std::string& row_key) {
  if (auto* calls = queue_with(row_key); calls != nullptr && !std::exchange(calls->is_held_up, true))
    for (const auto& [key, size_bytes] : calls->sizes)
      held_up_ = {held_up_.calls + 1, held_up_.bytes + size_bytes};
}

} // namespace troupe::worker
