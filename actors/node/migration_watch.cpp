#include "actors/node/migration_watch.hpp"

#include "runtime/metadata/controller/feature_control.hpp"

#include <spdlog/spdlog.h>

namespace troupe {

void migration_watch::check(const metadata::metadata_image& image) {
  if (is_in_flight_ || !metadata::awaits_migration(image))
    return;
  is_in_flight_ = true;
  const metadata::feature_update raise{std::string{metadata::metadata_version_feature}, metadata::lowest_served_level};
  caf::anon_send(controller_, controller_request{{}, metadata::update_features{{raise}}, owner_});
}

std::string migration_watch::on_reply(const controller_reply& reply, const metadata::metadata_image& image) {
  is_in_flight_ = false;
  const auto* update = std::get_if<metadata::update_features_reply>(&reply.what);
  if (reply.code != errc::none || !update || update->what == errc::none)
    return {};
  // A node that is still replaying the log may have asked for a level that the cluster has passed long ago.
  if (image.version() < reply.version || !metadata::awaits_migration(image))
    return {};
  return fmt::format("this release does not serve at metadata.version {}, and the active controller refuses to raise "
                     "it: {}",
                     static_cast<int>(image.level()), update->what.detail);
}

void log_awaited_migration(const node_parts& parts) {
  if (!parts.cluster_id.empty() && parts.stored_level < metadata::metadata_level::lowest_served)
    spdlog::info("node: waiting for metadata.version to be raised from {} to {}, the lowest at which this release "
                 "serves; that needs a majority of the controllers",
                 static_cast<int>(parts.stored_level), metadata::lowest_served_level);
}

} // namespace troupe
