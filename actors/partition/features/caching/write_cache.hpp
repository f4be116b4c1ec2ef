// Write caching for one replica: holds its permit, and tells when its cached batches are to be synced. It exists only
// while the replica caches, and afterwards until those batches are durable.
#pragma once

#include "actors/partition/log/deferred_sync.hpp"
#include "actors/partition/partition_feature.hpp"
#include "actors/scheduler/deadline_timer.hpp"

#include <deque>
#include <functional>
#include <optional>

namespace troupe {

class write_cache : public deferred_sync {
public:
  /// Whether the replica may cache now. If so, it has the permit that a write_cache then owns.
  static bool acquire(const partition_context& context);

  /// `sync` is called when the oldest batch has waited long enough. It must call sync_requested().
  write_cache(const partition_context& context, std::function<void()> sync);
  write_cache(const write_cache&) = delete;
  write_cache& operator=(const write_cache&) = delete;
  ~write_cache() override;

  void open(const storage::partition_log& log) override;
  bool keep(const storage::partition_log& log, const bytes& batch, const storage::batch_facts& facts) override;
  bool add(const storage::batch_facts& facts, std::size_t size_bytes, std::optional<std::int64_t> exposed_ms) override;
  void synced(offset end) override;
  bool take_kept() override;
  offset kept_end() const override { return unkept_.empty() ? offset{INT64_MAX} : unkept_.front().base; }

private:
  /// Shared with the spool's writer.
  struct outcomes;
  struct unkept_batch {
    offset base;
    std::uint64_t number = 0;
  };

  /// Sets the timer unless it is.
  bool is_sync_due();

  const partition_context& context_;
  std::function<void()> sync_;
  std::shared_ptr<outcomes> outcomes_;
  std::deque<unkept_batch> unkept_;
  std::uint64_t queued_ = 0;
  std::uint64_t failed_ = 0; ///< the batches up to this number wait for their sync
  deadline_timer timer_;
};

/// Gives the replica a write_cache while the topic and the node allow one, and notes its log while there is no leader.
class caching_feature final : public partition_feature {
public:
  static bool is_wanted(const partition_context& context);
  /// For every new actor. Returns whether an unclean stop may have lost cached records of this replica.
  static bool take_over(const partition_context& context, bool revived);
  /// Then: gives the replica what the spool has for it. Returns whether there was any.
  static bool resume(const partition_context& context, local_replica& replica);
  explicit caching_feature(const partition_parts& parts) : parts_(parts) {}

  void note_lost_cache() { lost_cache_ = true; }

  void on_assignment(bool is_new_role) override;
  void on_options() override;
  void on_housekeeping(const housekeep& /*message*/) override;

private:
  const partition_parts parts_;
  bool lost_cache_ = false; ///< and the replica has not been in the ISR since
};

} // namespace troupe
