// The subscriptions and assignments that members of a classic group exchange (protocol type "consumer").
//
//   subscription  version:i16 topics:[string] user_data:bytes  owned:partitions (v1)  generation:i32 (v2)
//   assignment    version:i16 partitions user_data:bytes
//   partitions    [topic:string [partition:i32]]
//
// Fields of later versions are ignored.
#pragma once

#include "runtime/base/bytes.hpp"
#include <troupe/assignor.hpp>

namespace troupe::client {

/// The member and instance ids are not part of the encoding.
bytes write_subscription(const member_subscription& subscription);
std::optional<member_subscription> read_subscription(std::string_view data);

bytes write_assignment(const member_assignment& assigned);
/// Empty data is an empty assignment.
std::optional<member_assignment> read_assignment(std::string_view data);

} // namespace troupe::client
