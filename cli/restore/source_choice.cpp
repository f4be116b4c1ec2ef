#include "cli/restore/source_choice.hpp"

#include "cli/common/moment.hpp"

#include <algorithm>

namespace troupe::command {

namespace {

std::string clusters_text(std::vector<stored_cluster> clusters) {
  std::ranges::sort(clusters, std::greater{}, &stored_cluster::snapshot_at);
  std::string text;
  for (const auto& one : clusters)
    text += (text.empty() ? "" : ", ") + one.id + " (snapshot of " + utc_text(one.snapshot_at) + ")";
  return text;
}

} // namespace

result<std::string> choose_source(std::vector<stored_cluster> clusters, const std::string& named,
                                  const std::string& target, const restore_choices& choices) {
  if (named.empty()) {
    std::erase_if(clusters, [&](const stored_cluster& one) { return one.id == target; });
    if (clusters.empty())
      return fail(errc::not_found, "the store has only this cluster's own objects; to copy one of its topics, add "
                                   "--cluster="
                                       + target + " --topic TOPIC --as NAME");
    if (clusters.size() > 1)
      return fail(errc::invalid_argument,
                  "the store has several clusters; choose one with --cluster=ID: " + clusters_text(clusters));
    return clusters.front().id;
  }
  if (std::ranges::count(clusters, named, &stored_cluster::id) == 0)
    return fail(errc::not_found,
                "the store has no snapshot of cluster " + named + ", only of " + clusters_text(clusters));
  if (named == target && choices.new_name.empty())
    return fail(errc::invalid_argument,
                "cluster " + named + " is the target itself; to copy one of its topics, add --topic TOPIC --as NAME");
  return named;
}

} // namespace troupe::command
