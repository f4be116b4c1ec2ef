#include "actors/kafka/server/connection_limits.hpp"

#include <algorithm>

namespace troupe::kafka {

namespace {

constexpr std::int64_t creation_window_ns = 1'000'000'000;

} // namespace

void connection_limits::set(values changed) {
  const std::lock_guard lock{mutex_};
  values_ = std::move(changed);
}

std::size_t connection_limits::most_from(const std::string& host) const {
  const std::lock_guard lock{mutex_};
  return values_.by_ip.contains(host) ? values_.by_ip.at(host) : values_.per_ip;
}

std::size_t connection_limits::reserved_descriptors() const {
  const std::lock_guard lock{mutex_};
  return values_.reserved_descriptors;
}

std::int64_t connection_limits::interval_ns() const { return creation_window_ns / std::max(values_.per_second, 1); }

std::int64_t connection_limits::delay_ns(std::int64_t now_ns) const {
  const std::lock_guard lock{mutex_};
  return std::max<std::int64_t>(paid_until_ns_ + interval_ns() - creation_window_ns - now_ns, 0);
}

void connection_limits::count_connection(std::int64_t now_ns) {
  const std::lock_guard lock{mutex_};
  paid_until_ns_ = std::max(paid_until_ns_, now_ns) + interval_ns();
}

} // namespace troupe::kafka
