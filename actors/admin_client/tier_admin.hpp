// The requests behind `troupe restore` and `troupe tier`. Errors: unsupported_version from Apache Kafka and older
// nodes; invalid_config from a broker without an object store.
#pragma once

#include "runtime/metadata/security_types.hpp"
#include "runtime/metadata/tier_state.hpp"
#include "runtime/wire/describe_tiers.hpp"

#include <set>

#include <troupe/admin.hpp>

namespace troupe::admin_requests {

using tier_partition = wire::describe_tiers_response::partition;

struct tier_overview {
  std::map<std::int32_t, std::string> stores; ///< by broker; empty without Describe on the cluster
  std::vector<std::string> problems;          ///< of brokers
  std::vector<std::string> unreachable;       ///< a message for each broker that did not respond
  std::map<std::string, wire::describe_tiers_response::topic> topics;
  metadata::writer_token writer{0};
  std::set<std::string> warnings;
  std::uint64_t generation = 0;
  bool is_starting = false;      ///< on any broker
  bool is_detached = false;      ///< likewise
  bool is_claim_missing = false; ///< likewise
  /// The lowest of the brokers' defaults; UINT64_MAX: no limit.
  std::uint64_t retention_ms = UINT64_MAX;
  std::uint64_t retention_bytes = UINT64_MAX;
};

/// Merges the reports of all live brokers. Without `topics`, has all that use the store.
result<tier_overview> describe_tiers(admin_client& admin, std::optional<std::vector<std::string>> topics);

/// Whether a request has failed for lack of a response, rather than being refused.
bool is_unavailable(const error& why);

/// errc::topic_already_exists may also follow a lost response.
result<void> restore_topic(admin_client& admin, wire::restore_topic_request request);

/// The names of that kind that the cluster remembers as deleted. Empty if the broker is of an older release, or the
/// client lacks DescribeConfigs on the cluster.
result<std::set<std::string>> names_deleted(admin_client& admin, const std::string& kind);

/// Sets all of a user's SCRAM credentials at once, without the password.
result<void> set_verifiers(admin_client& admin, const std::string& user,
                           const std::map<metadata::scram_hash, metadata::scram_credential>& verifiers);

} // namespace troupe::admin_requests
