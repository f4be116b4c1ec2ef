#include "actors/registry_listener/login_cache.hpp"

#include "runtime/security/crypto.hpp"

namespace troupe::registry {

namespace {

/// Bounds how long a token stays valid after its signing key is withdrawn.
constexpr std::int64_t login_lifetime_ms = 60'000;
constexpr std::size_t logins_max = 10'000;

std::string login_key(const http::http_request& request) {
  return security::digest(security::scram_hash::sha_256, request.header("authorization")) + request.client.host;
}

} // namespace

std::optional<security::principal> login_cache::find(const http::http_request& request,
                                                     const metadata::image_ptr& image, timestamp_ms now) {
  auto key = login_key(request);
  const std::lock_guard lock{mutex_};
  if (&image->security() != &image_->security()) {
    entries_.clear();
    image_ = image;
  }
  auto found = entries_.find(key);
  return found != entries_.end() && now < found->second.expires ? std::optional{found->second.user} : std::nullopt;
}

void login_cache::add(const http::http_request& request, const metadata::image_ptr& image, security::principal user,
                      timestamp_ms expires, timestamp_ms now) {
  const timestamp_ms latest{now.value() + login_lifetime_ms};
  auto key = login_key(request);
  const std::lock_guard lock{mutex_};
  if (entries_.size() >= logins_max)
    entries_.clear();
  if (&image->security() == &image_->security())
    entries_[std::move(key)] = {std::move(user), expires == no_timestamp ? latest : std::min(expires, latest)};
}

} // namespace troupe::registry
