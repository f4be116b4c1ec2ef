// The requests behind `troupe link`. Error: unsupported_version from Apache Kafka and older nodes.
#pragma once

#include "runtime/metadata/link_commands.hpp"
#include "runtime/mirror/report/status.hpp"
#include "runtime/wire/alter_link.hpp"

#include <troupe/admin.hpp>

namespace troupe::admin_requests {

/// Merges the reports of all live brokers.
result<mirror::overview> describe_links(admin_client& admin, const wire::describe_links_request& request = {});

/// Error: not_found. `topics` are patterns; see links::status_of.
result<mirror::link_status> describe_link(admin_client& admin, const std::string& name,
                                          const std::vector<std::string>& topics = {});

/// The link that still copies the topic. Empty if none does, or if the user may not see the links.
result<std::string> find_mirroring_link(admin_client& admin, const std::string& topic);

/// Before it creates or alters a link, every live broker logs in to the source.
result<void> alter_link(admin_client& admin, metadata::link_action action, wire::alter_link_request request);

} // namespace troupe::admin_requests
