#include "actors/coordinator/shard_host.hpp"

#include "runtime/base/limits.hpp"
#include "runtime/base/random.hpp"
#include "runtime/metadata/partition_queries.hpp"

#include <algorithm>

#include <spdlog/spdlog.h>

namespace troupe {

shard_host::~shard_host() {
  if (settings_.directory)
    settings_.directory->edit([](auto& entries) { entries = {}; });
}

void shard_host::start(shard_host_settings settings) {
  settings_ = std::move(settings);
  supervisor_.log_to(settings_.supervision);
  self_->set_down_handler([this](const caf::down_msg& down) { supervisor_.on_down(down); });
  self_->set_exit_handler([this](const caf::exit_msg& message) { self_->quit(message.reason); });
  caf::anon_send(settings_.cache, metadata_subscription{caf::actor_cast<metadata_subscriber>(self_)});
  caf::anon_send(settings_.partitions, view_subscription{caf::actor_cast<view_subscriber>(self_)});
}

void shard_host::on(const view_update& update) {
  view_ = update.view;
  const auto* topic = view_->image->find_topic(settings_.topic);
  std::map<std::int32_t, shard> led;
  for (std::int32_t i = 0; topic && i < std::ssize(topic->partitions); ++i)
    if (const auto* log = view_->find(topic->id, i))
      led[i] = {*log, topic->partitions[static_cast<std::size_t>(i)].leader_epoch};
  std::erase_if(shards_, [&](const auto& entry) {
    auto now = led.find(entry.first);
    if (now != led.end() && now->second.log == entry.second.log && now->second.epoch == entry.second.epoch)
      return false;
    settings_.directory->edit([&](auto& entries) { entries.shards.erase(entry.first); });
    supervisor_.remove(entry.second.id);
    return true;
  });
  for (const auto& entry : led)
    if (shards_.insert(entry).second)
      supervise(entry.first);
  settings_.directory->edit([&](auto& entries) {
    entries.host = supervision::untyped(self_);
    entries.topic = topic ? view_->image->share_topic(topic->id) : nullptr;
  });
}

void shard_host::supervise(std::int32_t partition) {
  supervision::child_options options{std::to_string(partition)};
  options.start = [this, partition] { return launch(partition); };
  options.on_failure = [this, partition](const std::string&) { publish(partition, {}); };
  options.stop = [](const caf::actor& child) { caf::anon_send(child, shard_lost{}); };
  shards_.at(partition).id = supervisor_.add(*settings_.shard_spec, std::move(options));
}

caf::actor shard_host::launch(std::int32_t partition) {
  const auto& one = shards_.at(partition);
  auto image = newest_ && newest_->version() > view_->image->version() ? newest_ : view_->image;
  publish(partition,
          settings_.spawn_shard(self_->system(),
                                {self_->address(), settings_.topic, partition, one.log, one.epoch, std::move(image),
                                 random_source{settings_.seed++}.next(), settings_.clock, settings_.lease}));
  return one.actor;
}

void shard_host::publish(std::int32_t partition, const started_shard& started) {
  shards_.at(partition).actor = started.actor;
  settings_.directory->edit(
      [&](auto& entries) { entries.shards[partition] = started.requests ? started.requests : started.actor; });
}

void shard_host::on(const metadata_update& update) {
  newest_ = update.image;
  for (const auto& [partition, one] : shards_)
    caf::anon_send(one.actor, update);
}

void shard_host::create_topic() {
  auto brokers = static_cast<std::int32_t>(metadata::undrained_broker_count(*view_->image));
  if (settings_.requires_all_replicas && brokers < settings_.topic_replicas) {
    if (std::exchange(warned_at_brokers_, brokers) != brokers)
      spdlog::warn("{}: {} are unavailable: {} is {}, but only {} broker(s) are registered; start more brokers or "
                   "lower the option",
                   label_, settings_.service, settings_.replicas_option, settings_.topic_replicas, brokers);
    return;
  }
  if (view_->image->find_topic(settings_.topic) || std::exchange(is_creating_, true))
    return;
  metadata::new_topic wanted;
  wanted.name = settings_.topic;
  wanted.partitions = settings_.topic_partitions;
  wanted.replication_factor = static_cast<std::int16_t>(std::min(settings_.topic_replicas, std::max(brokers, 1)));
  auto configs = settings_.topic_configs;
  configs.insert({{"cleanup.policy", "compact"},
                  {"segment.bytes", "104857600"},
                  {"compression.type", "producer"},
                  {"max.message.bytes", std::to_string(limits::batch_max_bytes)}});
  for (const auto& [key, value] : configs)
    wanted.configs.push_back({key, value});
  spdlog::info("{}: creating {} with {} partitions and {} replicas", label_, wanted.name, wanted.partitions,
               wanted.replication_factor);
  caf::anon_send(settings_.controller, controller_request{{},
                                                          metadata::create_topics{{std::move(wanted)}, false},
                                                          caf::actor_cast<controller_client>(self_)});
}

void shard_host::on(const controller_reply& reply) {
  is_creating_ = false; // after a failure, the next client triggers another attempt
  const auto* made = std::get_if<metadata::create_topics_reply>(&reply.what);
  auto why = reply.code != errc::none ? error{reply.code, {}} : made ? made->topics.at(0).what : error{};
  if (why.code != errc::none && why.code != errc::topic_already_exists)
    spdlog::warn("{}: cannot create {}: {}", label_, settings_.topic, why.message());
}

} // namespace troupe
