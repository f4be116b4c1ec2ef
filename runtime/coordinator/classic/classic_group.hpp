// The members of one consumer group in the classic protocol: who has joined, what they agree on, and who has gone.
//
//     Empty                 -> PreparingRebalance    the first member joins
//     PreparingRebalance    -> CompletingRebalance   all have joined, or their time is over: a new generation
//                           -> Empty                 and nobody is left
//     CompletingRebalance   -> Stable                what the leader assigned is committed
//                           -> PreparingRebalance    somebody comes, goes, or does not fetch the assignment
//     Stable                -> PreparingRebalance    somebody comes, goes, or has other wishes
//
// What was agreed on is stored, and comes back by restore(); who is joining just now is not: clients join again when
// another node has taken over. Requests that wait are known by a ticket each, which is answered exactly once.
#pragma once

#include "runtime/base/random.hpp"
#include "runtime/coordinator/group_context.hpp"
#include "runtime/coordinator/group_records.hpp"
#include "runtime/coordinator/group_settings.hpp"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace troupe::coordinator {

/// What is to be done, in this order.
struct group_output {
  /// To be stored; the answer is given once it is committed.
  struct generation {
    stored_generation what;
    std::optional<given_answer> then;
  };
  std::vector<generation> store;
  std::vector<given_answer> answers; ///< to be given now
};

class classic_group {
public:
  explicit classic_group(const group_settings& settings) : settings_(&settings) {}

  /// As it was stored.
  void restore(const stored_generation& what);
  /// From now on members have their session's time to show themselves.
  void begin(moment now);

  void join(ticket who, join_group& what, random_source& ids, moment now, group_output& out);
  void sync(ticket who, const sync_group& what, moment now, group_output& out);
  errc beat(const heartbeat& what, moment now);
  /// In a stable group the answer waits for up to heartbeat::max_wait_ms, and at most a third of the session.
  void beat(ticket who, const heartbeat& what, moment now, group_output& out);
  leave_group_reply leave(const leave_group& what, moment now, group_output& out);
  /// Whether an offset may be committed; a sign of life, too.
  errc admit_commit(const member_name& who, std::int32_t generation, moment now);

  /// What was to be stored is committed.
  void stored(const stored_generation& what, moment now, group_output& out);
  /// It was refused, and is not in the log.
  void not_stored(std::int32_t generation, errc why, moment now, group_output& out);

  void tick(moment now, group_output& out);
  /// When tick() has something to do; it may be none yet.
  std::int64_t due_ms() const noexcept { return due_ms_; }

  group_state state() const noexcept { return state_; }
  const std::string& protocol_type() const noexcept { return protocol_type_; }
  /// Since when it has had no members; nothing: it never had any.
  std::optional<timestamp_ms> empty_since() const;
  /// Nobody is here or has said that he comes.
  bool is_deserted() const noexcept { return state_ == group_state::empty && announced_.empty(); }
  /// Whether a member reads the topic, as far as the members say.
  bool reads(const std::string& topic) const;
  /// The topics whose offsets must not expire. Nothing if they are not known: during a rebalance, or if the members
  /// are not consumers.
  std::optional<std::set<std::string>> topics_in_use() const;
  describe_group_reply describe() const;

  // --- migration to and from the consumer protocol ---
  /// The members as they are now, with the last assignments that were stored.
  stored_generation snapshot() const { return to_store(since_); }
  const std::vector<member_protocol>& protocols_of(const std::string& id) const { return members_.at(id).protocols; }
  /// Tells the members that wait to join again, and forgets everything.
  void dissolve(group_output& out);
  void rebalance(moment now, group_output& out) { members_changed(now, out); }

private:
  struct member {
    member_name who;
    std::string client_id;
    std::string client_host;
    std::int32_t session_timeout_ms = 0;
    std::int32_t rebalance_timeout_ms = 0;
    std::vector<member_protocol> protocols;
    bytes assignment;
    std::int64_t expires_ms = 0;
    std::optional<ticket> joining; ///< waits for the others
    std::optional<ticket> syncing; ///< waits for the leader
    std::optional<ticket> beating; ///< waits for a rebalance
    std::int64_t beat_ends_ms = 0;
    bool is_new = false;    ///< has been in no generation yet
    bool owes_sync = false; ///< has not asked for its assignment
  };
  using member_map = std::map<std::string, member>;

  // classic_group_join.cpp
  errc check_join(const join_group& what) const;
  bool is_supported(const join_group& what) const;
  void join_new(ticket who, join_group& what, random_source& ids, moment now, group_output& out);
  void add(ticket who, join_group& what, std::string id, moment now, group_output& out);
  void replace_static(ticket who, join_group& what, std::string id, moment now, group_output& out);
  void join_again(ticket who, member& known, join_group& what, moment now, group_output& out);
  void take_wishes(member& known, join_group& what);
  bool was_revoking(const member& replaced) const;
  bool goes_on_with(const member& replaced, const std::optional<std::set<std::string>>& topics) const;
  join_group_reply reply_to(const member& who) const;

  // classic_group_rebalance.cpp
  void wait_to_join(ticket who, member& known, moment now, group_output& out);
  void prepare(moment now, group_output& out);
  void complete_if_ready(moment now, group_output& out);
  void complete(moment now, group_output& out);
  bool elect();
  std::string vote() const;
  std::int64_t rebalance_timeout_ms() const;
  std::int64_t initial_delay_ms() const;
  void remove(member_map::iterator gone, errc why, group_output& out);
  void members_changed(moment now, group_output& out);
  bool expire(moment now, group_output& out);
  void end_of_wait(moment now, group_output& out);
  stored_generation to_store(timestamp_ms since) const;

  errc check(const member_name& who) const;
  errc check(const member_name& who, std::int32_t generation) const;
  const bytes& metadata_of(const member& one) const;
  std::optional<std::set<std::string>> subscription_of(const member& one) const;
  static void answer_beat(member& of, errc code, group_output& out);
  void sign_of_life(member& from, moment now) { from.expires_ms = now.ms + from.session_timeout_ms; }
  void wake_at(std::int64_t ms) { due_ms_ = due_ms_ < ms ? due_ms_ : ms; }

  static constexpr std::int64_t never_ms = std::numeric_limits<std::int64_t>::max();

  const group_settings* settings_;
  group_state state_ = group_state::empty;
  std::int32_t generation_ = 0;
  std::string protocol_type_;
  std::string protocol_;
  std::string leader_;
  timestamp_ms since_ = no_timestamp;
  member_map members_;
  std::map<std::string, std::string> instances_;  ///< static members: their ids
  std::map<std::string, std::int64_t> announced_; ///< ids that were given away, and until when they are good
  std::size_t joining_ = 0;                       ///< members that wait for the others
  std::int64_t ends_ms_ = never_ms;               ///< of joining, or of fetching the assignment
  std::int64_t extension_ms_ = 0;                 ///< of the first wait, where others keep coming
  bool waits_for_more_ = false;                   ///< the first wait of a group
  bool more_came_ = false;
  bool is_storing_ = false; ///< what the leader assigned
  bool is_agreed_ = false;  ///< the generation is stored
  std::int64_t due_ms_ = never_ms;
};

} // namespace troupe::coordinator
