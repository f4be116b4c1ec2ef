#include "actors/worker/instance/state_checks.hpp"

#include "actors/worker/any_thread/input_progress.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/worker/commit/input_mark.hpp"
#include "runtime/worker/placement/homes.hpp"

namespace troupe::worker {

result<void> check_stored_homes(const instance_settings& instance, state_store& stores) {
  const auto& name = instance.actor->definition.name;
  if (instance.homes == 0 && !instance.actor->is_singleton()
      && stores.table(homes_table).find(homes_assigned_key) != nullptr)
    return fail(
        errc::invalid_argument,
        "since its rescale it needs topic '" + metadata::repartition_topic(name)
            + "': give its principal Read, Write and Delete on it or, if it was deleted, run `troupe actor rescale "
            + name + "`");
  const auto homes = stored_homes(stores);
  if (!homes || instance.homes == 0
      || (*homes == instance.homes && (*homes == 1 || instance.actor->has_repartition_topic())))
    return {};
  return fail(errc::invalid_argument, "its keys are divided among " + std::to_string(*homes)
                                          + " instances, which its topics do not show; "
                                          + "if that lasts, run `troupe actor rescale " + name + "`");
}

void check_input_is_new(caf::event_based_actor* self, const instance_settings& instance,
                        const restore_progress& restored, const std::function<void(const result<void>&)>& done) {
  const auto& actor = instance.actor->definition;
  auto find_first = [self, &instance, done](std::int64_t from_ms, const auto& then) {
    list_ends(self, *instance.actor->cluster, *instance.image(),
              {.partitions = instance.partitions, .from_ms = from_ms},
              [&instance, done, then](const partition_offsets& found) {
                found.size() == instance.partitions.size()
                    ? then(found)
                    : done(fail(errc::busy, "cannot list the offsets of its inputs"));
              });
  };
  const auto is_ahead = restored.compare(true) == restore_progress::mismatch::state_ahead;
  const auto changed = restored.last_change().value_or(wall_instant{instance.actor->wall_ms()});
  const auto needed_mark = is_ahead ? restored.last_offset() + 1 : offset{1};
  const result<void> refusal = fail(
      errc::not_found, std::string{is_ahead ? "its state is newer than its committed offsets"
                                            : "its offsets have expired, were deleted or were not copied"}
                           + ", so its state would get the same input twice; `troupe actor reset " + actor.name
                           + "` starts again with empty stores; to keep them, stop or pause the actor and choose where "
                             "it continues with `troupe group reset-offsets "
                           + actor.name + " -t " + strings::join(actor.inputs, " -t ") + " --to WHERE`");
  list_commits(self, *instance.actor->cluster, actor.name, true, [=, &instance](result<client::offset_map> commits) {
    if (!commits)
      return done(fail(errc::busy, commits.error().message()));
    std::erase_if(*commits, [&](const auto& one) { return one.first.partition.value() != instance.number; });
    if (const auto had_other_inputs = marked_changelog_end(instance.changelog, *commits) >= needed_mark;
        had_other_inputs)
      return done({});
    if (is_ahead)
      return done(refusal);
    find_first(0, [=](const partition_offsets& oldest) {
      find_first(changed.value() + 1,
                 [=](const partition_offsets& newer) { done(oldest == newer ? result<void>{} : refusal); });
    });
  });
}

} // namespace troupe::worker
