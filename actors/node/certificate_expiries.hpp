// When the certificates that a node's Kafka and admin listeners present to clients expire. Thread-safe.
#pragma once

#include "runtime/metrics/registry.hpp"
#include "runtime/net/tls.hpp"

#include <map>
#include <optional>

namespace troupe {

class certificate_expiries : public std::enable_shared_from_this<certificate_expiries> {
public:
  /// Makes a listener with TLS report each certificate that it loads.
  void follow(std::string listener, std::optional<net::tls_settings>& tls) {
    if (!tls)
      return;
    tls->on_host_lost = [self = shared_from_this(), listener](const std::string& cause) {
      const std::lock_guard lock{self->mutex_};
      self->refusals_[listener] = cause;
    };
    tls->on_loaded = [self = shared_from_this(), listener = std::move(listener)](std::int64_t expiry_s) {
      const std::lock_guard lock{self->mutex_};
      self->by_listener_[listener] = expiry_s;
      self->refusals_.erase(listener);
    };
  }

  void collect(metrics::sink& to) const {
    const std::lock_guard lock{mutex_};
    if (to.family("troupe_listener_certificate_expiry_seconds", metrics::family_kind::gauge,
                  "When the certificate chain that a listener presents to clients expires, in seconds since 1970."))
      for (const auto& [listener, expiry_s] : by_listener_)
        to.sample({{"listener", listener}}, static_cast<double>(expiry_s));
  }

  /// About a refused renewal, or the first to expire from 30 days before; else empty.
  /// `peer_expiry_s` is 0 without TLS between nodes.
  std::string warning(std::int64_t peer_expiry_s, std::int64_t now_s) const;

private:
  mutable std::mutex mutex_;
  std::map<std::string, std::int64_t> by_listener_;
  std::map<std::string, std::string> refusals_; ///< by listener
};

} // namespace troupe
