#include "actors/operations/actor_obstacles.hpp"

#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/actor_traits.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/metadata/restore_holds.hpp"
#include "runtime/topology/actor_status.hpp"

namespace troupe::operations {

std::string full_disks_text(const std::vector<std::int32_t>& nodes) {
  std::vector<std::string> ids;
  ids.reserve(nodes.size());
  for (const auto node : nodes)
    ids.push_back(std::to_string(node));
  if (ids.empty())
    return {};
  return ids.size() == 1 ? "the disk of node " + ids.front() + " is full"
                         : "the disks of nodes " + strings::join(ids, ", ") + " are full";
}

std::string describe_full_disks(admin_client& admin) {
  std::vector<std::int32_t> nodes;
  for (const auto& broker : admin.describe_cluster().value_or(admin_client::cluster_info{}).brokers)
    if (broker.sickness_cause == "full_disk")
      nodes.push_back(broker.id);
  return full_disks_text(nodes);
}

std::string describe_restore_hold(admin_client& admin, const metadata::actor_definition& actor) {
  if (!admin_requests::has_unfinished_restore(admin).value_or(false))
    return {};
  const auto overview = admin_requests::describe_tiers(admin, std::vector<std::string>{});
  if (!overview)
    return {};
  std::set<std::string> own{metadata::held_actor_entry(actor.name)};
  for (const auto& topic : metadata::topics_used_by(actor))
    own.insert(metadata::held_topic_entry(topic));
  for (const auto& [command, entries] : overview->restores)
    if (std::ranges::find_first_of(own, entries) != own.end())
      return "actor " + actor.name + ": it stays stopped until `" + command + "` has finished; see `troupe status`";
  return {};
}

std::vector<std::string> actor_obstacles(const metadata::actor_definition& actor,
                                         const std::vector<worker::node_report>& workers,
                                         const std::string& full_disks) {
  const auto subject = "actor " + actor.name + ": ";
  auto found = actor_problems(workers, {{actor.name, actor}});
  std::erase_if(found, [&](const auto& one) { return !one.starts_with(subject); });
  if (!full_disks.empty() && !actor.paused)
    found.push_back(subject + full_disks + ", so its writes and commits there wait; see `troupe status`");
  return found;
}

} // namespace troupe::operations
