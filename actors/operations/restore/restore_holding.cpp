#include "actors/operations/restore/restore_holding.hpp"

#include "actors/admin_client/actor_admin.hpp"
#include "actors/admin_client/poll_timer.hpp"
#include "actors/operations/restore/actor_planning.hpp"
#include "actors/operations/restore/restore_inputs.hpp"
#include "runtime/metadata/restore_holds.hpp"

namespace troupe::operations {

namespace {

constexpr std::int64_t broker_poll_ms = 50;
/// Longer than it takes to fence a broker that has failed or gets no metadata.
constexpr std::int64_t broker_wait_min_ms = 30'000;

result<admin_requests::tier_overview> describe_restores(admin_client& admin) {
  return admin_requests::describe_tiers(admin, std::vector<std::string>{});
}

/// Empty if every live broker has read the metadata log up to `wanted`. Those of older releases report 0.
std::string lagging_broker(const admin_requests::tier_overview& overview, std::int64_t wanted) {
  if (!overview.unreachable.empty())
    return overview.unreachable.front();
  for (const auto& [broker, reached] : overview.metadata_offsets)
    if (reached > 0 && reached < wanted)
      return "broker " + std::to_string(broker) + " has not received the newest metadata";
  return {};
}

/// The topics among `entries` that a restore has created.
result<std::set<std::string>> restored_topics_among(admin_client& admin, const std::set<std::string>& entries) {
  auto topics = admin.list_topics();
  if (!topics)
    return fail(std::move(topics));
  std::set<std::string> restored;
  for (const auto& topic : *topics) {
    if (!entries.contains(metadata::held_topic_entry(topic.name)))
      continue;
    auto origin = restored_from(admin, topic.name);
    if (!origin)
      return fail(std::move(origin));
    if (!origin->empty())
      restored.insert(topic.name);
  }
  return restored;
}

} // namespace

result<void> restore_holding::begin(const std::set<std::string>& entries) {
  auto overview = describe_restores(admin_);
  if (!overview)
    return fail(std::move(overview));
  is_recorded_ = overview->records_restores;
  if (!is_recorded_)
    return {};
  held_ = entries;
  held_.merge(std::set{overview->restores[command_]});
  if (entries.empty())
    return {};
  return admin_requests::alter_restore_holds(admin_, command_, entries, {}).and_then([this] {
    return await_brokers();
  });
}

result<void> restore_holding::await_brokers() const {
  std::int64_t wanted = 0;
  auto has_heard_all = false;
  for (const poll_timer timer{&admin_, std::max(timeout_ms_, broker_wait_min_ms)};;) {
    const auto overview = describe_restores(admin_);
    if (overview && !has_heard_all) {
      for (const auto& [broker, reached] : overview->metadata_offsets)
        wanted = std::max(wanted, reached);
      has_heard_all = overview->unreachable.empty();
    }
    const auto obstacle = overview ? lagging_broker(*overview, wanted) : sentence_of(overview.error());
    if (obstacle.empty())
      return {};
    if (!timer.pause(broker_poll_ms))
      return fail(errc::timed_out, obstacle);
    shown_.show([] { return std::string{"waiting for the brokers' metadata"}; });
  }
}

result<void> restore_holding::end(const std::set<std::string>& unfinished) {
  if (!is_recorded_ || (held_.empty() && unfinished.empty()))
    return {};
  std::set<std::string> released;
  std::ranges::set_difference(held_, unfinished, std::inserter(released, released.end()));
  // Afterwards, `troupe status` and the first write must not meet a broker that still has the hold.
  return admin_requests::alter_restore_holds(admin_, command_, unfinished, released).and_then([this] {
    return await_brokers();
  });
}

result<abandonment_plan> plan_abandonment(admin_client& admin, std::string_view command_prefix) {
  auto overview = describe_restores(admin);
  if (!overview)
    return fail(std::move(overview));
  if (overview->stores.empty())
    return fail(errc::permission_denied, "listing the unfinished restores needs Describe on the cluster");
  abandonment_plan plan{std::move(overview->restores)};
  std::erase_if(plan.restores, [&](const auto& one) { return !one.first.starts_with(command_prefix); });
  if (plan.restores.empty())
    return plan;
  std::set<std::string> entries;
  for (const auto& [command, held] : plan.restores)
    entries.insert(held.begin(), held.end());
  auto restored = restored_topics_among(admin, entries);
  auto actors = restored.and_then([&](const auto&) { return admin_requests::list_actors(admin); });
  if (!actors)
    return fail(std::move(actors));
  auto is_restored = [&](const std::string& topic) { return restored->contains(topic); };
  for (const auto& [name, actor] : *actors) {
    const auto is_half_restored = entries.contains(metadata::held_actor_entry(name))
                                  || std::ranges::any_of(metadata::topics_used_by(actor), is_restored);
    if (is_half_restored && !actor.paused)
      plan.paused_actors.push_back(name);
  }
  return plan;
}

result<void> abandon_restores(admin_client& admin, const abandonment_plan& plan) {
  for (const auto& actor : plan.paused_actors)
    if (auto paused = admin_requests::control_actor(admin, actor, admin_requests::actor_control::pause); !paused)
      return paused;
  progress_sink unseen;
  for (const auto& [command, entries] : plan.restores) {
    restore_holding holding{admin, command, 0, unseen};
    if (auto ended = holding.begin({}).and_then([&] { return holding.end({}); }); !ended)
      return ended;
  }
  return {};
}

std::string abandoned_actor_text(const std::string& actor) {
  return "actor '" + actor + "' is paused, because its topics and offsets may be restored only in part: "
         + unmatched_offsets_advice(actor);
}

} // namespace troupe::operations
