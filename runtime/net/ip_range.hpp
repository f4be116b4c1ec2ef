// The IP addresses and CIDR ranges in ACLs. An IPv4 address equals its IPv4-mapped IPv6 form.
#pragma once

#include <string_view>

namespace troupe::net {

/// ADDRESS or ADDRESS/BITS.
bool is_ip_range(std::string_view range);
/// False if either argument is malformed.
bool is_in_range(std::string_view address, std::string_view range);

} // namespace troupe::net
