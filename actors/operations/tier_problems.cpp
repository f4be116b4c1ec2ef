#include "actors/operations/tier_problems.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/metadata/restore_holds.hpp"

#include <algorithm>

namespace troupe::operations {

std::string without_trailing_slash(std::string url) {
  url.resize(url.find_last_not_of('/') + 1);
  return url;
}

std::string held_entries_text(const std::set<std::string>& entries) {
  constexpr std::size_t entries_shown_max = 5;
  std::vector<std::string> shown;
  for (const auto& entry : entries)
    if (entry != metadata::held_cluster_entry)
      shown.push_back(entry);
  if (shown.size() > entries_shown_max) {
    const auto more = shown.size() - entries_shown_max;
    shown.resize(entries_shown_max);
    shown.push_back("and " + std::to_string(more) + " more");
  }
  return shown.empty() ? "" : ", and holds " + strings::join(shown, ", ");
}

std::vector<std::string> tier_problems_of(const admin_requests::tier_overview& overview) {
  auto problems = overview.problems;
  for (const auto& [broker, url] : overview.stores)
    if (const auto& [first, first_url] = *overview.stores.begin();
        without_trailing_slash(url) != without_trailing_slash(first_url))
      problems.push_back("broker " + std::to_string(broker) + " has object_store " + url + ", but broker "
                         + std::to_string(first) + " has " + first_url);
  for (const auto& [command, entries] : overview.restores)
    problems.push_back(
        "a restore has not finished" + held_entries_text(entries)
        + "; held topics refuse writes, and their actors are stopped; unless it is still running, finish it with `"
        + command + " --config FILE`, or give it up with `troupe restore --abandon`");
  auto is_failing = [](const admin_requests::tier_partition& one) { return !one.problem.empty(); };
  for (const auto& [name, topic] : overview.topics)
    if (auto first = std::ranges::find_if(topic.partitions, is_failing); first != topic.partitions.end()) {
      auto others = std::ranges::count_if(topic.partitions, is_failing) - 1;
      problems.push_back(name + '/' + std::to_string(first->partition_index)
                         + (others > 0 ? " and " + std::to_string(others) + " more" : "")
                         + " cannot use the object store: " + first->problem);
    }
  return problems;
}

} // namespace troupe::operations
