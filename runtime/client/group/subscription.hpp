// The topics that a member subscribes to: those that it names, and those that match its pattern.
#pragma once

#include "runtime/metadata/image.hpp"
#include <troupe/group_options.hpp>

namespace troupe::client {

std::set<std::string> subscribed_topics(const group_options& options, const metadata::metadata_image& image);

/// Whether the RE2 pattern matches the whole name.
bool matches_pattern(const std::string& topic, const std::string& pattern);

} // namespace troupe::client
