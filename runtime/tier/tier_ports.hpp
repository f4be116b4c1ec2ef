// What the cores of this module need of their owner.
#pragma once

#include "runtime/base/clock.hpp"
#include "runtime/object_store/object_store.hpp"
#include "runtime/tier/tier_board.hpp"
#include "runtime/tier/tier_options.hpp"

namespace troupe::tier {

/// How long a leader waits for the store before it serves without it.
constexpr std::int64_t store_patience_ms = 5'000;

struct tier_ports {
  /// Its completions run on the owner's thread, never after the core's end, and the owner calls advance() after each.
  objects::object_store& store;
  const clock_port& clock;
  const tier_options& options;
  tier_board& board;

  std::int64_t now_ms() const { return clock.monotonic_ns() / ns_per_ms; }
};

/// Runs one step of a core at a time, and pauses after a failure.
class step_pacer {
public:
  explicit step_pacer(const tier_ports& ports) : ports_(ports) {}

  bool may_begin() const { return !is_busy_ && ports_.now_ms() >= retry_at_ms_; }
  /// When a step that is due at `at_ms` can begin; INT64_MAX while one runs.
  std::int64_t earliest_ms(std::int64_t at_ms) const { return is_busy_ ? INT64_MAX : std::max(at_ms, retry_at_ms_); }
  bool is_busy() const { return is_busy_; }
  /// The last failure, until clear() is called.
  const std::string& problem() const { return problem_; }
  void clear() {
    failures_ = 0;
    problem_.clear();
  }

  /// Begins a step. The returned completion ends it, and passes a success on to `next`.
  template <class T, class Next>
  objects::completion<T> then(Next next) {
    is_busy_ = true;
    return [this, next = std::move(next)](result<T> outcome) {
      is_busy_ = false;
      if (!outcome)
        note_failure(outcome.error());
      else if constexpr (std::is_void_v<T>)
        next();
      else
        next(std::move(*outcome));
    };
  }

  void note_failure(const error& why) {
    constexpr int quiet_retries = 4;
    retry_at_ms_ = ports_.now_ms() + retry_pause_ms(++failures_);
    if (why == errc::offset_not_available && failures_ <= quiet_retries) // compaction or retention took a segment
      return;
    problem_ = why.detail.empty() ? why.message() : why.detail;
    ports_.board.write_failures.add();
  }

private:
  const tier_ports& ports_;
  bool is_busy_ = false;
  int failures_ = 0;
  std::int64_t retry_at_ms_ = 0;
  std::string problem_;
};

} // namespace troupe::tier
