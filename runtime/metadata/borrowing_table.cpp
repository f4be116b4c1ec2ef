#include "runtime/metadata/borrowing_table.hpp"

namespace troupe::metadata {

namespace {

/// Sorts before every partition that exists.
const topic_partition lowest_partition{topic_id{}, partition_id{INT32_MIN}};

} // namespace

void borrowing_table::set(const topic_partition& name, borrowing entry) {
  persistent_map<loan, bool>::editor loans{loans_};
  if (const auto* previous = find(name))
    for (const auto& folder : previous->folders)
      loans.erase({folder, name});
  for (const auto& folder : entry.folders)
    loans.set({folder, name}, true);

  persistent_map<topic_partition, bool>::editor unknown{unknown_};
  if (entry.is_known)
    unknown.erase(name);
  else
    unknown.set(name, true);

  persistent_map<topic_partition, borrowing>::editor entries{entries_};
  if (entry.is_ended())
    entries.erase(name);
  else
    entries.set(name, std::move(entry));
}

bool borrowing_table::is_lent(const std::string& prefix, const std::optional<topic_id>& except) const {
  auto is_found = false;
  loans_.for_each_from(loan{prefix, lowest_partition}, [&](const loan& one, bool) {
    const auto& [folder, borrower] = one;
    if (!folder.starts_with(prefix))
      return false;
    is_found = borrower.topic != except;
    return !is_found;
  });
  return is_found;
}

std::optional<topic_partition> borrowing_table::first_unknown() const {
  std::optional<topic_partition> first;
  unknown_.for_each_from(lowest_partition, [&](const topic_partition& name, bool) {
    first = name;
    return false;
  });
  return first;
}

bool operator==(const borrowing_table& a, const borrowing_table& b) {
  auto is_same = a.surveyed_era_ == b.surveyed_era_ && a.entries_.size() == b.entries_.size();
  a.for_each([&](const topic_partition& name, const borrowing& entry) {
    const auto* other = b.find(name);
    is_same = is_same && other != nullptr && *other == entry;
  });
  return is_same;
}

} // namespace troupe::metadata
