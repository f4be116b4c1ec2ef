// Shares the concurrency of one task between keys. Pure.
//
// A free slot goes to the key with the fewest running attempts, and keys with equally many take turns. Keys whose last
// attempt has failed leave a quarter of the slots to the others, which therefore need not wait for a timeout.
// In turn, repeats have the first claim to a quarter of the slots, so that they need not wait behind a backlog.
// That claim rests while attempts fail: it may then be a run of bad records, and their repeats would keep out the good.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>

namespace troupe::worker {

class task_slots {
public:
  enum class use : std::uint8_t { ended, idle, queued, running };

  /// A new call comes from `ended`. An attempt has failed if its call goes from `running` to `idle`.
  void change(const std::string& row_key, std::int64_t made_ms, use from, use to);
  /// Beside change(), for a call that has failed before and gets the first claim. It has been due since `due_ms`.
  void change_repeat(const std::string& row_key, std::int64_t due_ms, use from, use to);
  /// Before any call is queued: the key counts as failing until one of its attempts succeeds.
  void presume_failing(const std::string& row_key);
  /// The row key of the queued call to start now, if one may.
  std::optional<std::string> next(int concurrency) const;
  bool has_calls() const noexcept { return !lanes_.empty(); }

private:
  struct lane {
    std::set<std::pair<std::int64_t, std::string>> queued; ///< by age
    int calls = 0;
    int running = 0;
    std::uint64_t turn = 0;
    bool is_failing = false;
  };
  /// Running attempts, turn, and the oldest queued call.
  using rank = std::tuple<int, std::uint64_t, std::pair<std::int64_t, std::string>>;
  struct lane_group {
    std::set<rank> ready;
    int running = 0;
  };

  lane_group& group_of(const lane& one) { return one.is_failing ? failing_ : healthy_; }
  bool has_room_for_failing(int concurrency) const;
  std::optional<std::string> claiming_repeat(int concurrency) const;

  std::map<std::string, lane> lanes_; ///< by key
  lane_group healthy_;
  lane_group failing_;
  std::uint64_t turns_ = 0;
  std::set<std::pair<std::int64_t, std::string>> queued_repeats_; ///< the one that has been due longest comes first
  int running_repeats_ = 0;
  std::uint64_t repeat_turn_ = 0; ///< the latest in which a repeat started
  std::int64_t successes_ = 0;    ///< attempts that have ended their call since the last one failed
};

} // namespace troupe::worker
