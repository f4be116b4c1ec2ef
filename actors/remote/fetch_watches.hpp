// Who waits for more of which partition: a pure core. A node lets one request wait for many partitions, but
// the answers of a connection come in order, and a request that waits cannot be changed. So waiting goes by
// rounds: each asks, on a connection of its own, for all partitions that no other round asks for. A request names one
// rack: who reads from a follower, which wants to hear it, and who reads from a leader, which would send him away for
// it, are in different rounds.
//
// What a round brings is kept for the reader that it wakes, so that it need not travel twice.
//
// A round that has a fetch session is resumed after each response. That takes time only for the partitions that join or
// leave it.
#pragma once

#include "actors/remote/partition_calls.hpp"
#include "runtime/base/limits.hpp"

#include <compare>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace troupe::remote {

/// A reader of a partition.
struct watcher {
  topic_partition partition;
  caf::actor_id client = 0;

  friend auto operator<=>(const watcher&, const watcher&) = default;
};

struct fetch_watches_options {
  /// Answers that are kept for readers that have been woken, together. What does not fit is fetched again.
  std::size_t kept_max_bytes = 16 * limits::mib;
};

class fetch_watches {
public:
  using round_number = std::uint64_t;

  /// Somebody who is to be told that there is more.
  struct wakeup {
    partition_client to;
    request_tag tag;
  };

  /// How a resumed round differs from its last request.
  struct round_changes {
    std::vector<awaited_partition> wanted;
    wire::fetch_request request; ///< with the rack, the isolation level and the partitions to forget
  };

  fetch_watches() = default;
  explicit fetch_watches(fetch_watches_options options) : options_(options) {}

  /// The reader waits for anything from `from` on. Takes the place of what it waited for before.
  void watch(const watcher& who, const partition_ref& partition, const fetch_request& request, offset from);
  /// The reader asks again: it waits no longer. The answer, if there is one already.
  std::optional<fetch_reply> take(const watcher& who, const fetch_request& request);
  /// The reader has gone.
  void forget(caf::actor_id client);

  /// Somebody is in no round.
  bool has_idle() const;
  /// What the next round asks for, each partition once, all for the same rack; empty: nothing.
  std::vector<awaited_partition> begin(round_number round);
  /// What it brought; an error: nothing. Whoever is not woken waits for the next round.
  std::vector<wakeup> end(round_number round, result<wire::fetch_response>& answer);
  /// Instead of begin(): continues the round that has just ended, and adds the idle readers that fit. Returns nothing
  /// if it has no reader, or if it `yields` and a reader with another rack or isolation level is waiting.
  std::optional<round_changes> resume(round_number round, bool yields);

  std::size_t size() const noexcept { return watches_.size(); }
  std::size_t kept_bytes() const noexcept { return kept_bytes_; }

private:
  struct entry {
    partition_ref partition;
    read_point point;
    request_tag tag;
    partition_client reply_to;
    round_number round = 0; ///< 0: in none
    std::optional<fetch_reply> kept;
    std::string client_rack; ///< that is named; empty: none
  };
  using entries = std::map<watcher, entry>;

  struct round_state {
    std::string client_rack;
    bool read_committed = false;
    bool has_ended = false;
    bool has_ambiguous_name = false; ///< of two topics; a session that uses names would confuse them
    std::size_t readers = 0;
    std::map<topic_partition, awaited_partition> asked{};
    std::set<topic_partition> changed{};             ///< since the last request
    std::map<std::string, std::set<topic_id>> ids{}; ///< responses before version 13 only name the topic
  };

  entries::iterator drop(entries::iterator which);
  void leave_round(entries::value_type& reader);
  template <class F>
  void for_each_reader(round_number round, const topic_partition& partition, F&& f);
  void dissolve_ended_rounds();
  round_changes fill(round_number round);
  void give(entries::value_type& reader, const fetch_reply& reply, std::vector<wakeup>& woken);

  fetch_watches_options options_;
  entries watches_;
  std::map<watcher, std::uint64_t> idle_; ///< neither woken nor in a round; with the order of arrival
  std::uint64_t arrivals_ = 0;
  std::map<round_number, round_state> rounds_;
  std::size_t kept_bytes_ = 0;
};

} // namespace troupe::remote
