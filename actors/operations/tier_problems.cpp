#include "actors/operations/tier_problems.hpp"

#include <algorithm>

namespace troupe::operations {

std::string without_trailing_slash(std::string url) {
  url.resize(url.find_last_not_of('/') + 1);
  return url;
}

std::vector<std::string> tier_problems_of(const admin_requests::tier_overview& overview) {
  auto problems = overview.problems;
  for (const auto& [broker, url] : overview.stores)
    if (const auto& [first, first_url] = *overview.stores.begin();
        without_trailing_slash(url) != without_trailing_slash(first_url))
      problems.push_back("broker " + std::to_string(broker) + " has object_store " + url + ", but broker "
                         + std::to_string(first) + " has " + first_url);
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
