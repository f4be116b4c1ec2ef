// Logs connections that are closed for an invalid request: one line a minute for each client address and kind of cause.
// Thread-safe.
#pragma once

#include "runtime/base/text.hpp"
#include "runtime/net/refusal_log.hpp"

#include <mutex>

#include <spdlog/spdlog.h>

namespace troupe::kafka {

class invalid_request_log {
public:
  void add(const std::string& host, const std::string& cause, std::int64_t now_ns) {
    constexpr std::size_t text_max_bytes = 300;
    auto shown = printable(cause.substr(0, text_max_bytes));
    auto kind = shown;
    std::erase_if(kind, [](char c) { return c == '-' || (c >= '0' && c <= '9'); }); // sizes and versions
    std::uint64_t repeats = 0;
    const std::lock_guard lock{mutex_};
    if (logged_.may_say(host, kind, now_ns, repeats))
      spdlog::warn("kafka_listener: closing the connection from {} after an invalid request: {}{}", host, shown,
                   repeats == 0 ? "" : " (" + std::to_string(repeats) + " more since the last report)");
  }

private:
  std::mutex mutex_;
  net::refusal_log logged_;
};

} // namespace troupe::kafka
