// The ordered calls of an instance, as one queue for each key. Pure.
#pragma once

#include <map>
#include <string>

namespace troupe::worker {

struct call_backlog {
  std::size_t calls = 0;
  std::size_t bytes = 0;
};

/// Only insert() needs the row key of an ordered call. The other functions ignore those that they do not know.
class ordered_calls {
public:
  void insert(const std::string& row_key, std::size_t size_bytes);
  /// Returns the row key that this makes the first of its queue, or null.
  const std::string* erase(const std::string& row_key);
  bool is_behind_another(const std::string& row_key);
  /// Its queue counts as held up until it is empty, because it drains at only one call for each commit.
  void note_failure(const std::string& row_key);
  /// Of all queues that are held up.
  const call_backlog& held_up() const noexcept { return held_up_; }

private:
  struct queue {
    std::map<std::string, std::size_t> sizes; ///< by row key
    bool is_held_up = false;
  };

  queue* queue_with(const std::string& row_key);

  std::map<std::string, queue, std::less<>> queues_; ///< by key
  call_backlog held_up_;
};

} // namespace troupe::worker
