#include "tests/simulation/links/link_faults.hpp"

#include "actors/remote/native_link.hpp"
#include "runtime/metadata/link_queries.hpp"

#include <deque>

namespace troupe::simulation::cluster {

namespace {

constexpr std::int64_t us_per_ms = 1'000;

/// One connection between the clusters. It passes frames on in order, each after a delay.
class cable_state {
public:
  static inline const char* name = "cable";

  explicit cable_state(caf::event_based_actor* self) : self_(self) {}
  ~cable_state() {
    self_->demonitor(link_.address());
    self_->demonitor(session_.address());
  }

  caf::behavior start(link_faults& network, const member* broker) {
    network_ = &network;
    broker_ = broker;
    self_->set_down_handler([this](caf::down_msg& down) {
      if (down.source == link_.address())
        self_->quit();
      else
        carry(link_, stream_frame::closing("connection reset"));
    });
    return {
        [this](const open_stream& m) { open(m); },
        [this](stream_frame& m) { on_frame(std::move(m)); },
        [this](caf::tick_atom) {
          self_->send(in_flight_.front().first, std::move(in_flight_.front().second));
          in_flight_.pop_front();
        },
    };
  }

private:
  void open(const open_stream& request) {
    link_ = request.client;
    self_->monitor(link_);
    if (auto listener = broker_->native_listener())
      self_->send(listener, open_stream{broker_->id(), request.principal, self_});
    else
      carry(link_, stream_frame::closing("connection refused"));
  }

  void on_frame(stream_frame frame) {
    auto sender = caf::actor_cast<caf::actor>(self_->current_sender());
    if (frame.what == stream_frame::kind::opened) {
      session_ = sender;
      self_->monitor(session_);
    }
    carry(sender == link_ ? session_ : link_, std::move(frame));
  }

  void carry(const caf::actor& to, stream_frame frame) {
    in_flight_.emplace_back(to, std::move(frame));
    last_arrival_us_ = std::max(last_arrival_us_, network_->arrival_us(broker_->id()));
    auto delay = std::chrono::microseconds{last_arrival_us_} - self_->clock().now().time_since_epoch();
    self_->delayed_send(self_, std::max<decltype(delay)>(delay, {}), caf::tick_atom::value);
  }

  caf::event_based_actor* self_;
  link_faults* network_ = nullptr;
  const member* broker_ = nullptr;
  caf::actor link_;
  caf::actor session_;
  std::deque<std::pair<caf::actor, stream_frame>> in_flight_;
  std::int64_t last_arrival_us_ = 0;
};

} // namespace

const member& link_faults::broker_at(std::uint16_t port) const {
  const member* found = nullptr;
  for (const auto* one : stage_.sites())
    for (const auto& node : one->nodes)
      if (!one->drawn.is_clone && node->is_broker() && node->options().listeners.front().port == port)
        found = node.get();
  CHECK(found != nullptr, "a link connects only to its source");
  return *found;
}

link_faults::link_faults(const link_plan& drawn, stage& on) : plan_(drawn), stage_(on), random_(on.random.next()) {
  on.open_link_source = [this](caf::actor_system& system, remote::link_settings settings) {
    auto cable = system.spawn([this, to = &broker_at(settings.server.port)](caf::stateful_actor<cable_state>* self) {
      return self->state.start(*this, to);
    });
    connections_.push_back(cable.address());
    return remote::native_links(cable, {})(system, std::move(settings));
  };
}

std::int64_t link_faults::arrival_us(node_id broker) {
  auto leaves_us = std::max(stage_.clock.monotonic_ns() / 1'000, silent_until_ms_[broker] * us_per_ms);
  return leaves_us + 50 + static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>(plan_.delay_max_us)));
}

void link_faults::set_active(bool is_active) {
  is_active_ = is_active;
  doomed_.clear();
  silent_until_ms_.clear();
}

void link_faults::after_turn() {
  if (is_active_ && stage_.clock.ms() >= strike_at_ms_)
    strike();
  if (!doomed_.empty())
    kill_doomed_actor();
  if (promoting_)
    crash_if_due();
}

void link_faults::strike() {
  strike_at_ms_ = stage_.clock.ms() + static_cast<std::int64_t>(random_.below(4'000));
  auto choice = random_.below(6);
  if (choice < 3 && plan_.kills_actors) {
    doomed_ = std::array{"link_fetcher", "link_coordinator", "link_manager"}.at(choice);
  } else if (choice == 3 && plan_.breaks_connections) {
    stage_.report.note("connections between the clusters are reset");
    std::erase_if(connections_, [this](const caf::actor_addr& cable) {
      auto running = caf::actor_cast<caf::actor>(cable);
      if (running && random_.one_in(2))
        caf::anon_send_exit(running, caf::exit_reason::remote_link_unreachable);
      return !running;
    });
  } else if (choice == 4 && plan_.breaks_connections) {
    auto until_ms = stage_.clock.ms() + static_cast<std::int64_t>(random_.below(random_.one_in(3) ? 12'000 : 2'000));
    auto hits_all = random_.one_in(3);
    for (const auto* one : stage_.sites())
      for (const auto& node : one->nodes)
        if (hits_all || random_.one_in(3)) {
          silent_until_ms_[node->id()] = until_ms;
          stage_.report.note("node " + std::to_string(node->id().value()) + " is silent for the other cluster");
        }
  }
}

void link_faults::kill_doomed_actor() {
  for (auto* job : stage_.jobs.scheduler().jobs)
    if (auto* actor = dynamic_cast<caf::scheduled_actor*>(job); actor && doomed_ == actor->name()) {
      stage_.report.note("a " + std::exchange(doomed_, {}) + " dies");
      return caf::anon_send_exit(caf::actor_cast<caf::actor>(actor), caf::exit_reason::kill);
    }
}

void link_faults::arm(link_checker& link, const promotion_crash& crash) {
  promoting_ = &link;
  crash_ = crash;
}

/// A promotion without open transactions appends no aborts; the next step then stands in.
std::optional<place> link_faults::partition_at_step() const {
  auto& mirror = promoting_->mirror;
  const auto& drawn = promoting_->source.drawn;
  const auto& topic = *mirror.image().find_topic(
      drawn.topic_of(drawn.has(feature::transactions) ? workload::transactions : workload::link).name);
  if (topic.is_mirror() && !topic.mirror->is_closing())
    return std::nullopt;
  std::optional<place> found;
  auto closed = std::ranges::all_of(topic.partitions, [](const auto& one) { return one.mirror->is_closed; });
  for (place where{topic.name, 0}; const auto& one : topic.partitions) {
    auto step = one.mirror->promoted_at == no_offset ? promotion_step::closing : promotion_step::offset_stored;
    if (step == promotion_step::offset_stored && one.leader != metadata::no_leader)
      mirror.disks.for_each(one.leader, where, one.mirror->promoted_at.value(), [&step](const synced_batch&) {
        step = promotion_step::aborts_appended;
        return false;
      });
    if (closed)
      step = topic.is_mirror() ? promotion_step::closed : promotion_step::promoted;
    if (step >= crash_.step && one.leader != metadata::no_leader)
      found = where;
    ++where.partition;
  }
  return found;
}

void link_faults::crash_if_due() {
  auto where = partition_at_step();
  if (!where)
    return;
  auto& mirror = promoting_->mirror;
  const std::array victims{find_place(mirror, *where)->leader,
                           metadata::coordinator_of_link(*mirror.faults.newest(), promoting_->name),
                           mirror.controller.leader};
  auto node = place_of_node(mirror, victims.at(static_cast<std::size_t>(crash_.victim)));
  if (node < 0)
    return;
  promoting_ = nullptr;
  stage_.report.note("promotion of " + where->to_string() + ": " + crash_.to_string());
  mirror.faults.crash(node, random_.one_in(2), 4'000);
}

} // namespace troupe::simulation::cluster
