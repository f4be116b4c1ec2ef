#include "actors/security/jwks_source.hpp"

#include "runtime/security/text.hpp"

#include <pthread.h>
#include <spdlog/spdlog.h>

namespace troupe::security {

namespace {

/// Bounds the load that tokens with unknown keys can put on the identity provider.
constexpr std::chrono::milliseconds jwks_retry_interval{5'000};

} // namespace

jwks_source::jwks_source(http_request location, token_policy policy, std::chrono::milliseconds refresh_interval)
    : location_(std::move(location)), policy_(std::move(policy)), refresh_interval_(refresh_interval) {
  policy_.on_unknown_key = [is_stale = is_stale_] { *is_stale = true; };
}

result<void> jwks_source::start() {
  auto loaded = reload();
  if (!loaded && path_of_url(location_.url))
    return fail(errc::invalid_config, "sasl_oauthbearer_jwks_endpoint_url: " + loaded.error().detail);
  report(loaded);
  refresher_ = std::jthread{[this](const std::stop_token& stop) { run(stop); }};
  return {};
}

std::shared_ptr<const token_validator> jwks_source::validator() const {
  std::lock_guard lock{mutex_};
  return validator_;
}

result<std::string> jwks_source::fetch() const {
  if (auto path = path_of_url(location_.url))
    return read_small_file(*path);
  auto response = http_fetch(location_);
  if (!response)
    return fail(std::move(response));
  if (response->status != 200)
    return fail(errc::io_error,
                "HTTP status " + std::to_string(response->status)
                    + (response->status / 100 == 3 ? ": too many redirects, or one without a target" : ""));
  return std::move(response->body);
}

result<void> jwks_source::reload(const http_request* location) {
  const std::lock_guard loading{load_mutex_};
  if (location)
    location_ = *location;
  auto parsed = fetch().and_then([this](const std::string& text) { return token_validator::parse(text, policy_); });
  if (!parsed)
    return fail(std::move(parsed));
  std::lock_guard lock{mutex_};
  validator_ = std::move(*parsed);
  return {};
}

void jwks_source::report(const result<void>& outcome) {
  if (!outcome && !is_failing_)
    spdlog::error("oauth: cannot load the JWKS: {}; retrying, and {} meanwhile", outcome.error().detail,
                  validator() ? "using the previous keys" : "rejecting all tokens");
  else if (outcome && is_failing_)
    spdlog::info("oauth: loaded the JWKS");
  is_failing_ = !outcome;
}

void jwks_source::run(const std::stop_token& stop) {
  ::pthread_setname_np(::pthread_self(), "troupe-jwks");
  std::mutex own;
  std::unique_lock lock{own};
  std::condition_variable_any timer;
  auto tick = std::min(jwks_retry_interval, refresh_interval_);
  for (auto age = tick; !timer.wait_for(lock, stop, tick, [&] { return stop.stop_requested(); }); age += tick)
    if (is_stale_->exchange(false) || is_failing_ || age >= refresh_interval_) {
      report(reload());
      age = {};
    }
}

} // namespace troupe::security
