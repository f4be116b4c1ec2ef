// The brokers' responses to DescribeLinks, merged.
#pragma once

#include "runtime/wire/describe_links.hpp"

#include <map>

namespace troupe::mirror {

struct overview {
  std::vector<wire::described_link> links{};
  std::vector<wire::described_mirror> topics{};
  std::vector<std::string> unreachable{}; ///< a message for each broker that did not respond
  std::vector<std::string> sick{};        ///< and for each that is sick, as with a full disk
};

/// Takes the newest metadata, and each report from the broker that has the role in them.
overview merge(const std::map<std::int32_t, wire::describe_links_response>& by_broker);

} // namespace troupe::mirror
