#include "actors/partition/manager/replica_directories.hpp"

#include "actors/interface/controller_messages.hpp"
#include "actors/partition/manager/topic_names.hpp"
#include "actors/scheduler/blocking_section.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/metadata/node_list.hpp"

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

constexpr auto review_again_after = std::chrono::milliseconds{500};
constexpr std::size_t replicas_per_report = 2'000;

} // namespace

using directories::location;
using directories::nowhere;
using metadata::replica_state;

void replica_directories::start(directory_settings settings, const partition_environment& environment,
                                std::shared_ptr<recovered_partitions> recovered, manager_calls calls) {
  settings_ = std::move(settings);
  node_ = environment.self;
  clock_ = environment.clock;
  recovered_ = std::move(recovered);
  calls_ = std::move(calls);
  if (!settings_.board) {
    settings_.board = std::make_shared<directory_board>(directories::replica_locations{{directories::directory{}}});
    settings_.actors = {{environment.disk, environment.flusher, environment.reader}};
    for (const auto& found : *recovered_)
      board().lock()->settle(found.first, 0);
  }
  if (settings_.files)
    if (auto listed = storage::read_file(*settings_.files, directories::unassigned_path(path_of(0)), limits::gib)
                          .and_then(directories::decode_catalog))
      for (const auto& entry : *listed)
        unassigned_.emplace(entry.replicas.begin(), entry.replicas.end());
  board().on_change([manager = self_->address()] {
    if (auto alive = caf::actor_cast<partition_manager_actor>(manager))
      caf::anon_send(alive, directories_changed{});
  });
}

// --- what starts a review ---

void replica_directories::update(const metadata_update& update, bool everything) {
  image_ = update.image;
  board().set_image(image_);
  store_names(*update.delta, everything);
  if (everything || update.delta->broker_configs)
    *move_rate_ =
        metadata::dynamic_number("replica.alter.log.dirs.io.max.bytes.per.second", image_->overrides_of(node_))
            .value_or(INT64_MAX);
  if (everything || update.delta->broker_configs)
    apply_cordons();
  auto review_all = [this](const metadata::topic& topic) {
    for (std::size_t i = 0; i < topic.partitions.size(); ++i)
      review({topic.id, partition_id{static_cast<std::int32_t>(i)}});
  };
  if (unassigned_)
    std::erase_if(*unassigned_, [this](const topic_partition& name) { return !image_->find_partition(name); });
  if (everything)
    image_->for_each_topic(review_all);
  else
    for (const auto& change : update.delta->topics)
      for (auto partition : change.partitions)
        review({change.id, partition});
  conclude();
}

void replica_directories::on_board_changed() {
  if (!image_)
    return;
  auto names = board().take_requests();
  names.merge(finished_);
  finished_.clear();
  {
    auto all = board().lock();
    auto failures = failed_.size();
    for (std::size_t i = 0; i < all->directories().size(); ++i)
      if (!all->is_online(i))
        failed_.insert(i);
    if (failed_.size() > failures)
      for (const auto& [name, at] : all->replicas())
        if (failed_.contains(at.home) || failed_.contains(at.target))
          names.insert(name);
  }
  apply(std::move(names));
}

void replica_directories::apply(std::set<topic_partition> names) {
  for (const auto& name : names)
    review(name);
  conclude();
  if (!names.empty())
    calls_.refresh(names);
}

// --- one replica: each review takes the next step, whatever happened before ---

void replica_directories::review(const topic_partition& name) {
  const auto* state = image_->find_partition(name);
  if (review_refill(name, state) || !state || review_unassigned(name, *state))
    return;
  auto is_replica = metadata::contains(state->replicas, node_);
  auto at = board().lock()->find(name);
  drop_if_outdated(name, at, is_replica);
  if (!is_replica)
    review_former(name, at);
  else if (at.home != nowhere && !board().lock()->is_online(at.home))
    review_offline(name, *state, at);
  else if (!at.is_assigned || waiting_.contains(name) || awaits_first_batch(name, *state))
    place(name, *state, at);
  if (is_replica && !waiting_.contains(name) && board().lock()->is_online(board().lock()->find(name).home))
    review_online(name, *state);
}

// Recovered metadata may count on a replica that had moved away since. It must not lead before those that have the
// later records, so it takes the steps of a lost one before it starts, unless it is the only replica. True until it
// has.
bool replica_directories::review_unassigned(const topic_partition& name, const metadata::partition& state) {
  if (!unassigned_ || !unassigned_->contains(name))
    return false;
  if (state.replicas.size() > 1 && (metadata::contains(state.isr, node_) || metadata::contains(state.elr, node_)))
    report(name, metadata::contains(state.offline, node_) ? replica_state::lost : replica_state::offline);
  else
    unassigned_->erase(name);
  return unassigned_->contains(name);
}

void replica_directories::review_former(const topic_partition& name, const location& at) {
  waiting_.erase(name);
  if (moves_.contains(name))
    return;
  if (board().lock()->is_online(at.home)) {
    board().lock()->set_assigned(name, false);
  } else if (at.home != nowhere) {
    board().lock()->erase(name);
    recovered_->erase(name);
  }
  if (image_->find_partition(name)->leader != metadata::no_leader)
    remove_stale(name);
}

void replica_directories::review_online(const topic_partition& name, const metadata::partition& state) {
  board().lock()->set_assigned(name, true);
  if (is_incoming(state) && state.move_bytes > 0)
    incoming_[name] = static_cast<std::uint64_t>(state.move_bytes);
  auto at = board().lock()->find(name);
  if (!board().lock()->is_stored(at.version))
    due_.insert(name);
  if (moves_.contains(name))
    return;
  if (metadata::contains(state.offline, node_))
    report(name, replica_state::online);
  else if (metadata::contains(state.isr, node_))
    remove_stale(name);
  if (at.is_moving() && board().lock()->is_online(at.target) && admit_move(name, at))
    begin_move(name, at);
  else
    board().lock()->set_target(name, nowhere);
}

// An empty log must never count as complete, so the metadata must first show that the replica is not eligible. Without
// a leader it keeps waiting for its disk: that may have the only copy.
void replica_directories::review_offline(const topic_partition& name, const metadata::partition& state,
                                         const location& at) {
  recovered_->erase(name);
  resumed_.erase(name);
  calls_.counters(*image_->find_topic(name.topic), name.partition)->moved_away.set(1);
  auto is_given_up = board().lock()->directories()[at.home].state == directories::directory_state::removed;
  if (!metadata::contains(state.offline, node_))
    report(name, replica_state::offline);
  else if (moves_.contains(name) || (state.leader == metadata::no_leader && !is_given_up))
    return;
  else if (metadata::contains(state.isr, node_) || metadata::contains(state.elr, node_))
    report(name, replica_state::lost);
  else if (calls_.child(name)) // the manager stops it first
    due_.insert(name);
  else if (place(name, state, at))
    ++recreated_;
}

void replica_directories::report(const topic_partition& name, replica_state state) {
  reports_.push_back({name.topic, name.partition, state});
  due_.insert(name);
}

void replica_directories::remove_stale(const topic_partition& name) {
  auto all = board().lock();
  if (std::ranges::any_of(all->directories(), [&](const auto& one) { return one.stale.contains(name); }))
    superseded_.insert(name);
}

// --- after a round of reviews ---

void replica_directories::conclude() {
  spaces_.clear();
  count_promises();
  if (unassigned_ && unassigned_->empty()) {
    const blocking_section waiting{self_->context()};
    if (settings_.files->remove(directories::unassigned_path(path_of(0))))
      static_cast<void>(settings_.files->sync_directory(path_of(0)));
    unassigned_.reset();
  }
  if (auto count = std::exchange(recreated_, 0))
    spdlog::info("partition_manager: recreating {} offline replica(s) in other data directories", count);
  auto is_stored = store_catalog();
  if (is_stored) {
    removals logs;
    for (const auto& name : std::exchange(superseded_, {}))
      if (!moves_.contains(name))
        for (auto holders = board().lock()->take_stale(name); auto index : holders) {
          spdlog::info("partition_manager: removing the superseded log of {} from {}", label(name), path_of(index));
          logs[index].partitions.push_back(name);
          logs[index].aside.reason = "logs that another data directory has replaced after an unclean election";
          if (const auto* state = image_->find_partition(name); state && state->unclean_epoch != no_leader_epoch)
            logs[index].aside.logs.push_back({name});
        }
    remove(std::move(logs));
    std::erase_if(due_, [this](const topic_partition& name) { return !image_->find_partition(name); });
  } else { // a recreated replica is online only once the catalog has it
    std::erase_if(reports_, [this](const auto& one) {
      return one.state == replica_state::online && verdict_on({one.topic, one.partition}) != verdict::run;
    });
  }
  send_reports();
  auto is_settled = report_cordon() && is_stored && due_.empty() && incoming_.empty() && moves_.empty();
  if (is_settled || std::exchange(is_timer_set_, true))
    return;
  supervision::run_after(self_, review_again_after, [this] {
    is_timer_set_ = false;
    apply(std::exchange(due_, {}));
  });
}

bool replica_directories::store_catalog() {
  std::uint64_t version = 0;
  directories::catalog entries;
  {
    auto all = board().lock();
    version = all->version();
    if (all->is_stored(version))
      return true;
    entries = all->to_catalog();
  }
  const blocking_section waiting{self_->context()};
  auto written = storage::write_file_atomically(*settings_.files, directories::catalog_path(path_of(0)),
                                                directories::encode_catalog(entries));
  if (written)
    board().lock()->stored(version);
  else if (!is_catalog_failing_)
    spdlog::error("partition_manager: new and moving replicas wait until their directory can be recorded: {}",
                  written.error().message());
  is_catalog_failing_ = !written;
  return written.has_value();
}

void replica_directories::store_names(const metadata::metadata_delta& delta, bool everything) {
  if (!settings_.files)
    return;
  std::vector<topic_id> added;
  for (const auto& change : delta.topics)
    if (names_ && names_->lacks(change.id))
      added.push_back(change.id);
  if (names_ && !everything && added.empty())
    return;
  const blocking_section waiting{self_->context()};
  if (!names_ || everything)
    names_ = std::make_shared<topic_names>(*settings_.files, path_of(0));
  names_->store(*image_, std::move(added));
}

void replica_directories::send_reports() {
  const auto* broker = image_->find_broker(node_);
  for (std::span rest{reports_}; broker && settings_.controller && !rest.empty();) {
    auto some = rest.first(std::min(rest.size(), replicas_per_report));
    rest = rest.subspan(some.size());
    metadata::report_replicas command{node_, broker->epoch, {some.begin(), some.end()}};
    self_->send(settings_.controller, controller_request{{0, report_part}, std::move(command), self_});
  }
  reports_.clear();
}

// --- for the manager ---

replica_directories::verdict replica_directories::verdict_on(const topic_partition& name) const {
  auto all = board().lock();
  auto at = all->find(name);
  auto moving = moves_.find(name);
  if (!all->is_online(at.home) || (moving != moves_.end() && moving->second.at != move::phase::copying))
    return verdict::stop;
  const auto waits = waiting_.contains(name) || (unassigned_ && unassigned_->contains(name));
  return all->is_stored(at.version) && !waits ? verdict::run : verdict::wait;
}

partition_environment replica_directories::environment_of(const topic_partition& name,
                                                          partition_environment common) const {
  auto home = board().lock()->find(name).home;
  if (home == 0)
    return common;
  const auto& actors = settings_.actors.at(home);
  common.disk = actors.disk;
  common.flusher = actors.flusher;
  common.reader = actors.reader;
  common.watched = actors.watched;
  if (common.log.prefers_bypass)
    common.log.prefers_bypass = [scheduler = actors.scheduler] { return scheduler->prefers_bypass(); };
  return common;
}

void replica_directories::address(compaction_wanted& order) const {
  if (auto home = board().lock()->find(order.order.partition).home; home != 0 && home != nowhere) {
    order.directory = path_of(home);
    order.scheduler = settings_.actors[home].scheduler;
  }
}

caf::actor_id replica_directories::forget(const topic_partition& name, removals& into) {
  caf::actor_id stopping = 0;
  if (auto moving = moves_.find(name); moving != moves_.end() && moving->second.at != move::phase::installing) {
    stopping = moving->second.stopping;
    end_move(name);
  }
  recovered_->erase(name);
  resumed_.erase(name);
  waiting_.erase(name);
  review_refill(name, nullptr);
  auto all = board().lock();
  if (auto home = all->find(name).home; all->is_online(home))
    into[home].partitions.push_back(name);
  for (auto index : all->take_stale(name))
    into[index].partitions.push_back(name);
  all->forget(name);
  if (!all->is_stored(all->version()) && finished_.empty()) {
    finished_.insert(name);
    self_->send(self_, directories_changed{});
  }
  return stopping;
}

void replica_directories::forget_leftover(const topic_partition& name, removals& into) {
  std::vector<bytes> tail;
  if (auto found = recovered_->find(name); found != recovered_->end())
    for (const auto& batch : found->second.tail)
      tail.push_back(batch.data);
  auto home = board().lock()->find(name).home;
  forget(name, into);
  for (auto& [index, gone] : into)
    if (gone.partitions.back() == name) {
      gone.aside.reason =
          "topics that the metadata lack: they were deleted while this node was down, or the metadata are older";
      gone.aside.logs.push_back({.partition = name, .tail = index == home ? tail : std::vector<bytes>{}});
    }
}

std::set<topic_partition> replica_directories::leftovers() const {
  std::set<topic_partition> names;
  auto all = board().lock();
  for (const auto& known : all->replicas())
    names.insert(known.first);
  for (const auto& one : all->directories())
    names.insert(one.stale.begin(), one.stale.end());
  std::erase_if(names, [this](const topic_partition& name) { return image_->find_topic(name.topic) != nullptr; });
  return names;
}

void replica_directories::remove(removals logs) {
  for (auto& [index, gone] : logs) {
    gone.aside.time = clock_->latest_wall();
    std::set<topic_id> topics;
    for (const auto& log : gone.aside.logs)
      topics.insert(log.partition.topic);
    auto label_of = [this](const topic_id& id) {
      const auto* topic = image_->find_topic(id);
      return topic ? topic->name : names_ ? names_->label_of(id) : id.to_string();
    };
    gone.aside.reason.insert(0, strings::join(topics, ", ", label_of) + ": ");
    self_->send(settings_.actors[index].flusher, std::move(gone));
  }
}

std::string replica_directories::label(const topic_partition& name) const {
  const auto* topic = image_->find_topic(name.topic);
  return topic ? topic->name + '-' + std::to_string(name.partition.value()) : name.to_string();
}

} // namespace troupe
