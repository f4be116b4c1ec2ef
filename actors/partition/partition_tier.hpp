// A partition's relation to the object store across its roles. A leader first catches up with the store, which wins
// over a log that lacks what it has, and then uploads.
#pragma once

#include "actors/partition/local_replica.hpp"
#include "actors/partition/log_truncation.hpp"

namespace troupe {

class backup_loader;
class leader_uploads;

class partition_tier {
public:
  enum class readiness : std::uint8_t {
    ready,
    truncating, ///< call prepare_to_lead() again when the truncation has finished
    loading,    ///< until has_loaded()
  };

  partition_tier(const partition_context& context, local_replica& replica, log_truncation& truncation);
  ~partition_tier();

  [[nodiscard]] readiness prepare_to_lead();
  bool is_loading() const { return loader_ != nullptr; }
  /// Continues loading. True when that has just ended, and the leadership may begin.
  [[nodiscard]] bool has_loaded();
  void resign();

  /// After a change of the metadata, the options or the segments, and now and then. Not during a truncation.
  void review(bool leads);
  void check_retention();
  /// For the leader of a partition with partition_context::is_tiered().
  void delete_records(const delete_records_request& request);
  void on_read(fetch_reply& reply);

private:
  bool has_diverged() const;
  void trust_store();

  const partition_context& context_;
  local_replica& replica_;
  log_truncation& truncation_;
  std::unique_ptr<backup_loader> loader_;
  std::unique_ptr<leader_uploads> uploads_;
  bool has_warned_ = false;
};

} // namespace troupe
