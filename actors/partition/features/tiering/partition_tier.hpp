// A partition's relation to the object store across its roles. A leader first catches up with the store, which wins
// over a log that lacks what it has, and then uploads.
#pragma once

#include "actors/partition/features/tiering/tiered_log.hpp"
#include "actors/partition/log/log_truncation.hpp"
#include "actors/partition/partition_feature.hpp"

namespace troupe {

class backup_loader;
class leader_uploads;

class partition_tier : public partition_feature {
public:
  static bool is_wanted(const partition_context& context);

  explicit partition_tier(const partition_parts& parts);
  ~partition_tier() override;

  bool delays_leadership() override;
  /// Continues loading, and is true when that has just ended.
  bool wants_to_prepare(bool leads) override { return !leads && continue_loading(); }
  void resign(std::vector<append_request>& /*held*/) override { resign(); }
  void on_housekeeping(const housekeep& message) override;
  void review(bool leads) override;
  void on_eviction_request(offset end) override;
  void on_read(fetch_reply& reply) override;
  bool refuses_append(const append_request& request) override;
  bool takes_deletion(const delete_records_request& request) override;

private:
  void resign();
  void check_retention();
  /// For the leader of a partition with partition_context::is_tiered().
  void delete_records(const delete_records_request& request);
  bool continue_loading();
  bool refuses_writes() const;
  bool has_diverged() const;
  bool must_wait();
  void start_uploads();
  void resume_from_store();
  void load_backup();
  void trust_store();

  const partition_context& context_;
  local_replica& replica_;
  log_truncation& truncation_;
  tiered_log& whole_ = tiered_log::of(context_, replica_);
  std::unique_ptr<backup_loader> loader_;
  std::unique_ptr<leader_uploads> uploads_;
  bool has_warned_ = false;
  bool is_waiting_ = false;
  bool has_loaded_ = false;   ///< in this leadership
  bool replaces_log_ = false; ///< by the backup, which the loader has verified
};

} // namespace troupe
