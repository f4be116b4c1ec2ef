// Cluster links in the form of the AlterLink and DescribeLinks APIs.
#pragma once

#include "runtime/metadata/configs/topic_config.hpp"
#include "runtime/mirror/link_board.hpp"
#include "runtime/wire/describe_links.hpp"

namespace troupe::mirror {

/// Converts metadata::link_settings to wire::link_settings_fields, or the reverse.
template <class To>
To convert_settings(const auto& from) {
  return {from.source,          from.source_config,  from.topics,           from.excluded_topics,    from.groups,
          from.excluded_groups, from.acl_principals, from.bytes_per_second, from.replication_factor, from.keeps_deleted,
          from.sync_interval_ms};
}

/// What one broker knows.
struct link_knowledge {
  const metadata::metadata_image& image;
  const metadata::topic_defaults& defaults;
  const link_board& board;
  node_id self;
  std::int64_t now_ms = 0; ///< monotonic
};

/// An unknown name gives no link and no error.
wire::describe_links_response describe_links(const link_knowledge& broker, const wire::describe_links_request& request);

} // namespace troupe::mirror
