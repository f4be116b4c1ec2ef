// What workers have reported about failed records, until those get their dead letters. It is not stored, so a letter
// that a new leader writes has no error. Pure.
#pragma once

#include "runtime/share/request.hpp"

#include <map>
#include <string_view>

namespace troupe::share {

class job_errors {
public:
  /// Beyond this, the errors of the highest offsets are forgotten, because letters are written from the lowest.
  static constexpr std::size_t records_max = 1'000;

  /// Each acknowledgement replaces the errors of its records, so a letter has that of the last acknowledged run.
  void note(const acknowledgement& one) {
    if (one.type == acknowledge_type::renew)
      return;
    forget(one.first, one.last + 1);
    if (one.error.empty() || one.type == acknowledge_type::accept || one.type == acknowledge_type::gap)
      return;
    by_offset_[one.first] = one.error;
    if (by_offset_.size() > records_max)
      by_offset_.erase(std::prev(by_offset_.end()));
  }

  /// Returns whether one of these records had an error.
  bool forget(offset first, offset end) {
    const auto before = by_offset_.size();
    if (first < end)
      by_offset_.erase(by_offset_.lower_bound(first), by_offset_.lower_bound(end));
    return by_offset_.size() < before;
  }

  /// Empty if there is none.
  std::string_view of(offset at) const {
    const auto found = by_offset_.find(at);
    return found == by_offset_.end() ? std::string_view{} : found->second;
  }

private:
  std::map<offset, std::string> by_offset_;
};

} // namespace troupe::share
