// Chooses the data directory of a replica, and holds back a copy that would not fit.
#include "actors/interface/controller_messages.hpp"
#include "actors/partition/manager/replica_directories.hpp"
#include "runtime/directories/directory_paths.hpp"
#include "runtime/metadata/node_list.hpp"
#include "runtime/storage/directories/directory_space.hpp"

#include <spdlog/spdlog.h>

namespace troupe {

/// False if the replica has to wait.
bool replica_directories::place(const topic_partition& name, const metadata::partition& state,
                                const directories::location& at) {
  if (moves_.contains(name))
    return false;
  auto target = choose(name, state, at);
  if (target == directories::nowhere) {
    waiting_.try_emplace(name);
    due_.insert(name);
    return false;
  }
  waiting_.erase(name);
  board().lock()->set_target(name, target);
  if (board().lock()->is_online(at.home)) // the emptied log of a former replica moves like any other
    return true;
  if (board().lock()->directories()[target].has_known(name))
    install(name, moves_[name] = {++last_move_id_, directories::nowhere, target}, {});
  else
    board().lock()->settle(name, target);
  return true;
}

/// Also sets the space aside. Returns nowhere if the size is not known yet, or too large.
std::size_t replica_directories::choose(const topic_partition& name, const metadata::partition& state,
                                        const directories::location& at) {
  if (!settings_.files)
    return board().lock()->is_online(at.home) ? at.home : 0;
  std::uint64_t size_bytes = 0;
  if (is_incoming(state)) {
    if (state.move_bytes < 0)
      return directories::nowhere;
    size_bytes = static_cast<std::uint64_t>(state.move_bytes);
  } else if (board().lock()->is_online(at.home)) {
    return at.is_moving() ? at.target : at.home;
  } else if (at.home != directories::nowhere) {
    size_bytes = size_of(name); // when its directory failed
  }
  if (size_bytes == 0 && settings_.actors.size() == 1)
    return 0;
  auto& rooms = spaces();
  auto target = board().lock()->choose(rooms, size_bytes, at.target == directories::nowhere ? at.home : at.target);
  if (target != directories::nowhere && size_bytes > 0) {
    rooms[target].size_bytes -= size_bytes;
    incoming_[name] = size_bytes;
  } else if (target == directories::nowhere && !std::exchange(waiting_[name], true)) {
    spdlog::warn("partition_manager: the replica of {} waits for disk space: no data directory has room for {} bytes",
                 label(name), size_bytes);
  }
  return target;
}

bool replica_directories::admit_move(const topic_partition& name, const directories::location& at) {
  auto size_bytes = size_of(name);
  auto& room_bytes = spaces()[at.target].size_bytes;
  // What it has yet to fetch is already promised in the target, and may have used up the room.
  if (size_bytes <= room_bytes && (room_bytes > 0 || !incoming_.contains(name))) {
    room_bytes -= size_bytes;
    return true;
  }
  spdlog::warn("partition_manager: cannot move the replica of {} to {}: it has {} bytes, and there is room for {}",
               label(name), path_of(at.target), size_bytes, room_bytes);
  board().lock()->refuse_move(name);
  return false;
}

bool replica_directories::is_incoming(const metadata::partition& state) const {
  return metadata::contains(state.adding, node_) && !metadata::contains(state.isr, node_)
         && !metadata::contains(state.elr, node_);
}

/// After a restart, the emptied log of a former replica may look like one that has been placed.
bool replica_directories::awaits_first_batch(const topic_partition& name, const metadata::partition& state) const {
  auto found = recovered_->find(name);
  return found != recovered_->end() && is_incoming(state) && !incoming_.contains(name) && found->second.tail.empty()
         && std::ranges::all_of(found->second.checkpoint.segments, [](const auto& one) { return one.size_bytes == 0; });
}

std::uint64_t replica_directories::size_of(const topic_partition& name) const {
  const auto* topic = image_->find_topic(name.topic);
  return topic ? static_cast<std::uint64_t>(calls_.counters(*topic, name.partition)->size_bytes.value()) : 0;
}

std::vector<directories::free_space>& replica_directories::spaces() {
  if (spaces_.empty()) {
    count_promises();
    spaces_ = storage::measure_room(*settings_.files, board(), settings_.disk_reserve_bytes);
  }
  return spaces_;
}

void replica_directories::count_promises() {
  std::erase_if(incoming_, [this](const auto& entry) {
    const auto* state = image_->find_partition(entry.first);
    return !state || !metadata::contains(state->replicas, node_) || metadata::contains(state->isr, node_);
  });
  std::map<std::size_t, std::uint64_t> promised;
  for (const auto& [name, size_bytes] : incoming_) {
    auto at = board().lock()->find(name);
    auto written_bytes = calls_.child(name) ? size_of(name) : 0;
    promised[at.target == directories::nowhere ? at.home : at.target] +=
        size_bytes - std::min(size_bytes, written_bytes);
  }
  for (const auto& [name, one] : moves_) {
    auto size_bytes = one.from == directories::nowhere ? 0 : size_of(name);
    promised[one.to] += size_bytes - std::min(size_bytes, board().lock()->find(name).copied_bytes);
  }
  auto all = board().lock();
  for (std::size_t i = 0; i < all->directories().size(); ++i)
    all->condition(i).promised_bytes = promised[i];
}

void replica_directories::apply_cordons() {
  const auto& configs = image_->broker_configs(node_);
  auto dynamic = configs.find(metadata::cordoned_directories_key);
  const auto& list = dynamic == configs.end() ? settings_.cordoned : dynamic->second;
  auto all = board().lock();
  for (std::size_t i = 0; i < all->directories().size(); ++i)
    all->condition(i).is_cordoned = directories::is_cordoned(list, path_of(i));
}

/// True if the metadata needs no change.
bool replica_directories::report_cordon() {
  const auto* broker = image_->find_broker(node_);
  auto is_cordoned = std::ranges::all_of(board().lock()->directories(),
                                         [](const auto& one) { return !one.is_online() || one.condition.is_cordoned; });
  if (!broker || broker->cordoned == is_cordoned || !settings_.controller)
    return true;
  self_->send(settings_.controller,
              controller_request{{0, report_part}, metadata::report_cordon{node_, broker->epoch, is_cordoned}, self_});
  return false;
}

} // namespace troupe
