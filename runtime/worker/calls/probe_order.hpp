// Chooses the call that probes a paused service. Pure.
//
// Probes prefer the calls that have failed least often. They take turns between the newest, which finds good records
// behind a run of bad ones, a random one, which finds them within it, and the caller's usual order.
#pragma once

#include "runtime/base/random.hpp"

#include <array>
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
  /// `usual` is one of the inserted row keys.
  std::string take_turn(const std::string& usual) {
    const std::array choices{newest_.begin()->second, &usual, newest_.begin()->second, shuffled_.begin()->second};
    return *choices[turns_++ % choices.size()];
  }

private:
  using rank = std::pair<std::int64_t, std::uint64_t>;

  std::map<rank, const std::string*> newest_;
  std::map<rank, const std::string*> shuffled_;
  std::size_t turns_ = 0;
};

} // namespace troupe::worker
