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

/// What each unfinished restore holds, by the command that finishes it. See metadata/restore_holds.hpp.
using unfinished_restores = std::map<std::string, std::set<std::string>>;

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
  bool records_restores = false;
  unfinished_restores restores{};                          ///< as the broker with the newest metadata knows them
  std::map<std::int32_t, std::int64_t> metadata_offsets{}; ///< by broker
};

/// Merges the reports of all live brokers. Without `topics`, has all that use the store.
result<tier_overview> describe_tiers(admin_client& admin, std::optional<std::vector<std::string>> topics);

/// Whether a request has failed for lack of a response, rather than being refused.
bool is_unavailable(const error& why);

/// errc::topic_already_exists may also follow a lost response.
result<void> restore_topic(admin_client& admin, wire::restore_topic_request request);

/// Asks any one broker. False if it has no object store, or the client lacks Describe on the cluster.
result<bool> has_unfinished_restore(admin_client& admin);
/// Holds and releases entries, in portions if there are many.
result<void> alter_restore_holds(admin_client& admin, const std::string& command, const std::set<std::string>& held,
                                 const std::set<std::string>& released);
/// Has the leaders of a held topic record that it has never had a record. Error in_use if it has had one.
result<void> confirm_unused_topic(admin_client& admin, const std::string& topic, bool validate_only);

/// The names of that kind that the cluster remembers as deleted. Empty if the broker is of an older release, or the
/// client lacks DescribeConfigs on the cluster.
result<std::set<std::string>> names_deleted(admin_client& admin, const std::string& kind);

/// Sets all of a user's SCRAM credentials at once, without the password.
result<void> set_verifiers(admin_client& admin, const std::string& user,
                           const std::map<metadata::scram_hash, metadata::scram_credential>& verifiers);

} // namespace troupe::admin_requests
