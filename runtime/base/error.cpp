#include <troupe/error.hpp>

#include <array>

namespace troupe {

namespace {

struct entry {
  std::string_view name;
  std::string_view sentence;
};

constexpr std::array<entry, static_cast<std::size_t>(errc::last_code) + 1> error_table{{
    {"none", "no error"},
    {"end_of_input", "unexpected end of input"},
    {"malformed", "malformed data"},
    {"too_large", "size limit exceeded"},
    {"checksum_mismatch", "checksum mismatch"},
    {"invalid_record", "invalid record batch"},
    {"invalid_timestamp", "the timestamp is out of range for the topic"},
    {"unsupported_compression", "unsupported compression type"},
    {"unsupported_version", "this version is not supported"},
    {"out_of_order_sequence", "out-of-order producer sequence number"},
    {"invalid_producer_epoch", "the producer epoch is stale"},
    {"unknown_topic_or_partition", "unknown topic or partition"},
    {"unknown_topic_id", "unknown topic id"},
    {"topic_already_exists", "a topic of that name already exists"},
    {"invalid_topic", "invalid topic name"},
    {"invalid_partitions", "invalid number of partitions"},
    {"invalid_replication_factor", "invalid replication factor"},
    {"invalid_replica_assignment", "invalid replica assignment"},
    {"invalid_config", "the configuration is not valid"},
    {"unknown_broker", "there is no broker with that id"},
    {"invalid_request", "invalid request"},
    {"offset_out_of_range", "offset out of range"},
    {"not_leader", "this node is not the leader of the partition"},
    {"fenced_leader_epoch", "the request's leader epoch is older than the broker's"},
    {"unknown_leader_epoch", "the request's leader epoch is newer than the broker's"},
    {"offset_not_available", "the offset is not known yet"},
    {"coordinator_not_available", "no coordinator is available"},
    {"invalid_required_acks", "acks must be -1, 0 or 1"},
    {"not_enough_replicas", "not enough in-sync replicas"},
    {"batch_beyond_segment", "the batch is larger than segment.bytes"},
    {"policy_violation", "the topic's configuration does not allow it"},
    {"io_error", "I/O error"},
    {"no_space", "the disk is full"},
    {"not_found", "no such file or directory"},
    {"already_exists", "it already exists"},
    {"permission_denied", "permission denied"},
    {"in_use", "in use by another process"},
    {"wrong_format", "unsupported data format version"},
    {"corrupt", "stored data is corrupt"},
    {"invalid_argument", "the argument is not valid"},
    {"timed_out", "timed out"},
    {"busy", "temporarily unavailable; try again"},
    {"shutting_down", "the node is shutting down"},
    {"stale_broker_epoch", "the broker epoch is stale"},
    {"duplicate_broker", "a running broker is already registered with that node id"},
    {"wrong_cluster", "the node belongs to another cluster"},
    {"ineligible_replica", "a fenced, stopping or restarted replica cannot join the ISR"},
    {"stale_partition_epoch", "the partition epoch is stale"},
    {"preferred_leader_not_available", "the preferred leader is not available"},
    {"eligible_leaders_not_available", "no eligible leader is available"},
    {"election_not_needed", "the partition needs no leader election"},
    {"no_reassignment", "no reassignment is in progress for the partition"},
    {"not_enough_replicas_after_append", "the records were appended, but there are not enough in-sync replicas"},
    {"coordinator_loading", "the coordinator is still loading the group"},
    {"not_coordinator", "this node is not the group's coordinator"},
    {"invalid_group", "invalid group id"},
    {"unknown_member", "the group has no such member"},
    {"member_id_required", "the member must rejoin with its assigned member id"},
    {"fenced_instance", "fenced by another member with the same group.instance.id"},
    {"illegal_generation", "the generation id is not the group's current one"},
    {"inconsistent_group_protocol", "the group's other members support none of the member's protocols"},
    {"invalid_session_timeout", "the session timeout is outside the range that the broker allows"},
    {"rebalance_in_progress", "the group is being rebalanced: join again"},
    {"group_full", "the group has reached group.max.size"},
    {"group_not_found", "there is no such group"},
    {"group_not_empty", "the group has members"},
    {"group_subscribed_to_topic", "the group is subscribed to the topic"},
    {"offset_metadata_too_large", "the offset metadata exceeds offset.metadata.max.bytes"},
    {"invalid_txn_state", "the request is not valid in the transaction's current state"},
    {"invalid_producer_id_mapping", "the producer id is not the one assigned to the transactional id"},
    {"invalid_transaction_timeout", "the transaction timeout is not between 1 and transaction.max.timeout.ms"},
    {"concurrent_transactions", "the previous transaction is still completing"},
    {"transaction_coordinator_fenced", "a newer transaction coordinator has taken over"},
    {"producer_fenced", "fenced by a newer producer with the same transactional id, or by a timeout"},
    {"transactional_id_not_found", "there is no such transactional id"},
    {"transaction_abortable", "the transaction failed and must be aborted"},
    {"unstable_offset_commit", "an open transaction has pending offsets for the partition"},
    {"fenced_member_epoch", "the member epoch is fenced: give up all partitions and rejoin"},
    {"stale_member_epoch", "the member epoch is stale: retry after the next heartbeat"},
    {"unreleased_instance_id", "another member still uses the group.instance.id"},
    {"unsupported_assignor", "the server assignor is not supported"},
    {"invalid_regular_expression", "the subscription is not a valid RE2 regular expression"},
    {"authentication_failed", "authentication failed"},
    {"topic_authorization_failed", "not authorized to access the topic"},
    {"security_disabled", "the cluster has no authorizer: set authorizer_enable"},
    {"invalid_record_state", "the record is not acquired by this member"},
    {"share_session_not_found", "the share session does not exist"},
    {"invalid_share_session_epoch", "the share session epoch is not the expected one"},
    {"share_session_limit_reached", "the broker has too many share sessions: raise group_share_max_share_sessions"},
    {"fenced_state_epoch", "the state of the share-partition was reset or has another owner"},
}};

static_assert(!error_table.back().sentence.empty(), "every errc needs its name and sentence");

} // namespace

std::string_view sentence(errc code) noexcept { return error_table[static_cast<std::size_t>(code)].sentence; }

std::string_view name(errc code) noexcept { return error_table[static_cast<std::size_t>(code)].name; }

std::string error::message() const {
  std::string text{sentence(code)};
  if (!detail.empty())
    text += ": " + detail;
  return text;
}

} // namespace troupe
