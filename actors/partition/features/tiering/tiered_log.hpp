// The whole log of a partition that uses the object store: the local log, and below it what only the store has. It
// also removes the local records that the store has made unnecessary: the leader commits a local start, and every
// replica trims its log to that.
#pragma once

#include "actors/partition/log/local_replica.hpp"
#include "actors/tier/tier_service.hpp"

namespace troupe {

class tiered_log final : public whole_log {
public:
  /// The replica's own, which it gets now if it has none.
  static tiered_log& of(const partition_context& context, local_replica& replica);
  tiered_log(const partition_context& context, local_replica& replica) : context_(context), replica_(replica) {}

  offset start() const override;
  std::optional<remote_range> remote() const override;
  bool outlasts_local() const override { return context_.is_tiered(); }
  offset removable_end() const override;
  bool evict_local(offset end) const override;
  std::string_view deletion_cause() const override;
  compaction_bounds compactable() const override;
  bool knows_end_of(leader_epoch epoch) const override;
  storage::epoch_end end_offset_for(leader_epoch epoch) const override;
  leader_epoch epoch_at(offset at) const override;
  bool has_committed(producer_id producer, offset first) const override;
  void fetch_remote(const fetch_request& request, fetch_reply reply) const override;
  bool search_remote(const search_missed& search) const override;
  bool resume_remote_search(const search_missed& search) const override;
  partition_client search_remote_max_timestamp(const list_offset_request& request) const override;

  bool is_remote(offset at) const { return at >= start() && at < local().log_start(); }
  bool knows_remote_epochs() const { return manifest_ && !manifest_->epochs.empty() && context_.tier().is_tiered(); }
  tier::remote_log stored() const { return {context_.role.state.tier, manifest_}; }
  /// The manifest of the current tier state, or null. Without it, epochs below the local log are unknown.
  void set_manifest(tier::manifest_ptr committed) { manifest_ = std::move(committed); }
  /// While the store lacks what it should have, the local records stay.
  void doubt_store(bool doubts) { doubts_store_ = doubts; }
  /// A leader evicts only what a head leads to, because a recovery can lose a commit. True if that has changed.
  bool set_head_end(offset end) { return std::exchange(head_end_, end) != end; }
  /// Until then, the leader compacts only what its backup has.
  void delay_compaction(std::int64_t until_ms) { compact_all_at_ms_ = until_ms; }
  /// Removes what the metadata allow, and asks for more while the disk is filling.
  void trim_local(bool leads);
  /// In a leader.
  void on_eviction_request(offset end);
  /// Drops what was asked of this leadership.
  void resign() { checked_start_ = requested_start_ = offset{0}; }
  /// The disk is filling, and the oldest segment is worth removing but not wholly uploaded.
  bool awaits_upload_for_space() const;
  /// A follower lacks records that are not uploaded.
  bool is_upload_requested() const { return requested_start_ > context_.tier().end; }
  /// Why the store has not shown the records that are to leave the disk. Empty: there is no such problem.
  std::string eviction_problem() const;
  /// Empty unless the local log starts above the tiered end.
  std::string gap_problem() const;

private:
  struct eviction;

  void continue_eviction(bool leads);
  void follow_local_start();
  bool raise_local_start(offset end) const;
  bool is_elected() const { return context_.role.state.leader == context_.environment.self; }
  bool may_be_remote(timestamp_ms timestamp) const;
  template <class Order>
  void ask_store(Order order, request_tag tag, const partition_client& reply_to) const;
  const storage::partition_log& local() const { return replica_.log(); }

  const partition_context& context_;
  local_replica& replica_;
  tier::manifest_ptr manifest_;
  mutable std::shared_ptr<eviction> eviction_; ///< null before the first one
  mutable offset checked_start_; ///< the store has shown the records below it, so the leader may commit it
  offset requested_start_;       ///< by a follower
  bool doubts_store_ = false;
  offset head_end_{INT64_MAX};
  offset tiered_end_;            ///< at the last trim_local()
  std::int64_t evict_at_ms_ = 0; ///< the disk is measured again before more segments go
  std::int64_t compact_all_at_ms_ = 0;
};

} // namespace troupe
