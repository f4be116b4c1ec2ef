#include "actors/worker/instance/state_checks.hpp"

#include "actors/worker/any_thread/input_progress.hpp"
#include "actors/worker/any_thread/topology_view.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/metadata/image.hpp"
#include "runtime/worker/commit/input_mark.hpp"
#include "runtime/worker/placement/homes.hpp"

namespace troupe::worker {

namespace {

result<void> repeated_input_error(const instance_settings& instance, const std::string& cause,
                                  const client::partition_set& inputs) {
  const auto& name = instance.actor->definition.name;
  std::set<std::string> topics;
  for (const auto& input : inputs)
    topics.insert(input.topic);
  return fail(errc::not_found, cause + ", so its state would get the same input twice; `troupe actor reset " + name
                                   + "` starts again with empty stores; to keep them, stop or pause the actor and "
                                     "choose where it continues with `troupe group reset-offsets "
                                   + name + " -t " + strings::join(topics, " -t ") + " --to WHERE`");
}

/// Whether the topic may have lost its offsets on an ordinary day: with its deletion, or by the expiry of a job's.
bool may_start_over(const instance_settings& instance, const std::string& topic) {
  if (!instance.actor->node)
    return true;
  const auto catalog = instance.actor->actors ? instance.actor->actors->topics() : nullptr;
  if (!catalog)
    return false;
  const auto& deleted = catalog->image->deleted_names();
  return deleted.contains("topic") && std::ranges::contains(*deleted.at("topic"), topic);
}

/// An input without an offset must be empty. One that may start over can also have records, if they are all newer than
/// the state's last change. Producers choose the timestamps, so those alone prove nothing.
void check_records_are_new(caf::event_based_actor* self, const instance_settings& instance,
                           const client::partition_set& inputs, wall_instant changed,
                           const std::function<void(const result<void>&)>& done) {
  const auto find_first = [self, &instance, inputs, done](std::int64_t from_ms, const auto& then) {
    list_ends(self, *instance.actor->cluster, *instance.image(), {.partitions = inputs, .from_ms = from_ms},
              [count = inputs.size(), done, then](const partition_offsets& found) {
                if (found.size() == count)
                  then(found);
                else
                  done(fail(errc::busy, "cannot list the offsets of its inputs"));
              });
  };
  find_first(0, [=, &instance](const partition_offsets& oldest) {
    find_first(changed.value() + 1, [=, &instance](const partition_offsets& newer) {
      const auto is_new = [&](const client::named_partition& input) {
        const auto first = oldest.at(input);
        return first == no_offset || (first == newer.at(input) && may_start_over(instance, input.topic));
      };
      if (std::ranges::all_of(inputs, is_new))
        return done({});
      done(repeated_input_error(instance, "its offsets have expired, were deleted or were not copied", inputs));
    });
  });
}

} // namespace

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
  const auto& actor = *instance.actor;
  const auto is_ahead = restored.compare(true) == restore_progress::mismatch::state_ahead;
  const auto needed_mark = is_ahead ? restored.last_offset() + 1 : offset{1};
  const auto changed = restored.last_change().value_or(wall_instant{actor.wall_ms()});
  list_commits(self, *actor.cluster, actor.definition.name, true, [=, &instance](result<client::offset_map> commits) {
    if (!commits)
      return done(fail(errc::busy, commits.error().message()));
    auto without_offset = instance.partitions;
    std::erase_if(without_offset, [&](const auto& one) { return commits->contains(one); });
    std::erase_if(*commits, [&](const auto& one) { return one.first.partition.value() != instance.number; });
    const auto had_other_inputs = marked_changelog_end(instance.changelog, *commits) >= needed_mark;
    if (had_other_inputs)
      done({});
    else if (is_ahead)
      done(repeated_input_error(instance, "its state is newer than its committed offsets", instance.partitions));
    else
      check_records_are_new(self, instance, without_offset, changed, done);
  });
}

} // namespace troupe::worker
