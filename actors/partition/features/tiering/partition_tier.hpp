// A partition's relation to the object store across its roles. A leader first catches up with the store, which wins
// over a log that lacks what it has, and then uploads.
#pragma once

#include "actors/partition/features/tiering/tiered_log.hpp"
#include "actors/partition/log/log_truncation.hpp"
#include "actors/partition/partition_feature.hpp"

namespace troupe {

class backup_loader;
class leader_uploads;

class partition_tier final : public partition_feature {
public:
  static bool is_wanted(const partition_context& context);

  explicit partition_tier(const partition_parts& parts);
  ~partition_tier() override;

  bool delays_leadership() override;
  /// A leader pauses to adopt a newer head. Otherwise this continues loading, and is true when that has just ended.
  bool wants_to_prepare(bool leads) override { return leads ? begins_pause() : has_loaded(); }
  void resign(std::vector<append_request>& held) override;
  void on_housekeeping(const housekeep& message) override;
  void review(bool leads) override;
  void on_read(fetch_reply& reply) override;
  bool takes_deletion(const delete_records_request& request) override;

private:
  bool has_loaded();
  bool begins_pause();
  bool has_diverged() const;
  bool must_wait();
  void start_uploads();
  void resume_from_store();
  void load_backup();
  void trust_store();

  const partition_context& context_ = parts_.context;
  local_replica& replica_ = parts_.replica;
  log_truncation& truncation_ = parts_.truncation;
  tiered_log whole_{context_, replica_};
  std::unique_ptr<backup_loader> loader_;
  std::unique_ptr<leader_uploads> uploads_;
  bool has_warned_ = false;
  bool is_waiting_ = false;
  bool has_paused_ = false;
  bool has_loaded_ = false;   ///< in this leadership
  bool replaces_log_ = false; ///< by the backup, which the loader has verified
};

} // namespace troupe
