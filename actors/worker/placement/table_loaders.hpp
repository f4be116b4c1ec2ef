// Keeps an actor's tables up to date on one node. Part of a placed actor's state.
#pragma once

#include "actors/supervision/supervisor.hpp"
#include "actors/worker/any_thread/placed_settings.hpp"
#include "runtime/metadata/image.hpp"
#include "runtime/worker/intake/shared_table.hpp"

namespace troupe::worker {

/// From a loader to its placed actor: it has read every partition to its end, or cannot go on.
struct table_loaded {
  std::shared_ptr<const shared_table> table;
  error what{};
};

class table_loaders {
public:
  table_loaders(caf::event_based_actor* self, supervision::supervisor& children,
                std::shared_ptr<const placed_settings> actor)
      : self_(self), children_(children), actor_(std::move(actor)) {}

  /// Starts the loaders, and follows new partitions. A topic that was created again gets a new table. All must exist.
  void follow(const metadata::metadata_image& image);
  void on(const table_loaded& notice);

  /// What keeps instances from running: busy while a table is read for the first time.
  error obstacle() const;
  shared_tables tables() const;

private:
  struct loader {
    topic_id topic;
    std::size_t partitions = 0;
    std::shared_ptr<shared_table> table{};
    supervision::child_id id = 0;
    error obstacle{};
  };

  caf::event_based_actor* self_;
  supervision::supervisor& children_;
  std::shared_ptr<const placed_settings> actor_;
  std::map<std::string, loader> loaders_;
};

} // namespace troupe::worker

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::worker::table_loaded)
