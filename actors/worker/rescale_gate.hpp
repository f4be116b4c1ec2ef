// Holds back an instance's input at the cuts of a rescale; see runtime/worker/rescale_cuts.hpp.
#pragma once

#include "actors/worker/instance.hpp"
#include "runtime/worker/rescale_cuts.hpp"

#include <troupe/consumer.hpp>

namespace troupe::worker {

class rescale_gate {
public:
  struct owner {
    std::function<void(client::handed_batch&)> on_batch;
    std::function<void(const client::partition_notice&)> on_notice;
    std::function<void()> wake;
  };
  using cuts_by_stage = std::map<std::int32_t, std::int64_t>;

  rescale_gate(caf::event_based_actor* self, const instance_settings& instance, owner callbacks)
      : self_(self), instance_(instance), owner_(std::move(callbacks)) {}

  /// Takes the commits of the instance's own partitions.
  void load(const client::offset_map& commits);
  /// Both pass on what lies before the cut, which looks like the end of the partition.
  void on_batch(client::handed_batch& batch);
  void on_notice(client::partition_notice notice);
  /// Nothing is passed on from now on.
  void freeze() { is_frozen_ = true; }

  /// The cuts that the next commit of this input has to keep.
  cuts_by_stage cuts_of(const client::named_partition& input) const;
  /// Time must stand still meanwhile, because earlier records may be on their way through any instance.
  bool is_closed() const { return !stages_.empty(); }

private:
  std::optional<offset> limit_of(const client::named_partition& input) const;
  void poll_later();
  void poll();
  bool has_passed(client::offset_map commits, const partition_offsets& ends);
  void end_stage();

  caf::event_based_actor* self_;
  const instance_settings& instance_;
  owner owner_;
  std::map<std::int32_t, partition_offsets> stages_;
  client::consumer_actor reader_;
  partition_offsets held_;              ///< the paused inputs, and where they continue
  std::optional<offset> forwarded_end_; ///< of its repartition partition, once all partitions have reached their cuts
  bool has_failed_ = false;
  bool is_frozen_ = false;
};

} // namespace troupe::worker
