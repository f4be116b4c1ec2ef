// A partition's relation to the object store across its roles. A leader first catches up with the store, which wins
// over a log that lacks what it has, and then uploads.
#pragma once

#include "actors/partition/log/local_replica.hpp"
#include "actors/partition/log/log_truncation.hpp"

namespace troupe {

class backup_loader;
class leader_uploads;

class partition_tier {
public:
  enum class readiness : std::uint8_t {
    ready,
    truncating, ///< call prepare_to_lead() again when the truncation has finished
    loading,    ///< it waits for the store: call prepare_to_lead() again after has_loaded()
  };

  partition_tier(const partition_context& context, local_replica& replica, log_truncation& truncation);
  ~partition_tier();

  [[nodiscard]] readiness prepare_to_lead();
  bool is_loading() const { return loader_ != nullptr || is_waiting_; }
  /// Continues loading. True when that has just ended.
  [[nodiscard]] bool has_loaded();
  /// Whether the leader must resign and prepare again, to adopt a newer head.
  [[nodiscard]] bool begins_pause();
  void resign();

  /// After a change of the metadata, the options or the segments, and now and then. Not during a truncation.
  void review(bool leads);
  void check_retention();
  /// For the leader of a partition with partition_context::is_tiered().
  void delete_records(const delete_records_request& request);
  void on_read(fetch_reply& reply);

private:
  bool has_diverged() const;
  bool must_wait();
  void start_uploads();
  void resume_from_store();
  readiness load_backup();
  void trust_store();

  const partition_context& context_;
  local_replica& replica_;
  log_truncation& truncation_;
  std::unique_ptr<backup_loader> loader_;
  std::unique_ptr<leader_uploads> uploads_;
  bool has_warned_ = false;
  bool is_waiting_ = false;
  bool has_paused_ = false;
  bool has_loaded_ = false;   ///< in this leadership
  bool replaces_log_ = false; ///< by the backup, which the loader has verified
};

} // namespace troupe
