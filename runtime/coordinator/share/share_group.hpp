// A share group (KIP-932): its members, and the state that partition leaders store for it.
//
// Partitions are not exclusive, so a member moves to its target with its next heartbeat. Targets and deadlines are not
// stored. Every change is a record, which is replayed at once and queued in changes(). A failed command changes
// nothing.
#pragma once

#include "runtime/coordinator/consumer/change_queue.hpp"

namespace troupe::coordinator {

/// The checks that do not depend on the group.
result<void> validate(const share_command& what);
/// Whether the command creates a group that does not exist.
bool creates_group(const share_command& what);

class share_group {
public:
  void replay(const share_record& what);
  void begin(const group_context& context);
  change_queue& changes() noexcept { return changes_; }

  /// `what` has passed validate().
  result<group_answer> serve(share_command& what, const group_context& context);
  void tick(const group_context& context);
  std::int64_t due_ms() const noexcept { return std::min(due_ms_, changes_.due_ms()); }

  bool has_members() const noexcept { return !members_.empty(); }
  bool has_records() const noexcept { return epoch_ > 0 || has_members() || !states_.empty() || !snapshots_.empty(); }
  group_state state() const noexcept { return has_members() ? group_state::stable : group_state::empty; }
  /// Deletes a group without members.
  std::vector<group_record> tombstones(const std::string& id) const;

private:
  result<group_answer> on(share_heartbeat& what, const group_context& context);
  result<group_answer> on(describe_share_group& what, const group_context& context);
  result<group_answer> on(update_share_state& what, const group_context& context);
  result<group_answer> on(describe_share_offsets& what, const group_context& context);
  result<group_answer> on(alter_share_offsets& what, const group_context& context);
  result<group_answer> on(delete_share_offsets& what, const group_context& context);

  void change(const group_context& context, share_key key, share_value value);
  consumer_heartbeat_reply advance(share_heartbeat& what, const group_context& context);
  void renew_session(const std::string& member, const group_context& context);
  void remove(const std::string& member, const group_context& context);
  void assign(const group_context& context, bool have_members_changed);
  void set_state(topic_partition partition, share_value state, const std::optional<std::string>& snapshot,
                 const group_context& context);
  void add_states(const cluster_catalog::topic& topic, const group_context& context);
  share_states_reply delete_states(const std::function<bool(const topic_id&)>& matches, const group_context& context);

  std::int32_t epoch_ = 0;
  std::map<std::string, share_member> members_;
  std::map<topic_partition, share_state> states_;
  std::map<share_snapshot_key, std::string> snapshots_;
  change_queue changes_;
  std::map<std::string, partition_set> targets_;
  std::map<std::string, std::int64_t> deadlines_;
  std::int64_t catalog_version_ = -1; ///< of the targets
  std::int64_t due_ms_ = no_deadline_ms;
};

} // namespace troupe::coordinator
