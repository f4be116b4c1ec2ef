#include "actors/application/actor_wait.hpp"

#include "actors/admin_client/group_commits.hpp"
#include "actors/admin_client/link_admin.hpp"
#include "actors/admin_client/poll_timer.hpp"
#include "actors/application/committed_state.hpp"
#include "runtime/base/text.hpp"
#include "runtime/metadata/topic_owner.hpp"
#include "runtime/worker/asks/state_read.hpp"
#include "runtime/worker/failures/diagnostic.hpp"
#include "runtime/worker/progress/actor_graph.hpp"
#include "runtime/worker/progress/actor_stages.hpp"

#include <troupe/actor_calls.hpp>

namespace troupe::application_support {

namespace {

constexpr std::int64_t catch_up_poll_ms = 100;
/// Reports lag behind a fix, and a handler may fail only once.
constexpr std::int64_t lasting_blockage_ms = 2'000;
/// Actors in a cycle never rest while input keeps coming.
constexpr int cycle_passes_max = 20;

bool lacks_permission(const error& why) {
  return why == errc::permission_denied || why == errc::topic_authorization_failed;
}

class catch_up_wait {
public:
  catch_up_wait(admin_client& admin, const metadata::actor_definition& actor, const poll_timer& timer,
                const wait_observer& observe)
      : admin_(admin), actor_(actor), timer_(timer), observe_(observe) {}

  /// Adds the ends that the actor's partitions had at first.
  result<void> run(worker::partition_offsets& passed) {
    if (actor_.is_queue())
      return poll([this] {
        return admin_requests::queue_lag(admin_, actor_).and_then([](auto lags) {
          return lags[worker::no_instance] > 0 ? fail(errc::busy, "its queue is not empty") : result<void>{};
        });
      });
    std::size_t next = 0;
    worker::stage_goals goals;
    return poll([&]() -> result<void> {
      const auto stages = read_stages(passed);
      for (; stages && next < stages->size(); ++next, goals.enter_next_stage()) {
        auto open = (*stages)[next];
        std::erase_if(open.gauges, [&](const auto& one) { return goals.is_reached(one.first, one.second); });
        if (!open.gauges.empty())
          return fail(errc::busy, describe(open));
      }
      if (stages && awaits_newer_record_ && observe_.awaits_newer_record)
        observe_.awaits_newer_record(actor_.name);
      return stages.transform([](const auto&) {});
    });
  }

private:
  result<void> poll(const std::function<result<void>()>& check) {
    for (poll_timer blocked{&admin_, lasting_blockage_ms};;) {
      const auto done = check();
      if (done)
        return {};
      const auto cause = lacks_permission(done.error()) ? done.error().detail : find_blockage();
      if (cause.empty())
        blocked.restart();
      if (cause.empty() && observe_.is_waiting)
        observe_.is_waiting(actor_);
      if (blocked.has_expired() || !timer_.pause(catch_up_poll_ms))
        return fail(errc::busy,
                    "actor '" + actor_.name + "' has not caught up: " + (cause.empty() ? done.error().detail : cause));
    }
  }

  std::string find_blockage() {
    if (const auto current = admin_requests::find_actor(admin_, actor_.name);
        current ? current->paused : current.error() == errc::not_found)
      return current ? "it is paused until `troupe actor resume " + actor_.name + "`" : "it was deleted";
    for (const auto& node : admin_requests::list_workers(admin_)
                                .transform(worker::with_record_text)
                                .value_or(std::vector<worker::node_report>{}))
      for (const auto& one : node.instances)
        if (one.actor == actor_.name
            && (one.state == worker::instance_state::failed || one.needs_operator || one.is_state_lost
                || (one.blocked_at && one.restarts > 0 && actor_.dead_letter_topic.empty())))
          return one.last_error;
    return {};
  }

  /// The partitions of NAME-replay that have had a record count as inputs.
  result<void> list_replays(worker::actor_view& view, worker::listed_ends& listed) {
    const auto topic = metadata::owned_topic(actor_.name, metadata::topic_role::replay);
    auto is_of_topic = [&](const auto& one) { return one.first.topic == topic; };
    if (!has_replay_topic_)
      has_replay_topic_ = std::ranges::any_of(*view.commits, is_of_topic)
                          || !check_no_pending_repeats(actor_.name, *view.commits)
                          || (!actor_.inputs.empty() && has_owner(topic));
    if (!*has_replay_topic_)
      return {};
    client::partition_set partitions;
    return list_ends(topic, partitions, listed).transform([&] {
      std::ranges::copy_if(partitions, std::inserter(view.inputs, view.inputs.end()),
                           [&](const auto& one) { return listed.ends[one] > offset{0}; });
    });
  }

  /// False also for a topic whose configs the user may not read, and for a mirror.
  bool has_owner(const std::string& topic) {
    const auto configs = admin_.describe_configs({.name = topic});
    return configs
           && std::ranges::any_of(*configs,
                                  [](const auto& one) {
                                    return one.name == metadata::owner_key
                                           && metadata::is_current_owner(one.value.value_or(""));
                                  })
           && admin_requests::find_mirroring_link(admin_, topic).value_or("").empty();
  }

  result<void> list_ends(const std::string& topic, client::partition_set& partitions, worker::listed_ends& listed) {
    auto add_to = [&](worker::partition_offsets& ends) {
      return [&](const admin_client::partition_offsets& found) {
        for (const auto& [partition, end] : found)
          ends[*partitions.insert({topic, partition}).first] = end;
      };
    };
    return admin_.list_offsets(topic, admin_client::latest).transform(add_to(listed.ends)).and_then([&] {
      return admin_.list_offsets(topic, admin_client::latest, true).transform(add_to(listed.stable_ends));
    });
  }

  /// A stateless actor refuses the read.
  result<worker::work_by_instance> ask_instances() {
    auto rows = actor_calls{admin_.access()}.scan(
        actor_.name, {}, {}, {.store = std::string{worker::pending_work_store}, .timeout = std::chrono::seconds{2}});
    if (!rows && rows.error() != errc::invalid_request)
      return fail(std::move(rows));
    worker::work_by_instance work;
    for (std::size_t index = 0; rows && index < rows->size(); ++index)
      work[{(*rows)[index].first, partition_id{0}}] = worker::decode_pending_work((*rows)[index].second);
    if (work.empty())
      work.try_emplace({});
    return work;
  }

  /// The instances are asked after their commits were read, so they report the work for all that input.
  result<std::vector<worker::progress_stage>> read_stages(worker::partition_offsets& ends) {
    auto commits = fetch_group_commits(admin_, actor_.name, false);
    if (!commits)
      return fail(std::move(commits));
    const auto repartition = metadata::repartition_topic(actor_.name);
    auto topics = actor_.inputs;
    if (std::ranges::any_of(*commits, [&](const auto& one) { return one.first.topic == repartition; }))
      topics.push_back(repartition);
    worker::actor_view view{.name = actor_.name, .commits = std::move(*commits)};
    worker::listed_ends listed;
    for (std::size_t index = 0; index < topics.size(); ++index)
      if (auto found = list_ends(topics[index], index < actor_.inputs.size() ? view.inputs : view.repartition, listed);
          !found)
        return fail(std::move(found));
    if (auto found = list_replays(view, listed); !found)
      return fail(std::move(found));
    ends.insert(listed.ends.begin(), listed.ends.end());
    auto work = ask_instances();
    awaits_newer_record_ =
        work && std::ranges::any_of(*work, [](const auto& one) { return one.second.awaits_newer_record; });
    unanswered_ = work ? error{} : work.error();
    if (work)
      view.work = std::move(*work);
    else if (lacks_permission(unanswered_))
      return fail(std::move(work));
    return worker::stages_of(view, listed);
  }

  std::string describe(const worker::progress_stage& open) {
    using enum worker::progress_stage::kind;
    if (open.what != upstream && unanswered_ != errc::none)
      return unanswered_.detail;
    if (open.what != upstream)
      return open.what == sources ? "it has not reached the end of its source"
             : open.what == calls ? "it has open calls"
                                  : "it has windows or event timers that are due" + describe_holdup();
    const auto& topic = open.gauges.begin()->first.topic;
    std::int64_t lag = 0;
    for (const auto& [input, gauge] : open.gauges)
      if (gauge.awaits_transaction())
        return "it waits for " + open_transaction_in(input);
      else if (input.topic == topic && gauge.goal)
        lag += *gauge.goal - std::max<std::int64_t>(gauge.done.value_or(0), 0);
    return "its lag in topic '" + topic + "' is " + std::to_string(lag);
  }

  std::string describe_holdup() {
    for (const auto& node : admin_requests::list_workers(admin_).value_or(std::vector<worker::node_report>{}))
      for (const auto& one : node.instances)
        if (one.actor == actor_.name && !one.waits_for.empty())
          return ", and they wait for " + one.waits_for;
    return {};
  }

  std::string open_transaction_in(const client::named_partition& input) {
    const auto producers = admin_.describe_topic(input.topic).and_then([this](const auto& topic) {
      return admin_.describe_producers(topic);
    });
    for (const auto& one :
         producers ? admin_.list_transactions({"Ongoing"}).value_or(std::vector<admin_client::transaction_listing>{})
                   : std::vector<admin_client::transaction_listing>{})
      for (const auto& producer : *producers)
        if (producer.producer == one.producer && producer.partition == input.partition
            && producer.transaction_start != no_offset)
          return "the open transaction '" + printable(one.transactional_id) + "' in " + input.to_string()
                 + "; see `troupe transaction list`";
    return "an open transaction in " + input.to_string();
  }

  admin_client& admin_;
  const metadata::actor_definition& actor_;
  const poll_timer& timer_;
  const wait_observer& observe_;
  std::optional<bool> has_replay_topic_;
  bool awaits_newer_record_ = false;
  error unanswered_; ///< why the instances have not reported their work
};

} // namespace

std::vector<std::string> with_upstream(const admin_requests::actors_by_name& actors,
                                       const std::vector<std::string>& names) {
  worker::actor_graph graph;
  for (const auto& [name, actor] : actors) {
    worker::actor_graph::actor node{name, actor.inputs, actor.outputs};
    node.tables = actor.tables;
    node.outputs.push_back(metadata::letter_topic(actor));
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
                                              std::int64_t timeout_ms, const wait_observer& observe) {
  const poll_timer timer{&admin, timeout_ms};
  auto actors = admin_requests::list_actors(admin);
  if (!actors)
    return fail(std::move(actors));
  for (const auto& name : names)
    if (auto found =
            admin_requests::find_actor(admin, name).transform([&](const auto& actor) { (*actors)[name] = actor; });
        !found)
      return fail(std::move(found));
  if (names.empty())
    for (const auto& [name, actor] : *actors)
      names.push_back(name);
  auto stages = with_upstream(*actors, names);
  std::vector<worker::partition_offsets> before;
  for (int pass = 0; pass < cycle_passes_max; ++pass) {
    std::vector<worker::partition_offsets> passed;
    auto has_cycle = false;
    for (const auto& name : stages) {
      if (auto done = catch_up_wait{admin, actors->at(name), timer, observe}.run(passed.emplace_back()); !done)
        return fail(std::move(done));
      for (const auto& output : actors->at(name).outputs)
        has_cycle |= std::ranges::any_of(passed, [&](const auto& ends) {
          return ends.contains({output, partition_id{0}});
        });
    }
    if (!has_cycle || std::exchange(before, passed) == passed)
      break;
  }
  return stages;
}

} // namespace troupe::application_support
