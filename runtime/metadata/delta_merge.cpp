#include "runtime/metadata/image.hpp"

#include <algorithm>
#include <iterator>

namespace troupe::metadata {

namespace {

template <class T, class Key = std::identity>
std::vector<T> sorted_union(const std::vector<T>& one, const std::vector<T>& other, Key key = {}) {
  std::vector<T> all;
  std::ranges::set_union(one, other, std::back_inserter(all), {}, key, key);
  return all;
}

} // namespace

metadata_delta merge(const metadata_delta& first, const metadata_delta& second) {
  auto both = second;
  both.from = first.from;
  both.everything |= first.everything;
  both.cluster |= first.cluster;
  both.broker_configs |= first.broker_configs;
  both.actors |= first.actors;
  both.security |= first.security;
  both.brokers = sorted_union(first.brokers, second.brokers);
  auto id_of = [](const topic_ptr& t) { return t->id; };
  both.removed_topics = sorted_union(first.removed_topics, second.removed_topics, id_of);
  both.topics = sorted_union(first.topics, second.topics, &topic_change::id);
  for (const auto& later : second.topics) {
    auto& change = *std::ranges::lower_bound(both.topics, later.id, {}, &topic_change::id);
    change.created |= later.created;
    change.configs |= later.configs;
    change.partitions = sorted_union(change.partitions, later.partitions);
  }
  std::erase_if(both.topics, [&](const topic_change& change) {
    return std::ranges::binary_search(both.removed_topics, change.id, {}, id_of);
  });
  return both;
}

} // namespace troupe::metadata
