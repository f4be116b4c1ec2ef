// Records a restore in the cluster's metadata, and ends that record. See runtime/metadata/restore_holds.hpp.
#pragma once

#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/number_text.hpp"

namespace troupe::operations {

/// The entries that one command holds. Below metadata.version 16, it records nothing.
class restore_holding {
public:
  /// `command` finishes the restore. Waits last for at least `timeout_ms`.
  restore_holding(admin_client& admin, std::string command, std::int64_t timeout_ms, progress_sink& shown)
      : admin_(admin), command_(std::move(command)), timeout_ms_(timeout_ms), shown_(shown) {}

  /// Returns once every live broker knows the entries.
  result<void> begin(const std::set<std::string>& entries);
  /// Returns once every live broker has the metadata that any of them has now.
  result<void> await_brokers() const;
  /// Releases what the command holds, also from earlier runs, except for `unfinished`, which it holds from now on.
  result<void> end(const std::set<std::string>& unfinished);

private:
  admin_client& admin_;
  std::string command_;
  std::int64_t timeout_ms_;
  progress_sink& shown_;
  bool is_recorded_ = false;
  std::set<std::string> held_{};
};

struct abandonment_plan {
  admin_requests::unfinished_restores restores{};
  /// They use a topic that is already restored, or lack one. If they ran, they could handle inputs twice.
  std::vector<std::string> paused_actors{};
};

/// Of the unfinished restores whose commands start with `command_prefix`.
result<abandonment_plan> plan_abandonment(admin_client& admin, std::string_view command_prefix = {});
/// What is already restored stays.
result<void> abandon_restores(admin_client& admin, const abandonment_plan& plan);
/// Tells the operator how to go on with one of abandonment_plan::paused_actors.
std::string abandoned_actor_text(const std::string& actor);

} // namespace troupe::operations
