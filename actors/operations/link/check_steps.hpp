// The steps of `troupe link check`. None changes anything, and a step that cannot read something reports that.
#pragma once

#include "actors/operations/link/source_reading.hpp"
#include "actors/operations/number_text.hpp"
#include "runtime/metadata/link_state.hpp"

namespace troupe::operations {

enum class finding_severity : std::uint8_t {
  error,   ///< the link cannot copy something that it selects
  warning, ///< clients may notice a difference after the move
  note,
};

struct link_finding {
  finding_severity severity;
  std::string kind;
  std::string subject; ///< a topic, group, user or principal; empty for the cluster
  std::string message;
};

inline bool is_denied(const error& why) {
  return why == errc::topic_authorization_failed || why == errc::permission_denied;
}

struct checked_topic {
  admin_client::topic_info info;
  described_configs configs{};
  bool is_new = true;        ///< the destination has no topic of its name
  std::int16_t replicas = 0; ///< of the mirror; 0 if unknown
};

struct link_check {
  admin_client& source;
  admin_client& destination;
  metadata::link_settings settings;
  progress_sink* shown;

  std::string source_cluster_id{};
  std::vector<checked_topic> topics{}; ///< the selected ones, by name
  std::int64_t groups = 0;
  std::optional<std::int64_t> size_bytes{}; ///< of one replica of each partition
  std::vector<link_finding> findings{};

  void add(finding_severity severity, std::string kind, std::string subject, std::string message) {
    findings.push_back({severity, std::move(kind), std::move(subject), std::move(message)});
  }
  /// The value, or null after a warning that `what` was not checked.
  template <class T>
  const T* checked(const result<T>& read, const std::string& what) {
    if (!read)
      add(finding_severity::warning, read.error() == errc::permission_denied ? "permission" : "unchecked", "",
          "cannot check " + what + ": " + read.error().detail);
    return read ? &*read : nullptr;
  }
};

/// All of the steps below.
result<void> run_link_checks(link_check& check);

/// Fills `topics`, which the other steps need.
result<void> check_source_topics(link_check& check);
/// Message formats, Read permission and open transactions.
void check_source_partitions(link_check& check);
/// Name conflicts, and whether the mirrors can be created.
result<void> check_new_mirrors(link_check& check);
void check_disk_space(link_check& check);
void check_source_groups(link_check& check);
/// ACLs, SCRAM users and quotas.
void check_source_security(link_check& check);

} // namespace troupe::operations
