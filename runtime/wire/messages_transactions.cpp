// The codecs of the transaction APIs.
#include "runtime/wire/add_offsets_to_txn.hpp"
#include "runtime/wire/add_partitions_to_txn.hpp"
#include "runtime/wire/codec.hpp"
#include "runtime/wire/describe_transactions.hpp"
#include "runtime/wire/end_txn.hpp"
#include "runtime/wire/list_transactions.hpp"
#include "runtime/wire/txn_offset_commit.hpp"
#include "runtime/wire/write_txn_markers.hpp"

namespace troupe::wire {

TROUPE_WIRE_MESSAGE(add_partitions_to_txn_request)
TROUPE_WIRE_MESSAGE(add_partitions_to_txn_response)
TROUPE_WIRE_MESSAGE(add_offsets_to_txn_request)
TROUPE_WIRE_MESSAGE(add_offsets_to_txn_response)
TROUPE_WIRE_MESSAGE(end_txn_request)
TROUPE_WIRE_MESSAGE(end_txn_response)
TROUPE_WIRE_MESSAGE(write_txn_markers_request)
TROUPE_WIRE_MESSAGE(write_txn_markers_response)
TROUPE_WIRE_MESSAGE(txn_offset_commit_request)
TROUPE_WIRE_MESSAGE(txn_offset_commit_response)
TROUPE_WIRE_MESSAGE(describe_transactions_request)
TROUPE_WIRE_MESSAGE(describe_transactions_response)
TROUPE_WIRE_MESSAGE(list_transactions_request)
TROUPE_WIRE_MESSAGE(list_transactions_response)

} // namespace troupe::wire
