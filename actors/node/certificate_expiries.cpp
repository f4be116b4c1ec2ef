#include "actors/node/certificate_expiries.hpp"

#include "runtime/base/strings.hpp"

namespace troupe {

std::string certificate_expiries::warning(std::int64_t peer_expiry_s, std::int64_t now_s) const {
  constexpr std::int64_t day_s = 86'400;
  constexpr std::int64_t notice_s = 30 * day_s;
  std::map<std::int64_t, std::vector<std::string>> listeners; // by expiry
  if (peer_expiry_s > 0)
    listeners[peer_expiry_s].emplace_back("peer");
  const std::lock_guard lock{mutex_};
  if (!refusals_.empty())
    return refusals_.begin()->second;
  for (const auto& [listener, expiry_s] : by_listener_)
    listeners[expiry_s].push_back(listener);
  if (listeners.empty() || listeners.begin()->first - now_s > notice_s)
    return {};
  const auto& [expiry_s, names] = *listeners.begin();
  const auto days = (expiry_s - now_s + day_s - 1) / day_s;
  auto when = days > 1 ? "expires within " + std::to_string(days) + " days" : "expires within a day";
  return "the certificate chain " + (expiry_s <= now_s ? "has expired" : when)
         + " (listeners: " + strings::join(names, ", ")
         + "): replace its files, for example with `troupe cert node --force`; if the CA expires, create a new one in "
           "another "
           "directory, then (1) add it to ca.pem on all nodes and clients, (2) give each node a certificate from it, "
           "and (3) remove the old CA";
}

} // namespace troupe
