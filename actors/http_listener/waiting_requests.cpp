#include "actors/http_listener/waiting_requests.hpp"

#include "actors/admin/http.hpp"
#include "runtime/base/limits.hpp"

namespace troupe::http_listener {

namespace {

std::size_t size_class_of(std::size_t size_bytes) { return size_bytes > 64 * limits::kib ? 1 : 0; }

} // namespace

std::expected<std::shared_ptr<void>, http::http_response> waiting_requests::admit(const std::string& target,
                                                                                  std::size_t size_bytes) {
  const auto size_class = size_class_of(size_bytes);
  const std::lock_guard lock{mutex_};
  if (total_.pools[size_class].counted_bytes() >= limit_bytes_)
    return std::unexpected{admin::refusal(503, "the listener's memory for waiting requests is used up; retry later")};
  auto& own = by_target_[target];
  if (own.requests >= per_target_max || own.pools[size_class].counted_bytes() >= limit_bytes_ / 2)
    return std::unexpected{
        admin::refusal(429, std::to_string(own.requests) + " requests are waiting for " + target + "; retry later")};
  for (auto* one : {&own, &total_}) {
    ++one->requests;
    one->pools[size_class].bytes += size_bytes;
    one->pools[size_class].sizes_bytes.insert(size_bytes);
  }
  return std::shared_ptr<void>{
      nullptr, [self = shared_from_this(), target, size_bytes](void*) { self->release(target, size_bytes); }};
}

void waiting_requests::release(const std::string& target, std::size_t size_bytes) {
  const std::lock_guard lock{mutex_};
  const auto own = by_target_.find(target);
  for (auto* one : {&own->second, &total_}) {
    --one->requests;
    auto& from = one->pools[size_class_of(size_bytes)];
    from.bytes -= size_bytes;
    from.sizes_bytes.erase(from.sizes_bytes.find(size_bytes));
  }
  if (own->second.requests == 0)
    by_target_.erase(own);
}

std::size_t waiting_requests::size() const {
  const std::lock_guard lock{mutex_};
  return total_.requests;
}

std::size_t waiting_requests::used_bytes() const {
  const std::lock_guard lock{mutex_};
  return total_.pools[0].bytes + total_.pools[1].bytes;
}

} // namespace troupe::http_listener
