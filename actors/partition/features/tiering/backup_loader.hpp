// Completes the log of an elected leader from the object store: after a restore, or after the loss of every replica. It
// loads a partition's backup, and closes the transactions whose markers the store lacks. The leadership
// begins afterwards, and followers copy from it as usual.
#pragma once

#include "actors/partition/features/tiering/tiered_log.hpp"

namespace troupe {

class backup_loader {
public:
  /// Whether a cluster link has discarded records that the backup has. The leader then writes the backup again.
  static bool is_superseded(const partition_context& context);
  static bool is_needed(const partition_context& context, const local_replica& replica);

  backup_loader(const partition_context& context, local_replica& replica, const tiered_log& whole);
  backup_loader(const backup_loader&) = delete;
  backup_loader& operator=(const backup_loader&) = delete;
  ~backup_loader();

  /// True once the log is complete and durable. To be called when it has become durable, and now and then.
  [[nodiscard]] bool advance();
  /// After that: the log is of no use to build on, and the whole backup is readable. It is to be loaded into an empty
  /// log.
  bool replaces_log() const { return phase_ == phase::verified; }
  void on_read(fetch_reply& reply);

private:
  enum class phase : std::uint8_t { comparing, verifying, verified, copying, closing, done };

  void compare();
  void request(offset from, std::uint32_t max_bytes);
  void append(const std::vector<bytes>& slices);
  std::optional<bool> outcome_of(producer_id producer, offset first) const;
  bool knows_outcomes() const;
  void close_transactions(const std::vector<record::aborted_transaction>& aborted);
  void report(const std::string& problem);
  bool is_restored() const;
  const storage::partition_log& log() const { return replica_.log(); }

  const partition_context& context_;
  local_replica& replica_;
  const tiered_log& whole_;
  phase phase_;
  offset verified_end_;
  std::uint64_t round_;
  bool is_reading_ = false;
  bool has_problem_ = false;
  std::int64_t retry_at_ms_ = 0;
};

} // namespace troupe
