// Has the object store show that it holds a range of records, just before their local copy is removed.
//
// It reads the manifest, the pages and the footer of each data object. None of them comes from a cache.
#pragma once

#include "runtime/tier/catalog.hpp"
#include "runtime/tier/tier_ports.hpp"

namespace troupe::tier {

class presence_check {
public:
  explicit presence_check(const tier_ports& ports) : ports_(ports) {}

  /// False while a check runs, and for a pause after one has failed.
  bool may_begin() const { return pacer_.may_begin(); }
  bool is_running() const { return pacer_.is_busy(); }
  /// Checks the offsets from `from` up to `end`, which `state` has. Stops at the first failure.
  void begin(const metadata::tier_state& state, offset from, offset end);
  offset wanted_end() const { return wanted_end_; }
  /// How far the check has come. no_offset unless it has made progress since the last call, and within seconds.
  offset take_shown_end();
  /// The last failure, for as long as checks are repeated and fail.
  std::string problem() const;

private:
  template <class T, class Next>
  objects::completion<T> step(Next next);
  void check_next();

  const tier_ports& ports_;
  manifest listed_;
  part_list page_;
  offset wanted_end_;
  offset shown_end_;
  std::int64_t shown_until_ms_ = 0;
  std::int64_t problem_until_ms_ = 0;
  step_pacer pacer_{ports_};
};

} // namespace troupe::tier
