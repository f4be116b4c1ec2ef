// Finds the watermark that an actor's instances share (runtime/worker/shared_watermark.hpp). Part of a placed actor.
#pragma once

#include "actors/worker/placed_settings.hpp"
#include "runtime/metadata/image.hpp"
#include "runtime/worker/shared_watermark.hpp"

namespace troupe::worker {

/// To an instance. It holds once the instance has handled its repartition partition up to that end.
struct watermark_found {
  std::int64_t time_ms = 0;
  end_offsets repartition_ends{};
  bool is_all_input_read = false; ///< by every instance
};

class watermark_poll {
public:
  struct owner {
    /// The current metadata; null if no instance uses event time now.
    std::function<metadata::image_ptr()> image_if_needed;
    std::function<void(const watermark_found&)> on_found;
  };

  watermark_poll(caf::event_based_actor* self, std::shared_ptr<const placed_settings> actor, owner events)
      : self_(self), actor_(std::move(actor)), owner_(std::move(events)) {}

  /// It polls until the actor ends. A poll that fails has an empty result.
  void start();

private:
  using ends_callback = std::function<void(std::optional<end_offsets>)>;

  void poll();
  void finish(const watermark_found& found);
  void on_commits(const client::offset_map& commits);
  void list_ends(const std::vector<std::string>& topics, bool read_committed, const ends_callback& done);

  caf::event_based_actor* self_;
  std::shared_ptr<const placed_settings> actor_;
  owner owner_;
  metadata::image_ptr image_;
};

} // namespace troupe::worker

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::worker::watermark_found)
