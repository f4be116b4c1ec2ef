#include "actors/application/actor_wait.hpp"

#include "actors/admin_client/poll_timer.hpp"
#include "runtime/worker/time/actor_graph.hpp"
#include "runtime/worker/time/pending_work.hpp"

#include <troupe/actor_calls.hpp>

namespace troupe::command {

namespace {

constexpr std::int64_t catch_up_poll_ms = 100;
/// Reports lag behind a fix, and a handler may fail only once.
constexpr std::int64_t lasting_blockage_ms = 2'000;
/// Windows are awaited if idleness closes them this soon.
constexpr std::int64_t idle_horizon_ms = 10'000;
/// Actors in a cycle never rest while input keeps coming.
constexpr int cycle_passes_max = 20;

using work_by_instance = std::map<std::string, worker::pending_work>;

/// Only what was pending at `first` counts, so that new input does not prolong the wait.
result<void> check_sources_and_calls(const work_by_instance& first, const work_by_instance& current) {
  for (const auto& [instance, work] : current) {
    if (work.source_ms < first.at(instance).now_ms)
      return fail(errc::busy, "it has not reached the end of its source");
    if (work.call_ms <= first.at(instance).now_ms)
      return fail(errc::busy, "it has open calls");
  }
  return {};
}

result<void> check_due_events(const work_by_instance& first, const work_by_instance& current) {
  auto event_ms = [](const work_by_instance& all, const std::string& instance) {
    auto latest_ms = all.at(instance).event_ms;
    for (const auto& [other, work] : all)
      latest_ms = all.at(instance).shared != 0 ? std::max(latest_ms, work.event_ms) : latest_ms;
    return latest_ms;
  };
  for (const auto& [instance, work] : current)
    if (work.event_due_ms <= std::min(event_ms(first, instance), event_ms(current, instance))
        || work.idle_due_ms <= first.at(instance).now_ms + idle_horizon_ms)
      return fail(errc::busy, "it has windows or event timers that are due");
  return {};
}

class catch_up_wait {
public:
  catch_up_wait(admin_client& admin, const metadata::actor_definition& actor, const poll_timer& timer)
      : admin_(admin), actor_(actor), timer_(timer) {}

  /// Adds the offsets that the actor has passed.
  result<void> run(admin_client::topic_offsets& passed) {
    if (actor_.is_queue())
      return poll([this] {
        return queue_lag(admin_, actor_.name).and_then([](auto lags) {
          return lags[worker::no_instance] > 0 ? fail(errc::busy, "its queue is not empty") : result<void>{};
        });
      });
    auto topics = actor_.inputs;
    topics.push_back(metadata::repartition_topic(actor_.name));
    for (const auto& topic : topics)
      if (auto done = poll([&] { return check_handled(topic, passed[topic]); }); !done)
        return done;
    return poll([this] { return check_pending_work(check_sources_and_calls); }).and_then([this] {
      first_work_.clear(); // results are events too
      return poll([this] { return check_pending_work(check_due_events); });
    });
  }

private:
  result<void> poll(const std::function<result<void>()>& check) {
    for (poll_timer blocked{&admin_, lasting_blockage_ms};;) {
      const auto done = check();
      if (done)
        return {};
      const auto is_denied =
          done.error() == errc::permission_denied || done.error() == errc::topic_authorization_failed;
      const auto cause = is_denied ? done.error().detail : find_blockage();
      if (cause.empty())
        blocked.restart();
      if (blocked.has_expired() || !timer_.pause(catch_up_poll_ms))
        return fail(errc::busy,
                    "actor '" + actor_.name + "' has not caught up: " + (cause.empty() ? done.error().detail : cause));
    }
  }

  std::string find_blockage() {
    if (const auto current = find_actor(admin_, actor_.name);
        current ? current->paused : current.error() == errc::not_found)
      return current ? "it is paused until `troupe actor resume " + actor_.name + "`" : "it was deleted";
    for (const auto& node : list_workers(admin_).value_or(std::vector<worker::node_report>{}))
      for (const auto& one : node.instances)
        if (one.actor == actor_.name
            && (one.state == worker::instance_state::failed || one.needs_operator || one.is_state_lost
                || (one.blocked_at && one.restarts > 0 && actor_.dead_letter_topic.empty())))
          return one.last_error;
    return {};
  }

  /// The first call lists the `ends`.
  result<void> check_handled(const std::string& topic, admin_client::partition_offsets& ends) {
    const auto is_input = std::ranges::count(actor_.inputs, topic) > 0;
    auto committed = admin_.committed_offsets(actor_.name);
    if (!committed || (!is_input && !committed->contains(topic)))
      return committed.map([](const auto&) {});
    if (ends.empty())
      if (auto listed = admin_.list_offsets(topic, admin_client::latest).map([&](const auto& all) { ends = all; });
          !listed)
        return listed;
    std::int64_t lag = 0;
    for (const auto& [partition, end] : ends)
      lag += end.value() - std::clamp((*committed)[topic][partition], offset{0}, end).value();
    return lag > 0 ? fail(errc::busy, "its lag in topic '" + topic + "' is " + std::to_string(lag)) : result<void>{};
  }

  template <class Check>
  result<void> check_pending_work(const Check& check) {
    auto rows = actor_calls{admin_.access()}.scan(
        actor_.name, {}, {}, {.store = std::string{worker::pending_work_store}, .timeout = std::chrono::seconds{2}});
    if (!rows) // a stateless actor refuses, as does an older node
      return rows.error() == errc::invalid_request ? result<void>{} : fail(std::move(rows));
    work_by_instance current;
    for (const auto& [instance, row] : *rows)
      first_work_.try_emplace(instance, current[instance] = worker::decode_pending_work(row));
    return check(first_work_, current);
  }

  admin_client& admin_;
  const metadata::actor_definition& actor_;
  const poll_timer& timer_;
  work_by_instance first_work_;
};

} // namespace

std::vector<std::string> with_upstream(const actors_by_name& actors, const std::vector<std::string>& names) {
  worker::actor_graph graph;
  for (const auto& [name, actor] : actors) {
    worker::actor_graph::actor node{name, actor.inputs, actor.outputs};
    node.inputs.insert(node.inputs.end(), actor.tables.begin(), actor.tables.end());
    node.outputs.push_back(actor.dead_letter_topic);
    graph.add(node);
  }
  std::vector<std::string> stages;
  for (std::set<std::string> added; const auto& name : names) {
    for (const auto* one : graph.upstream_of(name))
      if (added.insert(one->name).second)
        stages.push_back(one->name);
    if (added.insert(name).second)
      stages.push_back(name);
  }
  return stages;
}

result<std::vector<std::string>> await_actors(admin_client& admin, std::vector<std::string> names,
                                              std::int64_t timeout_ms) {
  const poll_timer timer{&admin, timeout_ms};
  auto actors = list_actors(admin);
  if (!actors)
    return fail(std::move(actors));
  for (const auto& name : names)
    if (auto found = find_actor(admin, name).map([&](const auto& actor) { (*actors)[name] = actor; }); !found)
      return fail(std::move(found));
  if (names.empty())
    for (const auto& [name, actor] : *actors)
      names.push_back(name);
  auto stages = with_upstream(*actors, names);
  std::vector<admin_client::topic_offsets> before;
  for (int pass = 0; pass < cycle_passes_max; ++pass) {
    std::vector<admin_client::topic_offsets> passed;
    auto has_cycle = false;
    for (const auto& name : stages) {
      if (auto done = catch_up_wait{admin, actors->at(name), timer}.run(passed.emplace_back()); !done)
        return fail(std::move(done));
      for (const auto& output : actors->at(name).outputs)
        has_cycle |= std::ranges::any_of(passed, [&](const auto& topics) { return topics.contains(output); });
    }
    if (!has_cycle || std::exchange(before, passed) == passed)
      break;
  }
  return stages;
}

} // namespace troupe::command
