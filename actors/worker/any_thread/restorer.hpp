// Reads an instance's changelog into a copy of its stores. Part of the state of an instance or a standby.
#pragma once

#include "actors/worker/any_thread/placed_settings.hpp"
#include "runtime/worker/state/changelog_copy.hpp"

#include <troupe/consumer.hpp>

#include <mutex>

namespace troupe::worker {

/// Of the consumer in front of a step_driver, which times its handler itself.
client::consumer_options step_consumer_options(client::consumer_options options);
/// A read_committed consumer that hands its batches to `self`. `is_merged`: each partition may hold a few fetches.
result<client::consumer_actor> spawn_reader(caf::event_based_actor* self, const cluster_access& cluster,
                                            std::vector<client::assignment> assignments, bool is_merged = false);
/// Each ends with the other. The reader is stopped first, or it would log the end of its handler as a failure.
void link_to_reader(caf::event_based_actor* self, const client::consumer_actor& reader);

/// Thread-safe, so that an instance can take over from a standby that is still running.
class restorer {
public:
  restorer(std::shared_ptr<const placed_settings> actor, std::int32_t instance, topic_id changelog)
      : actor_(std::move(actor)), instance_(instance), changelog_(changelog) {}

  /// Continues the standby's copy, or else what the node has on disk. Returns where to read. It may block.
  result<client::assignment> open(restorer* standby = nullptr);
  /// Errors end the restore, and have a complete message. Both do nothing once the copy is taken.
  result<void> on_batch(const client::record_batch& records);
  result<void> on_notice(const client::partition_notice& notice);

  offset next() const;
  std::unique_ptr<changelog_copy> take();

private:
  /// Leaves no copy if the state is to be in memory after all.
  result<void> open_on_disk();

  std::shared_ptr<const placed_settings> actor_;
  std::int32_t instance_;
  topic_id changelog_;
  mutable std::mutex mutex_;
  std::unique_ptr<changelog_copy> copy_;
  bool is_taken_ = false;
};

} // namespace troupe::worker
