#include "actors/coordinator/coordinator_host.hpp"

#include "actors/coordinator/group_listing.hpp"
#include "actors/supervision/tree.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/metadata/topic_name.hpp"

#include <algorithm>

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

const std::string topic_name{metadata::offsets_topic_name};

} // namespace

void coordinator_host_state::start(coordinator_host_settings settings) {
  settings_ = std::move(settings);
  supervisor_.log_to(settings_.supervision);
  self_->send(settings_.cache, metadata_subscription{self_});
  self_->send(settings_.partitions, view_subscription{self_});
}

const metadata::topic* coordinator_host_state::topic() const { return view_->image->find_topic(topic_name); }

// --- which coordinators there are ---

void coordinator_host_state::on(const view_update& update) {
  view_ = update.view;
  auto* all = topic();
  auto count = all ? static_cast<std::int32_t>(all->partitions.size()) : 0;
  for (std::int32_t i = 0; i < count; ++i) {
    auto* here = view_->find(all->id, i);
    auto known = shards_.find(i);
    if (!here) {
      if (known != shards_.end()) {
        supervisor_.remove(known->second.id);
        shards_.erase(known);
      }
      continue;
    }
    leadership now{(*here)->id(), all->partitions[static_cast<std::size_t>(i)].leader_epoch};
    auto& mine = known != shards_.end() ? known->second : shards_[i];
    if (mine.of == now)
      continue;
    supervisor_.remove(mine.id);
    mine.of = now;
    mine.id = supervise(i);
  }
  for (auto gone = shards_.lower_bound(count); gone != shards_.end(); gone = shards_.erase(gone))
    supervisor_.remove(gone->second.id);
}

supervision::child_id coordinator_host_state::supervise(std::int32_t partition) {
  supervision::child_options options{std::to_string(partition)};
  options.start = [this, partition] { return launch(partition, shards_.at(partition)); };
  options.on_failure = [this, partition](const std::string&) { shards_.at(partition).actor = nullptr; };
  options.stop = [](const caf::actor& child) { caf::anon_send(child, shard_lost{}); };
  return supervisor_.add(supervision::tree::group_coordinator, std::move(options));
}

caf::actor coordinator_host_state::launch(std::int32_t partition, shard& into) {
  auto* all = topic();
  group_coordinator_settings settings;
  settings.host = self_->address();
  settings.partition = partition;
  settings.log = *view_->find(all->id, partition);
  settings.epoch = into.of.epoch;
  settings.image = newest_ && newest_->version() > view_->image->version() ? newest_ : view_->image;
  settings.groups = settings_.groups;
  settings.seed = random_source{settings_.seed++}.next();
  settings.clock = settings_.clock;
  settings.lease = settings_.lease;
  settings.metrics = settings_.metrics;
  into.actor = self_->spawn(group_coordinator, std::move(settings));
  return supervision::untyped(into.actor);
}

/// Topics come and go, and with them what was committed.
void coordinator_host_state::on(const metadata_update& update) {
  newest_ = update.image;
  auto& delta = *update.delta;
  if (!delta.everything && delta.removed_topics.empty() && delta.topics.empty())
    return;
  for (auto& [partition, which] : shards_)
    if (which.actor)
      self_->send(which.actor, update);
}

// --- requests ---

void coordinator_host_state::ask(group_request& request) {
  if (std::holds_alternative<coordinator::find_coordinator>(request.what)) {
    find(request);
    return;
  }
  if (std::holds_alternative<coordinator::list_groups>(request.what)) {
    list(request);
    return;
  }
  auto* all = topic();
  auto known = shards_.end();
  if (all)
    known = shards_.find(coordinator::partition_of(request.group, static_cast<std::int32_t>(all->partitions.size())));
  if (known == shards_.end())
    self_->send(request.reply_to, group_reply{request.tag, errc::not_coordinator, {}});
  else if (!known->second.actor)
    self_->send(request.reply_to, group_reply{request.tag, errc::coordinator_loading, {}});
  else
    self_->send(known->second.actor, std::move(request));
}

void coordinator_host_state::find(const group_request& request) {
  auto* all = topic();
  coordinator::find_coordinator_reply found;
  if (all) {
    auto partition = coordinator::partition_of(request.group, static_cast<std::int32_t>(all->partitions.size()));
    found.node = all->partitions[static_cast<std::size_t>(partition)].leader;
  } else {
    create_topic();
  }
  auto code = found.node == metadata::no_leader ? errc::coordinator_not_available : errc::none;
  self_->send(request.reply_to, group_reply{request.tag, code, found});
}

void coordinator_host_state::list(const group_request& request) {
  std::vector<group_coordinator_actor> asked;
  auto is_complete = true;
  for (auto& [partition, which] : shards_) {
    is_complete = is_complete && which.actor;
    if (which.actor)
      asked.push_back(which.actor);
  }
  self_->spawn(group_listing, request.tag, request.reply_to, std::move(asked), is_complete);
}

// --- the topic ---

void coordinator_host_state::create_topic() {
  auto brokers = static_cast<std::int32_t>(view_->image->broker_count());
  if (settings_.requires_all_replicas && brokers < settings_.topic_replicas) {
    if (std::exchange(warned_at_brokers_, brokers) != brokers)
      spdlog::warn(
          "coordinator_host: consumer groups are unavailable: offsets_topic_replication_factor is {}, but only "
          "{} broker(s) are registered; start more brokers or lower the option",
          settings_.topic_replicas, brokers);
    return;
  }
  if (std::exchange(is_creating_, true))
    return;
  metadata::new_topic wanted;
  wanted.name = topic_name;
  wanted.partitions = settings_.topic_partitions;
  wanted.replication_factor = static_cast<std::int16_t>(std::min(settings_.topic_replicas, std::max(brokers, 1)));
  // A batch may hold all that a group commits at once.
  wanted.configs = {{"cleanup.policy", "compact"},
                    {"segment.bytes", "104857600"},
                    {"compression.type", "producer"},
                    {"max.message.bytes", std::to_string(limits::batch_max_bytes)}};
  spdlog::info("coordinator_host: creating {} with {} partitions and {} replicas", topic_name, wanted.partitions,
               wanted.replication_factor);
  self_->send(settings_.controller, controller_request{{}, metadata::create_topics{{std::move(wanted)}, false}, self_});
}

void coordinator_host_state::on(const controller_reply& reply) {
  is_creating_ = false; // the next client that asks has it tried again, if need be
  auto* made = std::get_if<metadata::create_topics_reply>(&reply.what);
  auto why = reply.code != errc::none ? error{reply.code, {}} : made ? made->topics.at(0).what : error{};
  if (why.code != errc::none && why.code != errc::topic_already_exists)
    spdlog::warn("coordinator_host: cannot create {}: {}", topic_name, why.message());
}

coordinator_host_actor::behavior_type
coordinator_host(coordinator_host_actor::stateful_pointer<coordinator_host_state> self,
                 coordinator_host_settings settings) {
  auto* state = &self->state;
  self->set_down_handler([state](const caf::down_msg& down) { state->on_down(down); });
  self->set_exit_handler([state](const caf::exit_msg& message) { state->stop(message.reason); });
  state->start(std::move(settings));
  return {
      [state](group_request& m) { state->ask(m); },
      [state](const view_update& m) { state->on(m); },
      [state](const metadata_update& m) { state->on(m); },
      [state](const controller_reply& m) { state->on(m); },
  };
}

} // namespace troupe
