#include "runtime/directories/replica_locations.hpp"

#include <algorithm>
#include <tuple>

namespace troupe::directories {

std::size_t replica_locations::index_of(const topic_id& id) const {
  auto found = std::ranges::find(directories_, id, &directory::id);
  return found == directories_.end() ? nowhere : static_cast<std::size_t>(found - directories_.begin());
}

void replica_locations::restore(const catalog& stored, std::span<const std::map<topic_partition, offset>> found) {
  for (const auto& entry : stored)
    if (auto index = index_of(entry.id); index != nowhere)
      for (const auto& name : entry.replicas)
        put(name, {.home = index, .is_assigned = true});
  for (const auto& entry : stored)
    for (const auto& name : entry.futures)
      if (replicas_.contains(name))
        set_target(name, index_of(entry.id));
  for (std::size_t index = 0; index < found.size(); ++index)
    for (const auto& [name, end] : found[index]) {
      auto known = find(name);
      if (known.home == index)
        continue;
      if (known.home != nowhere && (known.is_assigned || end <= found[known.home].at(name))) {
        directories_[index].stale.insert(name);
        continue;
      }
      if (known.home != nowhere)
        directories_[known.home].stale.insert(name);
      // A log in directory 0 is found there again, so it need not wait for the catalog: that disk may be full.
      put(name, {.home = index, .is_assigned = index == 0});
    }
}

location replica_locations::find(const topic_partition& name) const {
  auto found = replicas_.find(name);
  return found == replicas_.end() ? location{} : found->second;
}

void replica_locations::count(const location& one, int sign) {
  if (one.is_assigned && one.home != nowhere)
    directories_[one.home].replicas += static_cast<std::size_t>(sign);
  if (one.is_moving())
    directories_[one.target].futures += static_cast<std::size_t>(sign);
}

void replica_locations::put(const topic_partition& name, const location& next) {
  auto& known = replicas_[name];
  count(known, -1);
  known = next;
  count(known, 1);
  ++version_;
}

bool replica_locations::fail(std::size_t index, std::string why) {
  if (!is_online(index))
    return false;
  directories_[index].state = directory_state::failed;
  directories_[index].failure = std::move(why);
  return true;
}

void replica_locations::set_broker_epoch(std::size_t index, std::int64_t epoch) {
  directories_[index].broker_epoch = epoch;
  ++version_;
}

bool replica_locations::is_open(std::size_t index) const {
  auto rank = [](const directory& one) {
    return std::tuple{!one.is_online(), one.condition.is_cordoned, one.condition.is_sick};
  };
  return is_online(index) && std::ranges::none_of(directories_, [&](const auto& other) {
           return rank(other) < rank(directories_[index]);
         });
}

std::size_t replica_locations::choose(std::span<const free_space> spaces) const {
  std::uint64_t most = 0;
  for (std::size_t i = 0; i < directories_.size(); ++i)
    if (is_open(i))
      most = std::max(most, spaces[i].size_bytes);
  auto rank = [&](std::size_t i) {
    auto logs = directories_[i].replicas + directories_[i].futures + 1;
    return std::pair{most - spaces[i].size_bytes / logs, logs};
  };
  auto best = nowhere;
  for (std::size_t i = 0; i < directories_.size(); ++i)
    if (is_open(i) && !(spaces[i].is_low && spaces[i].size_bytes < most / 2)
        && (best == nowhere || rank(i) < rank(best)))
      best = i;
  return best;
}

std::size_t replica_locations::choose(std::span<const free_space> spaces, std::uint64_t size_bytes,
                                      std::size_t preferred) const {
  if (is_open(preferred) && spaces[preferred].size_bytes >= size_bytes)
    return preferred;
  auto best = choose(spaces);
  if (best == nowhere || size_bytes <= spaces[best].size_bytes / 100)
    return best;
  for (std::size_t i = 0; i < directories_.size(); ++i)
    if (is_open(i) && spaces[i].size_bytes > spaces[best].size_bytes)
      best = i;
  return spaces[best].size_bytes >= size_bytes ? best : nowhere;
}

void replica_locations::settle(const topic_partition& name, std::size_t index) {
  auto known = find(name);
  if (known.home != nowhere)
    directories_[known.home].stale.insert(name);
  directories_[index].stale.erase(name);
  directories_[index].retired.erase(name);
  put(name, {index, known.target == index ? nowhere : known.target, true, version_ + 1, known.copied_bytes});
}

void replica_locations::set_assigned(const topic_partition& name, bool is_assigned) {
  auto known = find(name);
  if (known.home != nowhere && known.is_assigned != is_assigned)
    put(name, {known.home, is_assigned ? known.target : nowhere, is_assigned, is_assigned ? version_ + 1 : 0});
}

void replica_locations::set_target(const topic_partition& name, std::size_t index) {
  if (auto known = find(name); known.target != index)
    put(name, {known.home, index, known.is_assigned, known.version});
}

void replica_locations::refuse_move(const topic_partition& name) {
  set_target(name, nowhere);
  replicas_[name].was_refused = true;
}

void replica_locations::set_progress(const topic_partition& name, std::uint64_t copied_bytes, offset copied_end) {
  if (auto found = replicas_.find(name); found != replicas_.end()) {
    found->second.copied_bytes = copied_bytes;
    found->second.copied_end = copied_end;
  }
}

void replica_locations::erase(const topic_partition& name) {
  if (replicas_.contains(name))
    put(name, {});
  replicas_.erase(name);
}

void replica_locations::forget(const topic_partition& name) {
  erase(name);
  for (auto& one : directories_)
    one.retired.erase(name);
}

void replica_locations::set_stale(const topic_partition& name, std::size_t index, bool is_stale) {
  auto& in = directories_[index];
  in.retired.insert(name);
  if (is_stale)
    in.stale.insert(name);
  else
    in.stale.erase(name);
}

std::vector<std::size_t> replica_locations::take_stale(const topic_partition& name) {
  std::vector<std::size_t> holders;
  for (std::size_t i = 0; i < directories_.size(); ++i)
    if (is_online(i) && directories_[i].stale.contains(name)) {
      set_stale(name, i, false);
      holders.push_back(i);
    }
  return holders;
}

catalog replica_locations::to_catalog() const {
  catalog entries;
  for (const auto& one : directories_)
    entries.push_back({one.id, one.broker_epoch, one.path});
  for (const auto& [name, at] : replicas_) {
    if (!at.is_assigned)
      continue;
    entries[at.home].replicas.push_back(name);
    if (at.is_moving())
      entries[at.target].futures.push_back(name);
  }
  std::erase_if(entries, [this](const catalog_entry& entry) {
    return entry.id.is_zero()
           || (entry.replicas.empty() && directories_[index_of(entry.id)].state == directory_state::removed);
  });
  return entries;
}

} // namespace troupe::directories
