// The IP addresses and CIDR ranges in ACLs and quotas. An IPv4 address equals its IPv4-mapped IPv6 form.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace troupe::security {

/// The address as inet_ntop writes it, or nothing if it is not an IP address.
std::optional<std::string> canonical_ip(std::string_view address);
/// ADDRESS or ADDRESS/BITS.
bool is_ip_range(std::string_view range);
/// False if either argument is malformed.
bool is_in_range(std::string_view address, std::string_view range);

} // namespace troupe::security
