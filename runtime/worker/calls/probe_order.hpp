// Chooses the call that probes a failing service. Pure.
//
// Probes go to the calls that have failed least often. They take turns between the newest, which finds good records
// behind a run of bad ones, and a random one, which finds them elsewhere.
#pragma once

#include "runtime/base/random.hpp"

#include <map>
#include <string>

namespace troupe::worker {

class probe_order {
public:
  /// `serial` is unique, and rises with each new call. The row key must stay in place until erase().
  void insert(std::uint64_t serial, std::int64_t failures, const std::string& row_key) {
    newest_.emplace(rank{failures, ~serial}, &row_key);
    shuffled_.emplace(rank{failures, random_source{serial}.next()}, &row_key);
  }
  void erase(std::uint64_t serial, std::int64_t failures) {
    newest_.erase({failures, ~serial});
    shuffled_.erase({failures, random_source{serial}.next()});
  }
  std::int64_t size() const { return std::ssize(newest_); }
  bool has_call_with_at_most(std::int64_t failures) const {
    return !newest_.empty() && newest_.begin()->first.first <= failures;
  }
  /// Only while it has a call.
  std::string take_turn() { return *(turns_++ % 2 == 0 ? newest_ : shuffled_).begin()->second; }

private:
  using rank = std::pair<std::int64_t, std::uint64_t>;

  std::map<rank, const std::string*> newest_;
  std::map<rank, const std::string*> shuffled_;
  std::size_t turns_ = 0;
};

} // namespace troupe::worker
