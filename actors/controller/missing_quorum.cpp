#include "actors/controller/missing_quorum.hpp"

#include "runtime/metadata/node_list.hpp"

namespace troupe {

namespace {

constexpr auto recovery_advice =
    "; only if a majority is lost for good, run `troupe recover` on a node that has its data";

std::string listed_nodes(const std::vector<node_id>& nodes) {
  std::string text;
  for (auto node : nodes)
    text += (text.empty() ? "" : ", ") + std::to_string(node.value());
  return (nodes.size() == 1 ? "node " : "nodes ") + text;
}

std::string explain_first_start(const raft::quorum_outlook& outlook, const std::vector<node_id>& absent) {
  if (absent.empty())
    return "no controller has been elected yet: look for connection errors in the controllers' logs";
  auto missing = "cannot reach " + listed_nodes(absent);
  if (outlook.is_confirmed)
    return "the confirmed first start needs a majority of the controllers: " + missing;
  return "the first start needs every controller: " + missing
         + "; if the cluster is new, `troupe bootstrap` starts it with a majority; if it is not, start a node that has "
           "its data";
}

} // namespace

std::string explain_missing_quorum(const raft::quorum_outlook& outlook, const std::vector<node_id>& present) {
  auto absent = metadata::without(outlook.voters, present);
  if (!outlook.has_members && outlook.group_exists)
    return std::string{"the cluster exists but has no quorum leader, and this node has no metadata log: start the "
                       "controllers that have theirs"}
           + recovery_advice;
  if (!outlook.has_members)
    return explain_first_start(outlook, absent);
  auto wiped = metadata::without(outlook.wiped, absent);
  auto needed = outlook.voters.size() / 2 + 1;
  if (outlook.voters.size() - absent.size() - wiped.size() >= needed)
    return "no quorum leader, although a majority of the controllers is connected: check their disks and the network "
           "between them";
  auto text =
      "no quorum: it needs " + std::to_string(needed) + " of the controllers (" + listed_nodes(outlook.voters) + ")";
  if (!absent.empty())
    text += "; cannot reach " + listed_nodes(absent);
  if (!wiped.empty())
    text += "; " + listed_nodes(wiped) + " returned with an empty disk";
  if (outlook.voters.size() - wiped.size() >= needed)
    text += "; start " + listed_nodes(absent) + " or repair the network, which loses nothing";
  return text + recovery_advice;
}

} // namespace troupe
