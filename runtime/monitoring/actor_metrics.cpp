#include "runtime/monitoring/actor_metrics.hpp"

#include "runtime/metadata/actor_definition.hpp"

#include <utility>

namespace troupe::monitoring {

void actor_metrics::define(const metadata::actor_table& actors) {
  std::lock_guard lock{mutex_};
  auto known = actors_.begin(); // both are sorted by name
  for (const auto& [name, configs] : actors) {
    while (known != actors_.end() && known->first < name)
      known = actors_.erase(known);
    known = actors_.try_emplace(known, name);
    const auto paused = configs.find(metadata::actor_paused_key);
    known->second.paused = paused != configs.end() && paused->second != "false";
    ++known;
  }
  actors_.erase(known, actors_.end());
}

void actor_metrics::update(const std::vector<worker::instance_status>& instances) {
  std::lock_guard lock{mutex_};
  for (auto& [name, sum] : actors_) {
    sum.store_bytes = sum.timers = sum.state_lost = sum.open_calls = sum.failing_calls = sum.waiting = 0;
    sum.stalled = sum.waiting_keys = 0;
    sum.states = {{worker::instance_state::running, 0}};
    sum.gauges.clear();
  }
  auto previous = std::exchange(counted_, {});
  for (const auto& now : instances) {
    auto known = actors_.find(now.actor);
    if (known == actors_.end())
      continue;
    auto& before = previous[{now.actor, now.instance}];
    if (now.handled < before.handled || now.restarts < before.restarts || now.dead_letters < before.dead_letters
        || now.input_gaps < before.input_gaps || now.late_records < before.late_records
        || now.dropped_late_records < before.dropped_late_records || now.expired_calls < before.expired_calls)
      before = {}; // it was placed here again
    auto& sum = known->second;
    sum.handled += now.handled - before.handled;
    sum.restarts += now.restarts - before.restarts;
    sum.dead_letters += now.dead_letters - before.dead_letters;
    sum.input_gaps += now.input_gaps - before.input_gaps;
    sum.late_records += now.late_records - before.late_records;
    // The status also has those that were dropped before the instance came to this node.
    sum.dropped_late_records +=
        std::min(now.dropped_late_records - before.dropped_late_records, now.late_records - before.late_records);
    sum.expired_calls += now.expired_calls - before.expired_calls;
    sum.stalled += now.stalled_input ? 1 : 0;
    sum.waiting_keys += now.waiting_keys;
    sum.timers += now.timers;
    sum.open_calls += now.open_calls;
    sum.failing_calls += now.call_error.empty() ? 0 : 1;
    sum.store_bytes += now.store_bytes;
    sum.state_lost += now.is_state_lost;
    sum.waiting += now.needs_operator;
    ++sum.states[now.state];
    for (const auto& [name, value] : now.gauges)
      sum.gauges[name] += value;
    counted_[{now.actor, now.instance}] = now;
  }
}

void actor_metrics::update_standbys(const std::vector<worker::instance_status>& standbys) {
  std::lock_guard lock{mutex_};
  for (auto& [name, sum] : actors_)
    sum.warm_standbys = 0;
  for (const auto& one : standbys)
    if (auto known = actors_.find(one.actor); known != actors_.end())
      known->second.warm_standbys += one.state == worker::instance_state::running;
}

void actor_metrics::collect(metrics::sink& to) const {
  using kind = metrics::family_kind;
  std::lock_guard lock{mutex_};
  if (actors_.empty())
    return;
  auto by_actor = [&](std::string_view family, kind type, std::string_view help, std::uint64_t totals::*value) {
    if (to.family(family, type, help))
      for (const auto& [actor, sum] : actors_)
        to.sample({{"actor", actor}}, static_cast<double>(sum.*value));
  };
  by_actor("troupe_placed_actor_paused", kind::gauge, "Whether the actor is paused.", &totals::paused);
  by_actor("troupe_placed_actor_handled_total", kind::counter, "Messages handled on this node.", &totals::handled);
  by_actor("troupe_placed_actor_restarts_total", kind::counter, "Restarts on this node.", &totals::restarts);
  by_actor("troupe_placed_actor_dead_letters_total", kind::counter, "Messages sent to the dead letter topic.",
           &totals::dead_letters);
  by_actor("troupe_placed_actor_store_bytes", kind::gauge, "Size of the stores on this node.", &totals::store_bytes);
  by_actor("troupe_placed_actor_warm_standbys", kind::gauge, "Standbys on this node that have caught up.",
           &totals::warm_standbys);
  by_actor("troupe_placed_actor_timers", kind::gauge, "Stored timers and open windows on this node.", &totals::timers);
  by_actor("troupe_placed_actor_open_calls", kind::gauge, "Durable calls on this node that have not ended.",
           &totals::open_calls);
  by_actor("troupe_placed_actor_calls_failing", kind::gauge,
           "Instances on this node that have an open call with an error.", &totals::failing_calls);
  by_actor("troupe_placed_actor_late_records_total", kind::counter,
           "Records that came after one of their windows had closed.", &totals::late_records);
  by_actor("troupe_placed_actor_late_records_dropped_total", kind::counter, "Late records that were sent to no topic.",
           &totals::dropped_late_records);
  by_actor("troupe_placed_actor_calls_expired_total", kind::counter, "Durable calls that have reached their deadline.",
           &totals::expired_calls);
  by_actor("troupe_placed_actor_stalled", kind::gauge,
           "Instances on this node that have lag and have made no progress for a minute.", &totals::stalled);
  by_actor("troupe_placed_actor_waiting_keys", kind::gauge,
           "Keys on this node whose timer, window or result waits for a retry.", &totals::waiting_keys);
  by_actor("troupe_placed_actor_input_gaps_total", kind::counter, "Times that input was deleted before it was read.",
           &totals::input_gaps);
  by_actor("troupe_placed_actor_state_lost", kind::gauge, "Instances on this node whose state is lost.",
           &totals::state_lost);
  by_actor("troupe_placed_actor_waiting", kind::gauge,
           "Instances on this node that wait for a topic, a node or an operator.", &totals::waiting);
  if (to.family("troupe_placed_actor_instances", kind::gauge, "Instances on this node, by state."))
    for (const auto& [actor, sum] : actors_)
      for (auto [state, count] : sum.states)
        to.sample({{"actor", actor}, {"state", worker::name(state)}}, static_cast<double>(count));
  if (to.family("troupe_placed_actor_gauge", kind::gauge, "What the instances on this node report, summed by name."))
    for (const auto& [actor, sum] : actors_)
      for (const auto& [name, value] : sum.gauges)
        to.sample({{"actor", actor}, {"name", name}}, static_cast<double>(value));
}

} // namespace troupe::monitoring
