#include "actors/controller/quorum_metrics.hpp"

#include "actors/controller/raft_messages.hpp"

namespace troupe {

void quorum_metrics::update(const raft::raft_core& core) {
  auto now = core.current();
  std::lock_guard lock{mutex_};
  term_ = now.term;
  if (now.leader != raft::no_node && std::exchange(led_term_, term_) != term_)
    ++elections_;
  is_leader_ = core.is_leader();
  voters_ = core.members().voters.size();
  committed_ = core.commit_index();
  last_ = core.last_index();
  others_ = core.others();
}

void quorum_metrics::collect(metrics::sink& to) const {
  std::lock_guard lock{mutex_};
  to.gauge("troupe_quorum_is_leader", "Whether this node is the active controller.", is_leader_ ? 1 : 0);
  to.gauge("troupe_quorum_term", "The current Raft term.", static_cast<double>(term_.value()));
  to.counter("troupe_quorum_elections_total", "Terms in which this node has seen a leader.",
             static_cast<double>(elections_));
  to.gauge("troupe_quorum_voters", "Voters of the metadata quorum.", static_cast<double>(voters_));
  to.gauge("troupe_quorum_commit_index", "The last metadata entry known to be committed.",
           static_cast<double>(committed_.value()));
  auto by_member = [&](std::string_view name, std::string_view help, auto value) {
    if (!others_.empty() && to.family(name, metrics::family_kind::gauge, help))
      for (const auto& one : others_)
        to.sample({{"member", std::to_string(one.node.value())}, {"role", one.votes ? "voter" : "observer"}},
                  value(one));
  };
  by_member(
      "troupe_quorum_member_lag", "On the leader: metadata entries that another node lacks.",
      [this](const auto& one) { return static_cast<double>(last_.value() - std::min(one.match, last_).value()); });
  by_member("troupe_quorum_member_silence_seconds", "On the leader: time since another node's last message.",
            [](const auto& one) { return static_cast<double>(one.silent_ticks) * raft_tick_ms / 1000; });
}

} // namespace troupe
