#include "runtime/object_store/credentials/credential_cache.hpp"

#include <algorithm>

namespace troupe::objects {

namespace {

constexpr std::int64_t refresh_early_ms = 15 * std::int64_t{60'000};
/// Between reads of a file, and the least time between requests to a service.
constexpr std::int64_t refresh_min_ms = 1'000;
/// For credentials in their last 15 minutes, and at most for a source that keeps failing.
constexpr std::int64_t refresh_again_ms = 30'000;

std::int64_t refresh_interval_ms(const result<credentials>& current, std::int64_t now_ms) {
  if (!current || !current->expires_at_ms)
    return refresh_min_ms;
  auto left_ms = *current->expires_at_ms - now_ms;
  return std::max(left_ms - refresh_early_ms, std::clamp(left_ms / 2, refresh_min_ms, refresh_again_ms));
}

} // namespace

bool credential_cache::is_usable(std::int64_t now_ms) const {
  return current_ && (!current_->expires_at_ms || now_ms < *current_->expires_at_ms);
}

void credential_cache::request(receiver receive, bool is_refused) {
  std::unique_lock lock{mutex_};
  auto now_ms = clock_.wall().value();
  auto is_older_than = [&](std::int64_t age_ms) {
    return !refreshed_at_ms_ || std::abs(now_ms - *refreshed_at_ms_) >= age_ms;
  };
  auto is_local = current_ && !current_->expires_at_ms;
  auto must_wait = (is_refused || !is_usable(now_ms))
                   && (is_local || is_older_than(current_ ? refresh_min_ms : refresh_interval_ms_));
  if ((must_wait || is_older_than(refresh_interval_ms_)) && !std::exchange(is_refreshing_, true))
    refresher_.post([this] { refresh(); });
  if (must_wait) {
    waiting_.push_back(std::move(receive));
    return;
  }
  auto current = current_;
  lock.unlock();
  receive(current);
}

void credential_cache::refresh() {
  auto obtained = obtain_();
  std::unique_lock lock{mutex_};
  auto now_ms = clock_.wall().value();
  auto has_failed_again = !obtained && !current_ && refreshed_at_ms_;
  // The old credentials outlast a service that is down and a file that is being rewritten.
  if (obtained || !is_usable(now_ms))
    current_ = std::move(obtained);
  refreshed_at_ms_ = now_ms;
  refresh_interval_ms_ =
      has_failed_again ? std::min(2 * refresh_interval_ms_, refresh_again_ms) : refresh_interval_ms(current_, now_ms);
  is_refreshing_ = false;
  auto current = current_;
  auto waiting = std::exchange(waiting_, {});
  lock.unlock();
  for (const auto& receive : waiting)
    receive(current);
}

} // namespace troupe::objects
