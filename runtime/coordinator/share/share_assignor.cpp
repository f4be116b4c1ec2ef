#include "runtime/coordinator/share/share_assignor.hpp"

#include <algorithm>

namespace troupe::coordinator {

namespace {

using item_in_bin = std::pair<std::size_t, std::size_t>;

/// Returns a bin for each item. Loads differ by at most one, and `preferred` pairs come first.
std::vector<std::size_t> spread_evenly(std::size_t items, std::size_t bins, const std::vector<item_in_bin>& preferred,
                                       std::size_t first_bin) {
  std::vector<std::size_t> chosen(items, bins);
  std::vector<std::size_t> loads(bins);
  auto remainder = items % bins;
  auto place = [&](std::size_t item, std::size_t bin) {
    if (chosen[item] == bins && loads[bin] < items / bins + std::min<std::size_t>(remainder, 1)) {
      chosen[item] = bin;
      if (++loads[bin] > items / bins)
        --remainder;
    }
    return chosen[item] != bins;
  };
  for (auto [item, bin] : preferred)
    place(item, bin);
  for (std::size_t item = 0, bin = first_bin; item < items; ++item)
    while (!place(item, bin % bins))
      ++bin;
  return chosen;
}

} // namespace

std::vector<partition_set> assign_shared(const assignment_input& input) {
  std::vector<std::vector<std::size_t>> subscribers(input.topics.size());
  for (std::size_t member = 0; member < input.members.size(); ++member)
    for (auto topic : input.members[member].topics)
      subscribers[topic].push_back(member);
  std::vector<partition_set> targets(input.members.size());
  for (std::size_t t = 0; t < input.topics.size(); ++t) {
    const auto& topic = input.topics[t];
    const auto& members = subscribers[t];
    auto partitions = static_cast<std::size_t>(topic.partitions);
    // The more numerous side is spread over the other one.
    auto orient = [&](std::size_t a, std::size_t b) {
      return members.size() > partitions ? item_in_bin{a, b} : item_in_bin{b, a};
    };
    auto [items, bins] = orient(members.size(), partitions);
    if (bins == 0)
      continue;
    std::vector<item_in_bin> previous;
    for (std::size_t m = 0; m < members.size(); ++m)
      for (const auto& one :
           std::ranges::equal_range(input.members[members[m]].previous, topic.id, {}, &topic_partition::topic))
        if (auto partition = static_cast<std::size_t>(one.partition.value()); partition < partitions)
          previous.push_back(orient(m, partition));
    auto chosen = spread_evenly(items, bins, previous, t);
    for (std::size_t item = 0; item < items; ++item) {
      auto [m, partition] = orient(item, chosen[item]);
      targets[members[m]].push_back({topic.id, partition_id{static_cast<std::int32_t>(partition)}});
    }
  }
  for (auto& target : targets)
    std::ranges::sort(target);
  return targets;
}

} // namespace troupe::coordinator
