// Each listener with TLS calls this about once a second.
#pragma once

#include "runtime/net/tls.hpp"

#include <spdlog/spdlog.h>

namespace troupe {

/// Reloads files that have changed and logs the outcome. True if new certificates are now in use.
inline bool reload_certificates(const net::tls_context& tls, std::string_view component) {
  auto reloaded = tls.reload();
  if (!reloaded)
    spdlog::warn("{}: keeping the previous TLS certificates: {}", component, reloaded.error().detail);
  else if (*reloaded)
    spdlog::info("{}: reloaded the TLS certificates", component);
  return reloaded.value_or(false);
}

} // namespace troupe
