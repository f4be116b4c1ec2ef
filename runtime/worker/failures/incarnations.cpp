#include "runtime/worker/failures/incarnations.hpp"

#include <algorithm>

namespace troupe::worker {

namespace {

bool is_of_unrecorded_incarnation(const input_mark& mark) { return mark.incarnations.empty() && !mark.unread; }

} // namespace

void add_incarnation(input_mark& mark, std::int64_t current) {
  if (current == unrecorded_incarnation && mark.incarnations.empty())
    return;
  if (is_of_unrecorded_incarnation(mark))
    mark.incarnations.insert(unrecorded_incarnation);
  // They are random, so there is no oldest one.
  if (!mark.incarnations.contains(current) && mark.incarnations.size() >= incarnations_max)
    mark.incarnations.erase(std::prev(mark.incarnations.end()));
  mark.incarnations.insert(current);
}

std::set<std::int64_t> incarnations_of(std::int64_t current, const std::vector<std::string>& inputs,
                                       const client::offset_map& commits) {
  std::set<std::int64_t> all{current};
  for (const auto& [partition, position] : commits) {
    const auto mark = parse_input_mark(position.metadata);
    all.insert(mark.incarnations.begin(), mark.incarnations.end());
    // No instance commits the positions in the dead-letter topic.
    if (is_of_unrecorded_incarnation(mark) && std::ranges::count(inputs, partition.topic) > 0)
      all.insert(unrecorded_incarnation);
  }
  return all;
}

} // namespace troupe::worker
