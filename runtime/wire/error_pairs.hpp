// The errors that translate one to one between Troupe and the Kafka protocol, in both directions.
#pragma once

#include "runtime/wire/error_code.hpp"

#include <utility>

namespace troupe::wire {

inline constexpr std::pair<errc, error_code> error_pairs[] = {
    {errc::none, error_code::none},
    {errc::too_large, error_code::message_too_large},
    {errc::checksum_mismatch, error_code::corrupt_message},
    {errc::invalid_record, error_code::invalid_record},
    {errc::invalid_timestamp, error_code::invalid_timestamp},
    {errc::unsupported_compression, error_code::unsupported_compression_type},
    {errc::unsupported_version, error_code::unsupported_version},
    {errc::out_of_order_sequence, error_code::out_of_order_sequence_number},
    {errc::invalid_txn_state, error_code::invalid_txn_state},
    {errc::invalid_producer_id_mapping, error_code::invalid_producer_id_mapping},
    {errc::invalid_transaction_timeout, error_code::invalid_transaction_timeout},
    {errc::concurrent_transactions, error_code::concurrent_transactions},
    {errc::transactional_id_not_found, error_code::transactional_id_not_found},
    {errc::transaction_abortable, error_code::transaction_abortable},
    {errc::unstable_offset_commit, error_code::unstable_offset_commit},
    {errc::unknown_topic_or_partition, error_code::unknown_topic_or_partition},
    {errc::topic_already_exists, error_code::topic_already_exists},
    {errc::invalid_topic, error_code::invalid_topic_exception},
    {errc::invalid_partitions, error_code::invalid_partitions},
    {errc::invalid_replication_factor, error_code::invalid_replication_factor},
    {errc::invalid_replica_assignment, error_code::invalid_replica_assignment},
    {errc::offset_out_of_range, error_code::offset_out_of_range},
    {errc::fenced_leader_epoch, error_code::fenced_leader_epoch},
    {errc::unknown_leader_epoch, error_code::unknown_leader_epoch},
    {errc::offset_not_available, error_code::offset_not_available},
    {errc::not_enough_replicas, error_code::not_enough_replicas},
    {errc::batch_beyond_segment, error_code::record_list_too_large},
    {errc::invalid_required_acks, error_code::invalid_required_acks},
    {errc::authentication_failed, error_code::sasl_authentication_failed},
    {errc::security_disabled, error_code::security_disabled},
    {errc::invalid_record_state, error_code::invalid_record_state},
    {errc::share_session_not_found, error_code::share_session_not_found},
    {errc::invalid_share_session_epoch, error_code::invalid_share_session_epoch},
    {errc::share_session_limit_reached, error_code::share_session_limit_reached},
    {errc::fenced_state_epoch, error_code::fenced_state_epoch},
    {errc::invalid_group, error_code::invalid_group_id},
    {errc::unknown_member, error_code::unknown_member_id},
    {errc::member_id_required, error_code::member_id_required},
    {errc::fenced_instance, error_code::fenced_instance_id},
    {errc::illegal_generation, error_code::illegal_generation},
    {errc::inconsistent_group_protocol, error_code::inconsistent_group_protocol},
    {errc::invalid_session_timeout, error_code::invalid_session_timeout},
    {errc::rebalance_in_progress, error_code::rebalance_in_progress},
    {errc::group_full, error_code::group_max_size_reached},
    {errc::group_not_found, error_code::group_id_not_found},
    {errc::group_not_empty, error_code::non_empty_group},
    {errc::group_subscribed_to_topic, error_code::group_subscribed_to_topic},
    {errc::offset_metadata_too_large, error_code::offset_metadata_too_large},
};

} // namespace troupe::wire
