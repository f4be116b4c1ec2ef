#include "actors/operations/actor/actor_retirement.hpp"

#include "actors/admin_client/poll_timer.hpp"
#include "actors/operations/actor_traits.hpp"

#include <set>

namespace troupe::operations {

namespace {

constexpr std::int64_t retirement_poll_ms = 100;
/// For instances that restore their state or run retire(). Anything else has only the client's timeout.
constexpr std::int64_t retirement_timeout_ms = 600'000;
/// A single failure may be that of a connection or of a commit.
constexpr std::uint64_t retirement_attempts = 2;
/// An instance that fails because its files are on another node gets this long to move there.
constexpr std::int64_t retirement_move_ms = 5'000;

struct retirement_progress {
  std::set<std::int32_t> retired; ///< instances
  bool is_working = false;
  bool has_failed = false;
  std::string last_error = "no node runs all of its instances";
};

retirement_progress retirement_in(const std::vector<worker::node_report>& workers,
                                  const metadata::actor_definition& actor) {
  using enum worker::instance_state;
  retirement_progress progress;
  for (const auto& host : workers)
    for (const auto& status : host.instances) {
      const auto is_current = status.retiring_epoch == actor.restart_epoch;
      if (status.actor != actor.name || (!is_current && status.instance != worker::no_instance))
        continue;
      if (status.is_retired && status.state == stopped) {
        progress.retired.insert(status.instance);
        continue;
      }
      if (!status.last_error.empty() && !progress.has_failed)
        progress.last_error = status.last_error;
      progress.is_working |= is_current;
      progress.has_failed |= is_current && (status.state == failed || status.restarts >= retirement_attempts);
    }
  return progress;
}

result<std::size_t> count_retiring_instances(admin_client& admin, const metadata::actor_definition& actor) {
  std::size_t count = 1;
  if (actor.placement == metadata::actor_placement::singleton)
    return count;
  for (const auto& input : actor.inputs) {
    auto topic = admin.describe_topic(input);
    if (!topic)
      return fail(std::move(topic));
    count = std::max(count, topic->partitions.size());
  }
  return count;
}

result<void> await_retirement(admin_client& admin, const metadata::actor_definition& actor) {
  auto instances = count_retiring_instances(admin, actor);
  if (!instances)
    return fail(std::move(instances));
  const poll_timer whole{&admin, retirement_timeout_ms};
  poll_timer failing{&admin, retirement_move_ms};
  for (poll_timer idle{admin};;) {
    auto workers = admin_requests::list_workers(admin);
    if (!workers)
      return fail(std::move(workers));
    const auto progress = retirement_in(*workers, actor);
    if (progress.retired.size() >= *instances)
      return {};
    if (!progress.has_failed)
      failing.restart();
    else if (workers->size() == 1 || failing.has_expired())
      return fail(errc::io_error, progress.last_error);
    if (whole.has_expired())
      return fail(errc::timed_out, "it is still working after ten minutes");
    if (progress.is_working)
      idle.restart();
    if (!idle.pause(retirement_poll_ms))
      return fail(errc::timed_out, progress.last_error);
  }
}

result<void> run_retirement(admin_client& admin, metadata::actor_definition actor) {
  const std::string retiring{metadata::actor_retiring_key};
  // The new epoch tells the reports of this attempt from those of an earlier one.
  actor.restart_epoch = actor.restart_epoch % INT64_MAX + 1;
  const admin_client::config_changes begin{
      {retiring, "true"}, {std::string{metadata::actor_restart_epoch_key}, std::to_string(actor.restart_epoch)}};
  if (auto begun = admin_requests::alter_actor(admin, actor.name, begin); !begun)
    return begun;
  auto outcome = await_retirement(admin, actor);
  const auto stays_paused = outcome || actor.paused;
  auto ended = admin_requests::alter_actor(
      admin, actor.name,
      {{retiring, "false"}, {std::string{metadata::actor_paused_key}, stays_paused ? "true" : "false"}});
  return outcome ? ended : outcome;
}

} // namespace

result<void> retire_actor(admin_client& admin, const std::string& name) {
  auto actor = admin_requests::find_actor(admin, name);
  if (!actor)
    return fail(std::move(actor));
  if (actor->is_queue() || !read_traits(admin, *actor).retires)
    return {};
  return run_retirement(admin, std::move(*actor)).transform_error([&](const error& why) {
    return error{why.code, "actor '" + name + "' could not finish its work outside the cluster: " + why.detail};
  });
}

std::string forced_deletion_hint(const std::string& name) {
  return "; it was not deleted. Fix the cause and try again, or leave that work undone with `troupe actor delete "
         + name + " --force`";
}

} // namespace troupe::operations
