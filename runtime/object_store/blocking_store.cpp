#include "runtime/object_store/blocking_store.hpp"

#include <future>

namespace troupe::objects {

blocking_store::blocking_store(object_store& store, std::chrono::milliseconds limit)
    : store_(store), limit_(limit), deadline_(std::chrono::steady_clock::now() + limit) {}

template <class T>
result<T> blocking_store::wait_for(const std::function<void(completion<T>)>& start) {
  auto promise = std::make_shared<std::promise<result<T>>>();
  auto future = promise->get_future();
  start([promise](result<T> outcome) { promise->set_value(std::move(outcome)); });
  if (deadline_ && future.wait_until(*deadline_) == std::future_status::timeout)
    return fail(errc::timed_out, "the object store did not respond within " + std::to_string(limit_.count()) + " ms");
  return future.get();
}

result<void> blocking_store::put(std::string key, std::vector<bytes> content) {
  return wait_for<void>([&](auto done) { store_.put(std::move(key), std::move(content), std::move(done)); });
}

result<bytes> blocking_store::get(std::string key, std::optional<byte_range> range) {
  return wait_for<bytes>([&](auto done) { store_.get(std::move(key), range, std::move(done)); });
}

result<std::vector<listed_object>> blocking_store::list(std::string folder) {
  return wait_for<std::vector<listed_object>>([&](auto done) { store_.list(std::move(folder), std::move(done)); });
}

result<std::vector<std::string>> blocking_store::list_folders(std::string folder) {
  return wait_for<std::vector<std::string>>(
      [&](auto done) { store_.list_folders(std::move(folder), std::move(done)); });
}

result<void> blocking_store::remove(std::vector<std::string> keys) {
  return wait_for<void>([&](auto done) { store_.remove(std::move(keys), std::move(done)); });
}

} // namespace troupe::objects
