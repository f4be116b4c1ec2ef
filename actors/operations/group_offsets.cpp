#include "actors/operations/group_offsets.hpp"

#include "actors/admin_client/group_commits.hpp"
#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/actor/owned_topics.hpp"
#include "actors/operations/actor_traits.hpp"
#include "actors/operations/number_text.hpp"
#include "actors/operations/permission_check.hpp"
#include "runtime/worker/commit/input_mark.hpp"
#include "runtime/worker/rescale/rescalable.hpp"

#include <algorithm>
#include <ranges>

namespace troupe::operations {

namespace {

/// `given` is what a shift starts from, or the offsets to set.
result<admin_requests::offsets_by_partition> target_offsets(admin_client& admin, const offset_reset& request,
                                                            const std::string& name,
                                                            admin_requests::offsets_by_partition given) {
  auto topic = admin.describe_topic(name);
  if (!topic)
    return fail(std::move(topic));
  auto is_left_out = [&](partition_id partition) {
    return !request.partitions.empty() && std::ranges::count(request.partitions, partition.value()) == 0;
  };
  std::erase_if(topic->partitions, [&](const auto& one) { return is_left_out(one.partition); });
  if (topic->partitions.empty())
    return fail(errc::not_found, "topic '" + name + "' has none of these partitions");
  if (const auto* where = std::get_if<admin_requests::start_point>(&request.target))
    return admin_requests::new_offsets(admin, *topic, *where);
  std::erase_if(given, [&](const auto& one) { return one.second == no_offset || is_left_out(one.first); });
  if (given.empty())
    return fail(errc::not_found, "there are no offsets for topic '" + name + "' to start from");
  if (const auto* shift = std::get_if<offset_shift>(&request.target))
    for (auto& [partition, at] : given)
      at = at + std::min(shift->records, INT64_MAX - at.value());
  std::erase_if(topic->partitions, [&](const auto& one) { return !given.contains(one.partition); });
  return admin_requests::within_logs(admin, *topic, std::move(given));
}

/// What an actor has forwarded is forwarded again, or skipped, when its inputs move to another point. So its
/// repartition topic moves to the end instead.
result<bool> moves_to_end(admin_client& admin, const offset_reset& request, const std::vector<std::string>& topics,
                          const std::string& name) {
  using enum metadata::topic_role;
  if (!std::holds_alternative<admin_requests::start_point>(request.target) || topics.size() == 1
      || name != metadata::owned_topic(request.group, repartition))
    return false;
  return standing_of(admin, {.name = request.group}, repartition).transform(&topic_standing::is_actors);
}

bool refers_to_state(const client::group_offset& commit) {
  const auto mark = worker::parse_input_mark(commit.metadata).changelog;
  return mark && mark->end > offset{0};
}

/// The sum of the distances by which offsets move in one direction: 1 is forward, and -1 is back.
std::int64_t moved_records(const offset_reset_plan& plan, std::int64_t direction) {
  std::int64_t sum = 0;
  for (const auto& [topic, offsets] : plan.after)
    for (const auto& [partition, at] : offsets)
      if (const auto old = plan.before.at(topic).at(partition); old != no_offset)
        sum += std::max<std::int64_t>((at - old) * direction, 0);
  return sum;
}

} // namespace

result<admin_client::topic_offsets> offsets_of_group(admin_client& admin, const admin_client::group_listing& group) {
  if (!group.is_share())
    return admin.committed_offsets(group.name);
  return admin.share_offsets(group.name).transform([](const admin_client::share_positions& positions) {
    admin_client::topic_offsets starts;
    for (const auto& [topic, partitions] : positions)
      for (const auto& [partition, position] : partitions)
        starts[topic][partition] = position.start;
    return starts;
  });
}

discard_list offset_discards(admin_client& admin, const std::string& group, const std::vector<std::string>& topics) {
  auto offsets = (topics.empty() ? admin_requests::check_without_members(admin, group) : admin.describe_group(group))
                     .and_then([&](const auto& found) { return offsets_of_group(admin, found); });
  if (!offsets && admin_requests::is_unavailable(offsets.error()))
    return {"Group '" + group + "' may lose offsets, which cannot be read now."};
  std::size_t count = 0;
  for (const auto& [topic, partitions] : offsets.value_or(admin_client::topic_offsets{}))
    count += topics.empty() || std::ranges::count(topics, topic) > 0 ? partitions.size() : 0;
  if (count == 0)
    return {};
  return {"Group '" + group + "' loses its offsets in " + counted(count, "partition") + '.'};
}

std::int64_t offset_reset_plan::repeats_in_state() const { return has_state ? moved_records(*this, -1) : 0; }

discard_list offset_reset_plan::discards() const {
  discard_list found;
  if (const auto skipped = moved_records(*this, 1); skipped > 0)
    found.push_back("Group '" + group + "' skips " + counted(skipped, "record") + '.');
  if (const auto repeats = repeats_in_state(); repeats > 0)
    found.push_back("The state of actor '" + group + "' gets " + counted(repeats, "record")
                    + " a second time. `troupe actor reset " + group + "` empties it first.");
  return found;
}

result<void> check_offsets_are_separable(admin_client& admin, const std::string& group,
                                         const std::vector<std::string>& topics) {
  auto commits = fetch_group_commits(admin, group, false);
  if (!commits)
    return fail(std::move(commits));
  for (const auto& [input, position] : *commits) {
    if (refers_to_state(position) && std::ranges::contains(topics, input.topic))
      return fail(errc::invalid_request, "the state of actor '" + group + "' would get the records of topic '"
                                             + input.topic + "' twice without these offsets: use `troupe actor reset "
                                             + group + "`, or move them with `troupe group reset-offsets`");
  }
  return {};
}

result<void> delete_group(admin_client& admin, const std::string& group, bool is_dry_run) {
  auto found = admin_requests::check_without_members(admin, group);
  if (!found && found.error() == errc::group_not_empty)
    found.error().detail += " (NON_EMPTY_GROUP)";
  else if (!is_dry_run)
    return admin.delete_group(group);
  return found.and_then([&](const auto& one) { return offsets_of_group(admin, one); }).and_then([&](const auto&) {
    return check_may_change_offsets(admin, acl_operation::remove, group, {});
  });
}

result<void> offset_reset_plan::apply(admin_client& admin, bool is_dry_run) const {
  if (is_dry_run) {
    std::vector<std::string> topics;
    std::ranges::transform(after, std::back_inserter(topics), [](const auto& one) { return one.first; });
    return check_may_change_offsets(admin, acl_operation::read, group, topics);
  }
  return is_share ? admin.alter_share_offsets(group, after) : admin.commit_offsets(group, after);
}

result<offset_reset_plan> plan_offset_reset(admin_client& admin, const offset_reset& request,
                                            const std::function<bool()>& has_time) {
  auto found = admin_requests::check_without_members(admin, request.group);
  if (!found && found.error() != errc::not_found)
    return fail(std::move(found));
  offset_reset_plan plan{request.group, found.has_value(), found ? found->is_share() : request.is_queue};
  if (request.is_queue && !plan.is_share)
    return fail(errc::invalid_argument, "group '" + plan.group + "' is not a share group: leave out --queue");
  auto committed = offsets_of_group(admin, {plan.group, {}, {}, plan.is_share ? "share" : "classic"});
  if (!committed)
    return fail(std::move(committed));
  plan.before = std::move(*committed);
  if (plan.exists && !plan.is_share) {
    auto commits = fetch_group_commits(admin, plan.group, false);
    if (!commits)
      return fail(std::move(commits));
    plan.has_state = std::ranges::any_of(std::views::values(*commits), refers_to_state)
                     && worker::may_store_by_key(read_traits(admin, plan.group));
  }
  const auto* exact = std::get_if<admin_client::topic_offsets>(&request.target);
  auto given = exact != nullptr ? *exact : plan.before;
  auto names = request.topics;
  if (names.empty())
    for (const auto& [topic, offsets] : given)
      names.push_back(topic);
  if (names.empty())
    return fail(errc::invalid_argument, exact != nullptr
                                            ? "there are no offsets to copy"
                                            : "the group has no committed offsets: specify topics with --topic");
  for (const auto& name : names) {
    auto wanted = request;
    auto is_forwarded = moves_to_end(admin, request, names, name);
    if (!is_forwarded)
      return fail(std::move(is_forwarded));
    if (*is_forwarded)
      wanted.target = admin_requests::start_point{admin_requests::start_point::kind::end};
    auto offsets = target_offsets(admin, wanted, name, given[name]);
    if (!offsets)
      return fail(std::move(offsets));
    if (has_time && !has_time())
      return fail(errc::timed_out, "timed out looking up offsets, and changed nothing: reset one topic at a time");
    for (const auto& [partition, at] : *offsets)
      plan.before[name].try_emplace(partition, no_offset);
    plan.after[name] = std::move(*offsets);
  }
  return plan;
}

} // namespace troupe::operations
