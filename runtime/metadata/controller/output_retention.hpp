// An actor's output may have the timestamp of a much older input. So the controller records in each topic that an actor
// writes to that its retention counts from the write. That stays after the actor has been deleted.
#pragma once

#include "runtime/metadata/image.hpp"
#include "runtime/metadata/records.hpp"

namespace troupe::metadata {

/// The configs of a topic, with retention.from = write if an actor writes to it and they leave that config out.
config_overrides with_output_retention(const metadata_image& image, std::string_view topic_name,
                                       config_overrides configs);

/// Sets retention.from = write in the existing topics that this actor writes to, unless they have that config.
std::vector<record> output_retention_records(const metadata_image& image, const config_overrides& actor);
/// The same for all actors of the image.
std::vector<record> output_retention_records(const metadata_image& image);

} // namespace troupe::metadata
