#include "runtime/wire/error_code.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/wire/error_pairs.hpp"

#include <array>
#include <string_view>

namespace troupe::wire {

namespace {

struct error_code_entry {
  std::int16_t number;
  std::string_view name;
  bool retriable;
};

constexpr std::array error_code_table{
#define TROUPE_ROW(number, name, retriable) error_code_entry{number, #name, retriable},
    TROUPE_KAFKA_ERRORS(TROUPE_ROW)
#undef TROUPE_ROW
};

constexpr std::int16_t lowest_error_code = error_code_table.front().number;

constexpr bool is_contiguous() {
  for (std::size_t i = 0; i < error_code_table.size(); ++i)
    if (error_code_table[i].number != lowest_error_code + static_cast<int>(i))
      return false;
  return true;
}

static_assert(is_contiguous(), "looked up by number");

const error_code_entry* find_error_code(error_code code) noexcept {
  auto index = static_cast<std::size_t>(number(code) - lowest_error_code);
  return index < error_code_table.size() ? &error_code_table[index] : nullptr;
}

} // namespace

std::string name(error_code code) {
  auto* entry = find_error_code(code);
  return entry ? strings::upper(entry->name) : "ERROR_" + std::to_string(number(code));
}

bool is_retriable(error_code code) noexcept {
  auto* entry = find_error_code(code);
  return entry && entry->retriable;
}

// clang-format off
error_code to_error_code(errc code) noexcept {
  for (auto [ours, kafkas] : error_pairs)
    if (ours == code)
      return kafkas;
  switch (code) {
  case errc::end_of_input: case errc::malformed:
  case errc::invalid_request: case errc::invalid_argument: return error_code::invalid_request;
  case errc::invalid_producer_epoch: return error_code::invalid_producer_epoch;
  case errc::transaction_coordinator_fenced: return error_code::transaction_coordinator_fenced;
  case errc::producer_fenced: return error_code::producer_fenced;
  case errc::unknown_topic_id: return error_code::unknown_topic_id;
  case errc::invalid_config: return error_code::invalid_config;
  case errc::unknown_broker: return error_code::broker_id_not_registered;
  // Clients look for the leader again.
  case errc::not_leader: case errc::shutting_down: return error_code::not_leader_or_follower;
  case errc::coordinator_not_available: return error_code::coordinator_not_available;
  case errc::not_enough_replicas_after_append: return error_code::not_enough_replicas_after_append;
  case errc::policy_violation: return error_code::policy_violation;
  // Retriable: another replica may be sound, and the same one may recover.
  case errc::io_error: case errc::no_space:
  case errc::corrupt: case errc::wrong_format: return error_code::kafka_storage_error;
  case errc::busy: case errc::timed_out: return error_code::request_timed_out;
  case errc::topic_authorization_failed: return error_code::topic_authorization_failed;
  case errc::stale_broker_epoch: return error_code::stale_broker_epoch;
  case errc::duplicate_broker: return error_code::duplicate_broker_registration;
  case errc::wrong_cluster: return error_code::inconsistent_cluster_id;
  case errc::ineligible_replica: return error_code::ineligible_replica;
  case errc::stale_partition_epoch: return error_code::invalid_update_version;
  case errc::preferred_leader_not_available: return error_code::preferred_leader_not_available;
  case errc::eligible_leaders_not_available: return error_code::eligible_leaders_not_available;
  case errc::election_not_needed: return error_code::election_not_needed;
  case errc::no_reassignment: return error_code::no_reassignment_in_progress;
  case errc::coordinator_loading: return error_code::coordinator_load_in_progress;
  case errc::not_coordinator: return error_code::not_coordinator;
  case errc::fenced_member_epoch: return error_code::fenced_member_epoch;
  case errc::stale_member_epoch: return error_code::stale_member_epoch;
  case errc::unreleased_instance_id: return error_code::unreleased_instance_id;
  case errc::unsupported_assignor: return error_code::unsupported_assignor;
  case errc::invalid_regular_expression: return error_code::invalid_regular_expression;
  default: return error_code::unknown_server_error;
  }
}
// clang-format on

} // namespace troupe::wire
