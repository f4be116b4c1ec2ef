#include "runtime/client/broker_errors.hpp"

namespace troupe::client {

// clang-format off
errc errc_of(std::int16_t code) noexcept {
  using wire::error_code;
  switch (static_cast<error_code>(code)) {
  case error_code::none: return errc::none;
  case error_code::offset_out_of_range: return errc::offset_out_of_range;
  case error_code::corrupt_message: return errc::checksum_mismatch;
  case error_code::unknown_topic_or_partition: return errc::unknown_topic_or_partition;
  case error_code::unknown_topic_id: case error_code::inconsistent_topic_id: return errc::unknown_topic_id;
  case error_code::leader_not_available: case error_code::not_leader_or_follower:
  case error_code::replica_not_available: case error_code::not_controller: return errc::not_leader;
  case error_code::request_timed_out: case error_code::network_exception:
  case error_code::not_enough_replicas_after_append: return errc::timed_out;
  case error_code::message_too_large: return errc::too_large;
  case error_code::record_list_too_large: return errc::batch_beyond_segment;
  case error_code::not_enough_replicas: return errc::not_enough_replicas;
  case error_code::invalid_required_acks: return errc::invalid_required_acks;
  case error_code::coordinator_load_in_progress:
  case error_code::coordinator_not_available: case error_code::not_coordinator: return errc::coordinator_not_available;
  case error_code::invalid_timestamp: return errc::invalid_timestamp;
  case error_code::invalid_record: return errc::invalid_record;
  case error_code::unsupported_version: return errc::unsupported_version;
  case error_code::unsupported_compression_type: return errc::unsupported_compression;
  case error_code::invalid_topic_exception: return errc::invalid_topic;
  case error_code::topic_already_exists: return errc::topic_already_exists;
  case error_code::invalid_partitions: return errc::invalid_partitions;
  case error_code::invalid_replication_factor: return errc::invalid_replication_factor;
  case error_code::invalid_replica_assignment: return errc::invalid_replica_assignment;
  case error_code::invalid_config: case error_code::policy_violation: return errc::invalid_config;
  case error_code::out_of_order_sequence_number: return errc::out_of_order_sequence;
  // Of an id that the node has forgotten, too, a batch has to come under another one.
  case error_code::invalid_producer_epoch: case error_code::producer_fenced:
  case error_code::unknown_producer_id: return errc::invalid_producer_epoch;
  case error_code::kafka_storage_error: return errc::io_error;
  case error_code::fenced_leader_epoch: return errc::fenced_leader_epoch;
  case error_code::unknown_leader_epoch: return errc::unknown_leader_epoch;
  case error_code::offset_not_available: return errc::offset_not_available;
  case error_code::throttling_quota_exceeded: return errc::busy;
  case error_code::topic_authorization_failed: case error_code::cluster_authorization_failed:
  case error_code::group_authorization_failed: return errc::permission_denied;
  case error_code::invalid_group_id: return errc::invalid_group;
  case error_code::unknown_member_id: return errc::unknown_member;
  case error_code::member_id_required: return errc::member_id_required;
  case error_code::fenced_instance_id: return errc::fenced_instance;
  case error_code::illegal_generation: return errc::illegal_generation;
  case error_code::inconsistent_group_protocol: return errc::inconsistent_group_protocol;
  case error_code::invalid_session_timeout: return errc::invalid_session_timeout;
  case error_code::rebalance_in_progress: return errc::rebalance_in_progress;
  case error_code::group_max_size_reached: return errc::group_full;
  case error_code::group_id_not_found: return errc::group_not_found;
  case error_code::non_empty_group: return errc::group_not_empty;
  case error_code::group_subscribed_to_topic: return errc::group_subscribed_to_topic;
  case error_code::offset_metadata_too_large: return errc::offset_metadata_too_large;
  case error_code::stale_member_epoch: return errc::illegal_generation;
  case error_code::fenced_member_epoch: return errc::unknown_member;
  case error_code::unreleased_instance_id: return errc::in_use;
  case error_code::transactional_id_authorization_failed: return errc::permission_denied;
  case error_code::invalid_txn_state: return errc::invalid_txn_state;
  case error_code::invalid_producer_id_mapping: return errc::invalid_producer_id_mapping;
  case error_code::invalid_transaction_timeout: return errc::invalid_transaction_timeout;
  case error_code::concurrent_transactions: return errc::concurrent_transactions;
  case error_code::transactional_id_not_found: return errc::transactional_id_not_found;
  case error_code::transaction_abortable: return errc::transaction_abortable;
  case error_code::unstable_offset_commit: return errc::unstable_offset_commit;
  case error_code::security_disabled: return errc::security_disabled;
  case error_code::invalid_record_state: return errc::invalid_record_state;
  case error_code::share_session_not_found: return errc::share_session_not_found;
  case error_code::invalid_share_session_epoch: return errc::invalid_share_session_epoch;
  case error_code::share_session_limit_reached: return errc::share_session_limit_reached;
  case error_code::fenced_state_epoch: return errc::fenced_state_epoch;
  case error_code::sasl_authentication_failed: return errc::authentication_failed;
  default: return errc::invalid_request;
  }
}
// clang-format on

error broker_error(std::int16_t code, const std::optional<std::string>& message) {
  const wire::error_code known{code};
  if (known == wire::error_code::none)
    return {};
  return {known == wire::error_code::producer_fenced ? errc::producer_fenced : errc_of(code),
          wire::name(known) + (message && !message->empty() ? ": " + *message : "")};
}

bool is_transient(errc code) noexcept {
  return code == errc::coordinator_not_available || code == errc::timed_out || code == errc::io_error
         || code == errc::busy || code == errc::shutting_down || code == errc::not_leader
         || code == errc::not_enough_replicas || code == errc::unknown_broker || code == errc::concurrent_transactions
         || code == errc::unstable_offset_commit;
}

} // namespace troupe::client
