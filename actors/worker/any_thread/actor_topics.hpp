// The topics that an actor needs before its instances can start.
#pragma once

#include "actors/interface/broker_view.hpp"
#include "actors/worker/any_thread/placed_settings.hpp"
#include "runtime/metadata/image.hpp"

namespace troupe::worker {

struct changelog_shape {
  std::int32_t partitions = 1;
  std::int16_t replication_factor = -1;
  bool exists = false;
  bool is_repartition = false; ///< of that topic instead
};

/// With these, a topic accepts every timestamp, whatever the defaults of the nodes are.
std::map<std::string, std::string> any_timestamp_configs();
/// Its records keep their timestamps, and the instances delete what they have handled.
std::map<std::string, std::string> repartition_configs();

/// Those that it uses, or would if they existed.
topic_scope topics_of(const placed_settings& actor);

/// 0 if the topic does not exist.
std::int32_t partition_count(const metadata::metadata_image& image, const std::string& topic);

/// Whether the user has a topic of that name for this actor, which earlier releases allowed for an entity.
bool names_repartition_topic(const metadata::actor_definition& actor);

/// Whether a new entity should create its repartition topic before `changelog`. An entity whose changelog is older
/// has state wherever its producers have put the keys, so it gets that topic only from a rescale.
bool should_start_forwarding(const placed_settings& actor, const changelog_shape& changelog);

/// Why an actor with state does not run with this number of instances yet, and the command that lets it.
error rescale_needed(const placed_settings& actor, std::int32_t instances);

/// The changelog to create or grow; nothing if all is in place. The error's detail says what an operator must fix.
result<std::optional<changelog_shape>> missing_changelog(const placed_settings& actor,
                                                         const metadata::metadata_image& image);

/// Calls `done` in `self`, with an error message or an empty string.
void create_changelog(caf::event_based_actor* self, const placed_settings& actor, const changelog_shape& shape,
                      std::function<void(const std::string&)> done);
/// Likewise for NAME-failed. It is no error if that exists.
void create_failed_topic(caf::event_based_actor* self, const placed_settings& actor, std::int16_t replication_factor,
                         const std::function<void(const std::string&)>& done);

} // namespace troupe::worker
