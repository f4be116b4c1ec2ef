#include "actors/partition/manager/partition_manager.hpp"

#include "actors/interface/controller_messages.hpp"
#include "actors/supervision/tree.hpp"

#include <algorithm>
#include <chrono>

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

constexpr std::int64_t tick_min_ms = 100;
constexpr std::int64_t tick_max_ms = 5'000;

std::chrono::milliseconds tick_delay(std::int64_t until_retention_check_ms) {
  return std::chrono::milliseconds{std::clamp(until_retention_check_ms, tick_min_ms, tick_max_ms)};
}

bool holds_replica(const metadata::partition& partition, node_id node) {
  return std::find(partition.replicas.begin(), partition.replicas.end(), node) != partition.replicas.end();
}

} // namespace

void partition_manager_state::start(partition_manager_settings settings,
                                    std::shared_ptr<recovered_partitions> recovered) {
  settings_ = std::move(settings);
  recovered_ = std::move(recovered);
  supervisor_.log_to(settings_.supervision);
  directories_.start(std::move(settings_.directories), settings_.environment, recovered_, calls_for_directories());
  last_expiry_ns_ = settings_.environment.clock->monotonic_ns();
  if (settings_.environment.gate)
    self_->send(settings_.environment.gate, peer_subscription{peer_service::replication, self_});
  self_->delayed_send(self_, tick_delay(settings_.retention_check_interval_ms), housekeeping_tick{});
}

replica_directories::manager_calls partition_manager_state::calls_for_directories() {
  return {
      [this](const auto& names) { refresh(names); },
      [this](const topic_partition& name) {
        auto found = children_.find(name);
        return found == children_.end() ? std::nullopt : std::optional{found->second};
      },
      [this](const metadata::topic& topic, partition_id id) { return settings_.table->add(topic.id, topic.name, id); },
      [this](const metadata::topic& topic) { return log_options_of(options_of(topic), settings_.environment.log); }};
}

void partition_manager_state::update(const metadata_update& update) {
  if (update.image->version() < settings_.plays_from)
    return;
  auto before = next_.set_image(update.image, *update.delta);
  if (!plays_ || update.delta->everything || update.delta->broker_configs)
    set_quotas();
  update_features(update);
  const auto changes_retention = review_retention();
  directories_.update(update, !plays_ || update.delta->everything);
  if (!std::exchange(plays_, true) || update.delta->everything)
    take_whole_image(*update.image, before.get());
  else if (update.delta->broker_configs || changes_retention || update.image->level() != before->level())
    update.image->for_each_topic([this](const metadata::topic& topic) { take_topic(topic, true); });
  for (auto& removed : update.delta->removed_topics)
    remove_topic(*removed);
  for (auto& change : update.delta->topics)
    if (auto* topic = update.image->find_topic(change.id))
      take_topic(*topic, change.configs, change.created || change.configs ? nullptr : &change.partitions);
  if (!update.delta->brokers.empty())
    tell_roles(update.delta->brokers);
  publish();
}

void partition_manager_state::set_quotas() {
  auto& environment = settings_.environment;
  auto set = [&](replication_quota& quota, std::string_view option) {
    auto rate = metadata::dynamic_number(option, next_.image->overrides_of(environment.self));
    quota.set_rate(rate.value_or(replication::token_bucket::unlimited), environment.clock->monotonic_ns());
  };
  set(environment.quotas->leader, "leader.replication.throttled.rate");
  set(environment.quotas->follower, "follower.replication.throttled.rate");
  if (auto rate = next_.image->move_settings().bytes_per_second; rate > 0)
    environment.quotas->moves.set_rate(rate, environment.clock->monotonic_ns());
}

void partition_manager_state::take_whole_image(const metadata::metadata_image& image,
                                               const metadata::metadata_image* before) {
  if (before)
    before->for_each_topic([&](const metadata::topic& topic) {
      if (!image.find_topic(topic.id))
        remove_topic(topic);
    });
  image.for_each_topic([this](const metadata::topic& topic) { take_topic(topic, true); });
  remove_leftovers();
}

/// `only`: the partitions that have changed; null: all.
void partition_manager_state::take_topic(const metadata::topic& topic, bool options_changed,
                                         const std::vector<partition_id>* only) {
  auto as_before = [&](const route_map& in) {
    auto* found = only ? in.find(topic.id) : nullptr;
    auto made = found ? std::make_shared<std::vector<partition_actor>>(**found)
                      : std::make_shared<std::vector<partition_actor>>();
    made->resize(topic.partitions.size());
    return made;
  };
  auto routes = as_before(next_.routes);
  auto followers = as_before(next_.followers);
  auto count = only ? only->size() : topic.partitions.size();
  for (std::size_t n = 0; n < count; ++n) {
    auto id = only ? (*only)[n] : partition_id{static_cast<std::int32_t>(n)};
    auto i = static_cast<std::size_t>(id.value());
    auto& state = topic.partitions[i];
    (*routes)[i] = (*followers)[i] = nullptr;
    if (!may_run({topic.id, id}))
      continue;
    // Before the role, and to a former replica too: a new leader would drop a tier state that its options do not ask
    // for.
    if (auto running = children_.find({topic.id, id}); options_changed && running != children_.end() && running->second)
      self_->send(running->second, troupe::options_changed{options_of(topic)});
    if (!holds_replica(state, settings_.environment.self)) {
      tell_former_replica(topic, id, state);
      continue;
    }
    auto [known, is_new] = children_.try_emplace({topic.id, id});
    auto& child = known->second;
    if (is_new) {
      child = launch(topic, id, state);
    } else if (child) {
      self_->send(child, role_of(state));
    }
    (state.leader == settings_.environment.self ? *routes : *followers)[i] = child;
  }
  next_.set_routes(topic.id, std::move(routes));
  next_.set_followers(topic.id, std::move(followers));
}

/// Stops the actor of a replica whose directory has failed or is changing.
bool partition_manager_state::may_run(const topic_partition& name) {
  auto verdict = directories_.verdict_on(name);
  if (verdict == replica_directories::verdict::stop && children_.erase(name) > 0)
    supervisor_.remove(child_ids_.extract(name).mapped());
  return verdict == replica_directories::verdict::run;
}

void partition_manager_state::refresh(const std::set<topic_partition>& names) {
  std::map<topic_id, std::vector<partition_id>> by_topic;
  for (const auto& name : names)
    if (next_.image->find_partition(name))
      by_topic[name.topic].push_back(name.partition);
  for (const auto& [id, partitions] : by_topic)
    take_topic(*next_.image->find_topic(id), true, &partitions);
  publish();
}

/// What it has is removed, for which it takes the actor; the replica may be wanted here again.
void partition_manager_state::tell_former_replica(const metadata::topic& topic, partition_id id,
                                                  const metadata::partition& state) {
  topic_partition name{topic.id, id};
  if (auto child = children_.find(name); child == children_.end()) {
    if (recovered_->contains(name))
      children_[name] = launch(topic, id, state);
  } else if (child->second) {
    self_->send(child->second, role_of(state));
  }
}

metadata::topic_options partition_manager_state::options_of(const metadata::topic& topic) const {
  auto options =
      settings_.defaults.resolve(topic.configs, next_.image->overrides_of(settings_.environment.self), topic.name);
  options.backs_up_uncompacted = next_.image->level() >= metadata::metadata_level::backups_of_every_topic;
  add_feature_options(topic, options);
  return options;
}

partition_internal partition_manager_state::launch(const metadata::topic& topic, partition_id id,
                                                   const metadata::partition& state) {
  auto from = std::make_shared<partition_start>();
  from->name = {topic.id, id};
  from->topic_name = topic.name;
  from->manager = self_->address();
  from->role = role_of(state);
  from->connected = connected_.nodes();
  auto is_restart = child_ids_.contains(from->name);
  from->revived = directories_.take_resumed(from->name) || is_restart;
  from->options = options_of(topic);
  if (auto found = recovered_->find(from->name); found != recovered_->end()) {
    from->recovered = std::move(found->second);
    recovered_->erase(found);
  }
  from->counters = settings_.table->add(topic.id, topic.name, id);
  auto environment = directories_.environment_of(from->name, settings_.environment);
  auto child = spawn_partition(self_->system(), std::move(environment), std::move(from));
  if (is_restart)
    supervisor_.restarted(child_ids_.at({topic.id, id}), supervision::untyped(child));
  else
    supervise(topic, id, child);
  return child;
}

// All that a partition acknowledged is on disk. The flusher reads it back, and its response completes the restart.
void partition_manager_state::supervise(const metadata::topic& topic, partition_id id,
                                        const partition_internal& child) {
  const topic_partition name{topic.id, id};
  supervision::child_options options{topic.name + "-" + std::to_string(id.value())};
  options.on_failure = [this, name](const std::string&) {
    children_[name] = nullptr;
    route(name, {});
    publish();
  };
  options.start = [this, name] {
    self_->send(directories_.environment_of(name, settings_.environment).flusher, recall_partition{name, self_});
    return caf::actor{};
  };
  child_ids_[name] = supervisor_.add(supervision::tree::partition, std::move(options), supervision::untyped(child));
}

void partition_manager_state::remove_topic(const metadata::topic& topic) {
  settings_.table->remove(topic.id);
  forget_in_features(topic.id);
  auto leaves = std::make_shared<departure>();
  std::size_t local = 0;
  for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
    topic_partition name{topic.id, partition_id{static_cast<std::int32_t>(i)}};
    auto ending = directories_.forget(name, leaves->gone);
    if (auto child = children_.extract(name)) {
      ++local;
      supervisor_.remove(child_ids_.extract(name).mapped());
      ending = child.mapped() ? child.mapped()->id() : 0;
    }
    if (ending != 0) {
      leaving_[ending] = leaves;
      ++leaves->running;
    }
  }
  next_.erase_routes(topic.id);
  if (local > 0)
    spdlog::info("partition_manager: topic {} was deleted; removing its {} local partition(s)", topic.name, local);
  if (leaves->running == 0)
    directories_.remove(std::move(leaves->gone));
}

// The topic was deleted, and the node stopped before the files were. Or these metadata are an older copy.
void partition_manager_state::remove_leftovers() {
  auto names = directories_.leftovers();
  if (names.empty())
    return;
  replica_directories::removals gone;
  std::map<topic_id, std::size_t> counts;
  for (const auto& name : names) {
    directories_.forget_leftover(name, gone);
    ++counts[name.topic];
  }
  for (const auto& [topic, count] : counts)
    spdlog::info("partition_manager: removing {} local partition(s) of the deleted topic with the id {}", count,
                 topic.to_string());
  directories_.remove(std::move(gone));
}

void partition_manager_state::publish() {
  view_ = std::make_shared<broker_view>(next_);
  if (routes_)
    routes_->set(view_);
  for (auto& subscriber : subscribers_)
    self_->send(subscriber, view_update{view_});
}

void partition_manager_state::subscribe(const view_subscription& subscription) {
  if (subscription.topics.names && std::ranges::count(subscribers_, subscription.subscriber) > 0)
    return; // its views cover all topics
  self_->monitor(subscription.subscriber);
  subscribers_.push_back(subscription.subscriber);
  self_->send(subscription.subscriber, view_update{view_});
}

void partition_manager_state::stop(const caf::error& reason) {
  settings_.environment.events->flush();
  self_->quit(reason);
}

/// Another broker's counts too, because a follower deletes what its leader deletes.
bool partition_manager_state::any_disk_is_full() const {
  auto is_full = settings_.health->sickness().cause == metadata::sickness_cause::full_disk;
  next_.image->for_each_broker([&](const metadata::broker& b) {
    is_full |= (b.full || b.directory_sickness.cause == metadata::sickness_cause::full_disk) && !b.fenced;
  });
  return is_full;
}

void partition_manager_state::tick() {
  settings_.environment.events->flush();
  tick_features();
  auto now = settings_.environment.clock->monotonic_ns();
  auto expire = (now - last_expiry_ns_) / ns_per_ms >= settings_.retention_check_interval_ms || any_disk_is_full();
  if (expire)
    last_expiry_ns_ = now;
  for (auto& [name, child] : children_)
    if (child)
      self_->send(child, housekeep{expire});
  auto left_ms = settings_.retention_check_interval_ms - (now - last_expiry_ns_) / ns_per_ms;
  self_->delayed_send(self_, tick_delay(left_ms), housekeeping_tick{});
}

/// The log cleaner has a thread of its own, which a node without compacted topics does not need.
void partition_manager_state::pass_on(compaction_wanted& order) {
  if (!cleaner_)
    cleaner_ = supervisor_.adopt(supervision::tree::log_cleaner, settings_.make_cleaner(self_->address()),
                                 {.on_failure = [this](const std::string& why) { on_cleaner_failure(why); }});
  directories_.address(order);
  self_->send(cleaner_, std::move(order));
}

// Another one starts when a partition asks for it; what was ordered of this one is lost.
void partition_manager_state::on_cleaner_failure(const std::string& why) {
  cleaner_ = nullptr;
  for (auto& [name, child] : children_)
    if (child)
      self_->send(child, segment_compacted{0, fail(errc::shutting_down, why)});
}

void partition_manager_state::on_down(const caf::down_msg& down) {
  if (supervisor_.on_down(down))
    return;
  if (std::erase_if(subscribers_, [&](auto& one) { return one.address() == down.source; }) > 0)
    return;
  if (auto leaving = leaving_.find(down.source.id()); leaving != leaving_.end()) {
    auto leaves = std::move(leaving->second);
    leaving_.erase(leaving);
    if (--leaves->running == 0)
      directories_.remove(std::move(leaves->gone));
  } else {
    directories_.on_down(down);
  }
}

void partition_manager_state::restart(partition_recalled& message) {
  auto child = children_.find(message.partition);
  auto* topic = next_.image->find_topic(message.partition.topic);
  auto is_moving = directories_.awaits_recall(message.partition);
  auto is_restarting = child != children_.end() && !child->second;
  if (!topic || !(is_moving || is_restarting))
    return; // deleted or offline meanwhile
  if (!message.state) {
    spdlog::critical("partition_manager: partition {}-{} cannot be recovered: {}", topic->name,
                     message.partition.partition.value(), message.state.error().message());
    stop(caf::exit_reason::unhandled_exception);
    return;
  }
  auto& state = *topic->find_partition(message.partition.partition);
  // Followers may have what is lost here, in this same leader epoch: only another one tells both apart.
  if (message.lost_some && state.leader == settings_.environment.self && state.replicas.size() > 1) {
    spdlog::critical(
        "partition_manager: partition {}-{} cannot remain leader: the full journal lost records that other "
        "replicas may have",
        topic->name, message.partition.partition.value());
    stop(caf::exit_reason::unhandled_exception);
    return;
  }
  if (is_moving)
    return directories_.on_recalled(message.partition, std::move(*message.state));
  (*recovered_)[message.partition] = std::move(*message.state);
  child->second = launch(*topic, message.partition.partition, state);
  route(message.partition, child->second);
  publish();
}

void partition_manager_state::route(const topic_partition& name, const partition_internal& to) {
  auto* state = next_.image->find_partition(name);
  auto leads = state && state->leader == settings_.environment.self;
  auto at = static_cast<std::size_t>(name.partition.value());
  auto changed =
      std::make_shared<std::vector<partition_actor>>(**(leads ? next_.routes : next_.followers).find(name.topic));
  (*changed)[at] = state && holds_replica(*state, settings_.environment.self) ? to : partition_internal{};
  if (leads)
    next_.set_routes(name.topic, std::move(changed));
  else
    next_.set_followers(name.topic, std::move(changed));
}

partition_manager_actor::behavior_type
partition_manager(partition_manager_actor::stateful_pointer<partition_manager_state> self,
                  partition_manager_settings settings, std::shared_ptr<recovered_partitions> recovered) {
  auto* state = &self->state;
  state->start(std::move(settings), std::move(recovered));
  self->set_down_handler([state](caf::down_msg& down) { state->on_down(down); });
  self->set_exit_handler([state](caf::exit_msg& message) { state->stop(message.reason); });
  return {
      [state](const metadata_update& m) { state->update(m); },
      [state](const view_subscription& m) { state->subscribe(m); },
      [state](housekeeping_tick) { state->tick(); },
      [state](partition_recalled& m) { state->restart(m); },
      [state](const peer_received& m) { state->on_peer(m); },
      [state](const peer_status& m) { state->on_peer_status(m); },
      [state](const isr_proposed& m) { state->on_proposal(m); },
      [state](proposals_due) { state->ask_controller(); },
      [state](const controller_reply& m) { state->on_answer(m); },
      [state](compaction_wanted& m) { state->pass_on(m); },
      [state](directories_changed) { state->on_directories_changed(); },
  };
}

} // namespace troupe
