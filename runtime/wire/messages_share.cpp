// The codecs of share groups.
#include "runtime/wire/codec.hpp"
#include "runtime/wire/share_fetch.hpp"
#include "runtime/wire/share_group.hpp"
#include "runtime/wire/share_group_offsets.hpp"

namespace troupe::wire {

TROUPE_WIRE_MESSAGE(alter_share_group_offsets_request)
TROUPE_WIRE_MESSAGE(alter_share_group_offsets_response)
TROUPE_WIRE_MESSAGE(delete_share_group_offsets_request)
TROUPE_WIRE_MESSAGE(delete_share_group_offsets_response)
TROUPE_WIRE_MESSAGE(describe_share_group_offsets_request)
TROUPE_WIRE_MESSAGE(describe_share_group_offsets_response)
TROUPE_WIRE_MESSAGE(share_acknowledge_request)
TROUPE_WIRE_MESSAGE(share_acknowledge_response)
TROUPE_WIRE_MESSAGE(share_fetch_request)
TROUPE_WIRE_MESSAGE(share_fetch_response)
TROUPE_WIRE_MESSAGE(share_group_describe_request)
TROUPE_WIRE_MESSAGE(share_group_describe_response)
TROUPE_WIRE_MESSAGE(share_group_heartbeat_request)
TROUPE_WIRE_MESSAGE(share_group_heartbeat_response)

} // namespace troupe::wire
