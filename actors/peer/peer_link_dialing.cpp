// Resolves a peer's addresses, tries each in turn, and backs off between rounds.
#include "actors/peer/peer_link.hpp"
#include "runtime/base/backoff.hpp"
#include "runtime/net/name_cache.hpp"

#include <spdlog/spdlog.h>

namespace troupe::peer {

void peer_link_state::begin_round() {
  target_ = 0;
  all_refused_ = true;
}

void peer_link_state::dial_later() {
  begin_round();
  auto& timeouts = environment_->timeouts;
  retry_ms_ = next_backoff(retry_ms_, timeouts.retry_first_ms, timeouts.retry_last_ms);
  auto jitter_ms = static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>(retry_ms_ / 2 + 1)));
  self_->delayed_send(self_, std::chrono::milliseconds{retry_ms_ + jitter_ms}, link_retry{++retry_});
}

void peer_link_state::on_retry(link_retry message) {
  if (message.number == retry_)
    dial();
}

void peer_link_state::dial() {
  if (stopping_ || targets_.empty() || connection_ || dialing_ != 0 || welcoming_ != 0)
    return;
  auto& target = targets_[target_];
  auto written = resolve(target.host, target.port, false);
  if (written) {
    dial_to(std::move(written));
    return;
  }
  auto answer = [link = caf::actor_cast<peer_link_actor>(self_), host = target.host, port = target.port,
                 number = ++retry_] {
    caf::anon_send(link, link_resolved{number, net::name_cache::of_process().look_up({host, port})});
  };
  self_->system().spawn<caf::detached + caf::hidden>(
      [answer = std::move(answer)](caf::event_based_actor*) { answer(); });
}

void peer_link_state::on_resolved(link_resolved& message) {
  if (message.number == retry_ && !targets_.empty() && !connection_ && dialing_ == 0 && welcoming_ == 0)
    dial_to(std::move(message.addresses));
}

void peer_link_state::dial_to(result<std::vector<socket_address>> addresses) {
  if (environment_->loopback_only)
    addresses = only_loopback(std::move(addresses), targets_[target_].host);
  if (!addresses) {
    if (retry_ms_ == 0)
      spdlog::warn("peer_gate: no connection with node {}: {}; retrying", peer_.value(), addresses.error().detail);
    dial_failed(false, addresses.error().message());
    return;
  }
  dialing_ = environment_->entrance->next_attempt();
  environment_->entrance->dial(dialing_, peer_, std::move(*addresses), random_.next());
}

/// The process is dead if nobody listens at any of its addresses.
void peer_link_state::dial_failed(bool refused, const std::string& why) {
  all_refused_ = all_refused_ && refused;
  if (++target_ < targets_.size()) {
    dial();
    return;
  }
  if (!connection_)
    announce(false, all_refused_, why);
  dial_later();
}

void peer_link_state::drop_attempts() {
  if (dialing_ != 0)
    environment_->entrance->drop(std::exchange(dialing_, 0));
  if (welcoming_ != 0)
    environment_->entrance->drop(std::exchange(welcoming_, 0));
}

} // namespace troupe::peer
