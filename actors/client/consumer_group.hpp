// The part of a consumer's state that stands between its group member and its handler: adds and removes partitions,
// orders the notices with the batches, and commits what the handler has acknowledged.
#pragma once

#include "actors/scheduler/deadline_timer.hpp"
#include "runtime/client/consumer_core.hpp"
#include <troupe/group_consumer.hpp>

namespace troupe::client {

struct consumer_group_hooks {
  std::function<consumer_core::lane_id(const named_partition&, start_point)> add_partition;
  std::function<void(offset_map, std::function<void(const error&)>)> commit;
  std::function<void(close_member)> close; ///< closes the member, and then the consumer
  std::function<void(const std::string& why)> kill_handler;
  std::function<void()> step;
};

class consumer_group {
public:
  consumer_group(caf::scheduled_actor* self, consumer_core& core, group_consumer_options options, bool handles_notices,
                 consumer_group_hooks hooks);

  void on_assigned(partitions_assigned notice);
  void on_revoked(partitions_revoked notice);
  void on_failed(const group_failed& notice);
  void on_done(rebalance_done answer);
  void handler_started(const batch_handler& handler);
  void handler_ended();
  void handed(const record_batch& batch);
  void close(std::int64_t timeout_ms);

  /// Must follow every input here and every acknowledged batch, before the core advances.
  void advance();

private:
  struct owned_partition {
    consumer_core::lane_id lane = 0;
    group_offset committed{}; ///< or being committed
    group_offset handed{};    ///< the end of the last batch
  };
  enum class awaiting : std::uint8_t { nothing, assignment, revocation };
  enum class phase : std::uint8_t { open, closing, revoking_all, closed };

  void add(const named_partition& partition, const offset_map& committed);
  void remove(const partition_set& partitions);
  partition_set owned() const;
  std::optional<group_offset> position_of(const owned_partition& partition) const;
  offset_map take_uncommitted(const partition_set& partitions);
  bool take_step();
  template <class Notice>
  void tell(Notice notice, awaiting what);
  void announce();
  void finish_assignment(const std::map<named_partition, start_point>& starts);
  void finish_revocation(offset_map offsets);
  void commit_positions();

  caf::scheduled_actor* self_;
  consumer_core& core_;
  group_consumer_options options_;
  bool handles_notices_;
  consumer_group_hooks hooks_;
  deadline_timer timer_;
  group_listener handler_;      ///< null while none runs; gets messages only if it handles notices
  bool is_handler_new_ = false; ///< it gets no batch before it has been told what the consumer owns
  std::map<named_partition, owned_partition> owned_;
  partitions_assigned latest_; ///< from the member
  bool must_announce_ = false;
  partition_set unannounced_; ///< not read until the handler has answered
  partition_set announcing_;
  std::optional<partitions_revoked> revocation_;
  std::optional<group_failed> failure_;
  awaiting awaiting_ = awaiting::nothing;
  std::uint64_t last_notice_ = 0;
  std::int64_t answer_by_ms_ = 0;
  phase phase_ = phase::open;
  std::int64_t close_by_ms_ = 0;
  std::int64_t commit_at_ms_ = 0;
  bool is_committing_ = false;
  errc commit_error_ = errc::none; ///< of the last periodic commit
};

} // namespace troupe::client
