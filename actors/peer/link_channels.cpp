#include "actors/peer/link_channels.hpp"

#include "actors/supervision/tree.hpp"
#include "runtime/replication/replica_messages.hpp"

namespace troupe::peer {

// A broker leads every nth partition of a topic, so a remainder could put them all on one connection. Multiples of the
// golden ratio spread any such series evenly.
std::size_t channel_of(const peer_send& message, std::size_t channels) {
  constexpr std::uint32_t golden_ratio = 0x9e3779b9;
  if (message.service != peer_service::replication)
    return 0;
  auto name = replication::partition_of_head(message.head.view());
  const std::uint32_t place =
      (name.topic.bytes.back() + static_cast<std::uint32_t>(name.partition.value())) * golden_ratio;
  return (std::uint64_t{place} * (channels + 1)) >> 32;
}

link_channels::link_channels(caf::scheduled_actor* link, node_id peer,
                             std::shared_ptr<const link_environment> environment, channel_routes& routes)
    : link_(link), peer_(peer), environment_(std::move(environment)), routes_(routes),
      supervisor_(link, peer_link_state::name) {
  supervisor_.log_to(environment_->supervision);
}

std::uint8_t link_channels::begin(const door_event& connection) {
  const auto& who = connection.who;
  if (std::exchange(incarnation_, who.incarnation) != who.incarnation)
    failed_sessions_ = 0;
  dialed_ = connection.what == door_event::kind::ready ? std::optional{connection.dialed} : std::nullopt;
  hub_ = std::make_shared<channel_hub>();
  hub_->link = link_->address();
  hub_->session = who.session;
  return static_cast<std::uint8_t>(has_given_up() ? 0 : environment_->connections - 1);
}

void link_channels::open(std::size_t count, const peer_client& subscriber) {
  hub_->subscriber = subscriber;
  auto actors = std::make_shared<std::vector<peer_link_actor>>();
  while (actors->size() < count) {
    const auto& actor = actors->emplace_back(spawn_peer_link(link_, peer_, environment_, {}, hub_));
    supervision::child_options options{std::to_string(peer_.value()) + '.' + std::to_string(actors->size())};
    options.on_failure = [this](const std::string& why) { report("a channel has failed: " + why); };
    supervisor_.add(supervision::tree::peer_channel, std::move(options), supervision::untyped(actor));
    channels_.push_back({actor});
  }
  routes_.set(std::move(actors));
}

void link_channels::connect() {
  for (auto& [number, connection] : std::exchange(early_, {}))
    attach(std::move(connection));
  auto& entrance = *environment_->entrance;
  for (std::size_t i = 0; dialed_ && i < channels_.size(); ++i) {
    channels_[i].dialing = entrance.next_attempt();
    entrance.dial_channel(channels_[i].dialing, peer_, *dialed_, hub_->session, static_cast<std::uint8_t>(i + 1));
  }
}

void link_channels::close() {
  if (!hub_)
    return;
  subscribe({}).unlock();
  routes_.set(nullptr);
  failed_sessions_ = connected_ == channels_.size() ? 0 : failed_sessions_ + 1;
  for (const auto& one : std::exchange(channels_, {}))
    environment_->entrance->drop(one.dialing);
  supervisor_.abandon();
  early_.clear();
  connected_ = undrained_ = 0;
  hub_ = nullptr;
}

std::unique_lock<std::shared_mutex> link_channels::subscribe(const peer_client& subscriber) {
  if (!hub_)
    return {};
  std::unique_lock lock{hub_->delivery};
  hub_->subscriber = subscriber;
  return lock;
}

bool link_channels::on_door(door_event& event) {
  using enum door_event::kind;
  if (event.who.channel == 0 && std::ranges::count(channels_, event.attempt, &channel::dialing) == 0)
    return false;
  auto& entrance = *environment_->entrance;
  if (event.what == failed)
    report("a further connection has failed: " + event.why);
  else if (!hub_ || event.who.session != hub_->session || event.who.incarnation != incarnation_)
    entrance.drop(event.attempt);
  else if (event.what == greeted)
    entrance.answer(event.attempt, verdict_code::welcome, {});
  else if (event.what == welcomed)
    entrance.commit(event.attempt);
  else
    attach(std::move(event));
  return true;
}

void link_channels::attach(door_event connection) {
  auto number = connection.who.channel;
  if (number > channels_.size()) {
    early_.insert_or_assign(number, std::move(connection));
  } else {
    ++connected_;
    caf::anon_send(channels_[number - 1].actor, std::move(connection));
  }
}

void link_channels::drain() {
  undrained_ = channels_.size();
  for (const auto& one : channels_)
    caf::anon_send(one.actor, link_stop{});
}

void link_channels::report(const std::string& why) {
  caf::anon_send(caf::actor_cast<peer_link_actor>(link_), channel_ended{hub_->session, why});
}

} // namespace troupe::peer
