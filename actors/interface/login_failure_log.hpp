// Logs failed logins: one line a minute for each client address and cause. Thread-safe.
#pragma once

#include "runtime/base/text.hpp"
#include "runtime/net/refusal_log.hpp"

#include <mutex>

#include <spdlog/spdlog.h>

namespace troupe {

class login_failure_log {
public:
  /// `user` is the unverified name that the client gave, if any.
  void add(std::string_view component, const std::string& host, std::string_view user, const std::string& cause,
           std::int64_t now_ns) {
    constexpr std::size_t text_max_bytes = 200;
    auto shown = printable(cause.substr(0, text_max_bytes));
    std::uint64_t repeats = 0;
    const std::lock_guard lock{mutex_};
    if (logged_.may_say(host, shown, now_ns, repeats))
      spdlog::warn("{}: failed authentication from {}{}: {}{}", component, host,
                   user.empty() ? "" : " as '" + printable(user.substr(0, text_max_bytes)) + "'", shown,
                   repeats == 0 ? "" : " (" + std::to_string(repeats) + " more since the last report)");
  }

private:
  std::mutex mutex_;
  net::refusal_log logged_;
};

} // namespace troupe
