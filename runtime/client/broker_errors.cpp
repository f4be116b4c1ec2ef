#include "runtime/client/broker_errors.hpp"
#include "runtime/wire/error_pairs.hpp"

namespace troupe::client {

// clang-format off
errc errc_of(std::int16_t code) noexcept {
  using wire::error_code;
  for (auto [ours, kafkas] : wire::error_pairs)
    if (wire::number(kafkas) == code)
      return ours;
  switch (static_cast<error_code>(code)) {
  case error_code::unknown_topic_id: case error_code::inconsistent_topic_id: return errc::unknown_topic_id;
  case error_code::leader_not_available: case error_code::not_leader_or_follower:
  case error_code::replica_not_available: case error_code::not_controller: return errc::not_leader;
  case error_code::request_timed_out: case error_code::network_exception:
  case error_code::not_enough_replicas_after_append: return errc::timed_out;
  case error_code::coordinator_load_in_progress:
  case error_code::coordinator_not_available: case error_code::not_coordinator: return errc::coordinator_not_available;
  case error_code::invalid_config: case error_code::policy_violation: return errc::invalid_config;
  // Of an id that the node has forgotten, too, a batch has to come under another one.
  case error_code::invalid_producer_epoch: case error_code::producer_fenced:
  case error_code::unknown_producer_id: return errc::invalid_producer_epoch;
  case error_code::kafka_storage_error: return errc::io_error;
  case error_code::throttling_quota_exceeded: return errc::busy;
  case error_code::topic_authorization_failed: case error_code::cluster_authorization_failed:
  case error_code::group_authorization_failed: return errc::permission_denied;
  case error_code::stale_member_epoch: return errc::illegal_generation;
  case error_code::fenced_member_epoch: return errc::unknown_member;
  case error_code::unreleased_instance_id: return errc::in_use;
  case error_code::transactional_id_authorization_failed: return errc::permission_denied;
  default: return errc::invalid_request;
  }
}
// clang-format on

error broker_error(std::int16_t code, const std::optional<std::string>& message) {
  const wire::error_code known{code};
  if (known == wire::error_code::none)
    return {};
  const auto name = wire::name(known);
  const auto text = message && !message->empty() ? *message : name;
  return {known == wire::error_code::producer_fenced ? errc::producer_fenced : errc_of(code),
          text.starts_with(name) ? text : name + ": " + text};
}

bool is_transient(errc code) noexcept {
  return code == errc::coordinator_not_available || code == errc::timed_out || code == errc::io_error
         || code == errc::busy || code == errc::shutting_down || code == errc::not_leader
         || code == errc::not_enough_replicas || code == errc::unknown_broker || code == errc::concurrent_transactions
         || code == errc::unstable_offset_commit;
}

} // namespace troupe::client
