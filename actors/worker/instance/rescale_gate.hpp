// Holds back an instance's input at the cuts of a rescale; see runtime/worker/intake/rescale_cuts.hpp.
#pragma once

#include "actors/worker/any_thread/placed_settings.hpp"
#include "runtime/worker/intake/intake.hpp"

namespace troupe::worker {

class rescale_gate {
public:
  /// Gets the stage that begins; nothing after the last one. The instance must then commit.
  using listener = std::function<void(std::optional<std::int32_t> stage)>;

  /// An instance with a repartition topic has an intake.
  rescale_gate(caf::event_based_actor* self, const instance_settings& instance, intake* lanes, listener on_stage)
      : self_(self), instance_(instance), lanes_(lanes), on_stage_(std::move(on_stage)) {}

  /// Takes the commits of the instance's own partitions.
  void load(const client::offset_map& commits);
  /// The cuts that the next commit of this input has to keep.
  cuts_by_stage cuts_of(const client::named_partition& input) const;

private:
  void begin_stage();
  void poll_later();
  void poll();
  bool has_passed(client::offset_map commits, const partition_offsets& ends);

  caf::event_based_actor* self_;
  const instance_settings& instance_;
  intake* lanes_;
  listener on_stage_;
  std::map<std::int32_t, partition_offsets> stages_;
  std::optional<partition_offsets> forwarded_ends_; ///< as they were once all partitions had reached their cuts
  bool has_failed_ = false;
};

} // namespace troupe::worker
