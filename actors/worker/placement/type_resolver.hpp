// Decides whether an actor means a built-in type or a program's own type of that name. The program's type wins, and the
// resolver records that in the actor's definition.
#pragma once

#include "actors/worker/placement/worker.hpp"

namespace troupe::worker {

/// For node_report::traits.
std::map<std::string, std::vector<std::string>> traits_to_report(const worker_settings& settings);

class type_resolver {
public:
  /// `on_change` is called when the results may have changed without new metadata.
  type_resolver(caf::event_based_actor* self, const worker_settings& settings, std::function<void()> on_change);

  void on_peer_status(const peer_status& status);
  void on_report(const node_report& report);

  /// Whether the actor may run here, and means the type that this node has.
  bool resolves_here(const metadata::actor_definition& actor);
  /// Why the built-in type does not start the actor, which may be meant for a program that has not joined yet. Empty if
  /// it does.
  std::string mismatch(const metadata::actor_definition& actor) const;
  /// Of any actor of the cluster. Nothing if neither this node nor a connected one knows them.
  std::optional<handler_traits> traits_of(const metadata::actor_definition& actor) const;

private:
  void record_own_type(const std::string& actor);

  caf::event_based_actor* self_;
  const worker_settings& settings_;
  std::function<void()> on_change_;
  std::map<std::int32_t, node_report> programs_; ///< names, own types and traits of this node and its peers
  std::set<std::string> recording_;
  std::shared_ptr<const cluster_access> cluster_;
};

} // namespace troupe::worker
