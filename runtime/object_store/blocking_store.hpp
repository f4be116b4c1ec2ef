// The object store port as blocking calls, for commands and for checks at startup.
#pragma once

#include "runtime/object_store/object_store.hpp"

#include <chrono>

namespace troupe::objects {

/// Must not be used inside a completion of the same store.
class blocking_store {
public:
  /// Waits as long as the store does.
  explicit blocking_store(object_store& store) : store_(store) {}
  /// A call that is still waiting `limit` after this constructor fails with errc::timed_out.
  blocking_store(object_store& store, std::chrono::milliseconds limit);

  result<void> put(std::string key, std::vector<bytes> content);
  result<bytes> get(std::string key, std::optional<byte_range> range = {});
  result<std::vector<listed_object>> list(std::string folder);
  result<std::vector<std::string>> list_folders(std::string folder);
  result<void> remove(std::vector<std::string> keys);

private:
  template <class T>
  result<T> wait_for(const std::function<void(completion<T>)>& start);

  object_store& store_;
  std::chrono::milliseconds limit_{};
  std::optional<std::chrono::steady_clock::time_point> deadline_;
};

} // namespace troupe::objects
