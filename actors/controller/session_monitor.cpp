#include "actors/controller/session_monitor.hpp"

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

struct verdict_words {
  const char* label;
  const char* reason;
};

/// In the order of silence_verdict.
constexpr std::array<verdict_words, 6> verdict_table{{
    {"dead", "its process has ended"},
    {"silent", "its session has expired"},
    {"own_broker", "it runs in this process"},
    {"last_broker", "no other broker could take over"},
    {"needed", "it is still connected, and partitions need it for min.insync.replicas"},
    {"controller_cut_off", "another controller still reaches it"},
}};

} // namespace

void session_monitor::update(const metadata::controller_core& core, std::int64_t configured_timeout_ms,
                             std::int64_t now_ms) {
  static_assert(verdict_table.size() == verdict_count);
  std::lock_guard lock{mutex_};
  auto spared_before = std::exchange(spared_, {});
  for (const auto& one : core.silent_brokers(now_ms)) {
    auto index = static_cast<std::size_t>(one.verdict);
    if (metadata::leads_to_fencing(one.verdict)) {
      ++verdicts_[index];
      spdlog::warn("controller: broker {} is unavailable and has been fenced: {}", one.node.value(),
                   verdict_table[index].reason);
    } else if (spared_.insert(one.node); !spared_before.contains(one.node)) {
      ++verdicts_[index];
      spdlog::warn("controller: broker {} sends no heartbeats, but stays in service: {}", one.node.value(),
                   verdict_table[index].reason);
    }
  }
  auto before = std::exchange(timeouts_ms_, {});
  core.image()->for_each_broker([&](const metadata::broker& b) {
    auto timeout_ms = timeouts_ms_[b.node] = core.session_timeout_ms(b.node, now_ms);
    if (timeout_ms > configured_timeout_ms && before[b.node] <= configured_timeout_ms)
      spdlog::warn("controller: heartbeats of broker {} keep being late: its session timeout is now {} ms; check the "
                   "network between that broker and this node, and the CPU load of both",
                   b.node.value(), timeout_ms);
  });
}

void session_monitor::count_stall(std::int64_t stall_ms) {
  std::lock_guard lock{mutex_};
  stalled_ms_ += stall_ms;
}

void session_monitor::resign() {
  std::lock_guard lock{mutex_};
  timeouts_ms_.clear();
  spared_.clear();
}

void session_monitor::collect(metrics::sink& to) const {
  std::lock_guard lock{mutex_};
  if (!timeouts_ms_.empty()
      && to.family("troupe_controller_session_timeout_seconds", metrics::family_kind::gauge,
                   "On the active controller: the current session timeout of a broker."))
    for (auto [node, timeout_ms] : timeouts_ms_)
      to.sample({{"broker", std::to_string(node.value())}}, static_cast<double>(timeout_ms) / 1000);
  auto by_reason = [&](std::string_view name, std::string_view help, bool fenced) {
    if (to.family(name, metrics::family_kind::counter, help))
      for (std::size_t i = 0; i < verdict_count; ++i)
        if (metadata::leads_to_fencing(static_cast<metadata::silence_verdict>(i)) == fenced)
          to.sample({{"reason", verdict_table[i].label}}, static_cast<double>(verdicts_[i]));
  };
  by_reason("troupe_controller_fencings_total",
            "Brokers that this controller has fenced because they were dead or silent.", true);
  by_reason("troupe_controller_fencings_avoided_total",
            "Expired sessions for which this controller did not fence the broker at once.", false);
  to.counter("troupe_controller_stalled_seconds_total",
             "Time for which the active controller ran late. It does not count against sessions.",
             static_cast<double>(stalled_ms_) / 1000);
}

} // namespace troupe
