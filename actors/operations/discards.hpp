// What a change would discard, for the command line, `troupe apply` and the console. Each function returns messages,
// and none if nothing is discarded. They change nothing, do not check permissions, and wait only briefly for a broker.
#pragma once

#include <troupe/admin.hpp>

namespace troupe::operations {

using discard_list = std::vector<std::string>;

/// From the configs alone: one message for each change that discards what is kept with the configs `before`.
discard_list discard_warnings(const admin_client::config_changes& changes,
                              const std::vector<admin_client::config_entry>& before);
/// For a new topic, whose retention is so short that a unit was probably left out.
discard_list new_topic_warnings(const admin_client::config_changes& configs);

/// For a topic or a broker. A topic's messages also count the records that are affected now.
discard_list config_discards(const admin_client& admin, const admin_client::resource& of,
                             const admin_client::config_changes& changes);
/// None for changes that the cluster would refuse.
discard_list valid_config_discards(admin_client& admin, const admin_client::resource& of,
                                   const admin_client::config_changes& changes);
discard_list topic_discards(const admin_client& admin, const std::string& topic);
/// Of DeleteRecords. As there, no_offset is the end of the log.
discard_list record_discards(const admin_client& admin, const admin_client::topic_info& topic,
                             const admin_client::partition_offsets& before);

/// Counting takes several requests, so a command counts the records of at most this many topics.
constexpr std::size_t counted_topics_max = 20;

} // namespace troupe::operations
