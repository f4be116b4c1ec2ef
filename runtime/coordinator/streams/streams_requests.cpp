#include "runtime/coordinator/streams/streams_requests.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/coordinator/consumer/consumer_requests.hpp"
#include "runtime/coordinator/streams/task.hpp"

namespace troupe::coordinator {

namespace {

using streams_request = wire::streams_group_heartbeat_request;
using wire::streams_status;

// Kafka's defaults. Clients need them, although there are no warm-up tasks.
constexpr std::int32_t task_offset_interval_ms = 60'000;
constexpr std::int64_t acceptable_recovery_lag = 10'000;

/// The fields that both protocols have, without the owned tasks.
consumer_heartbeat membership_part(const streams_heartbeat& what) {
  consumer_heartbeat beat;
  beat.who = {what.request.member_id, what.request.instance_id};
  beat.epoch = what.request.member_epoch;
  beat.client_id = what.client_id;
  beat.client_host = what.client_host;
  beat.rack = what.request.rack_id;
  beat.rebalance_timeout_ms = what.request.rebalance_timeout_ms;
  if (what.joins()) {
    beat.topics.emplace();
    beat.owned.emplace();
  }
  return beat;
}

/// Empty if there is nothing wrong.
std::string_view streams_defect(const streams_heartbeat& what) {
  const auto& request = what.request;
  if (request.member_id.empty())
    return "MemberId must not be empty";
  if (what.joins() != request.topology.has_value())
    return "Topology is required when joining, and not allowed otherwise";
  for (const auto* tasks : {&request.active_tasks, &request.standby_tasks, &request.warmup_tasks}) {
    if (what.joins() && (!*tasks || !(*tasks)->empty()))
      return "joining requires empty ActiveTasks, StandbyTasks and WarmupTasks";
    if (tasks->has_value() != request.active_tasks.has_value())
      return "ActiveTasks, StandbyTasks and WarmupTasks must be sent together";
  }
  for (const auto* offsets : {&request.task_offsets, &request.task_end_offsets})
    if (*offsets && std::ssize(**offsets) > tasks_max)
      return "TaskOffsets or TaskEndOffsets has more entries than a topology may have tasks";
  auto size_bytes =
      request.process_id.value_or("").size() + (request.user_endpoint ? request.user_endpoint->host.size() : 0);
  if (request.client_tags)
    for (const auto& tag : *request.client_tags)
      size_bytes += tag.key.size() + tag.value.size() + 2;
  return size_bytes > text_max_bytes ? "ProcessId, UserEndpoint and ClientTags are limited to 32767 bytes together"
                                     : "";
}

result<partition_set> owned_tasks(const streams_request& request, const wire::streams_topology& topology,
                                  const task_layout& layout) {
  partition_set owned;
  for (const auto* tasks : {&request.active_tasks, &request.standby_tasks, &request.warmup_tasks})
    for (const auto& [id, partitions] : **tasks)
      for (auto subtopology = find_subtopology(topology, id); auto partition : partitions) {
        if (!layout.obstacle && (!subtopology || partition < 0 || partition >= layout.tasks[*subtopology]))
          return fail(errc::invalid_request, "the topology has no task " + id.substr(0, subtopology_id_max_bytes) + "_"
                                                 + std::to_string(partition));
        if (subtopology)
          owned.push_back(task_of(tasks == &request.active_tasks ? task_role::active : task_role::standby, *subtopology,
                                  partition));
      }
  return owned;
}

streams_profile updated_profile(const consumer_state& group, const streams_request& request) {
  const auto* known = request.topology ? nullptr : group.find(request.member_id);
  auto profile = known ? *known->streams : streams_profile{};
  if (request.topology)
    profile.topology_epoch = request.topology->epoch;
  if (request.process_id)
    profile.process = *request.process_id;
  if (request.client_tags)
    profile.tags = *request.client_tags;
  if (request.user_endpoint)
    profile.endpoint = request.user_endpoint;
  return profile;
}

void keep_offsets(consumer_group& group, const streams_request& request) {
  auto& report = group.streams().reports[request.member_id];
  for (auto [sent, kept] :
       {std::pair{&request.task_offsets, &report.offsets}, {&request.task_end_offsets, &report.end_offsets}})
    if (*sent)
      std::erase_if(*kept = **sent,
                    [&](const auto& one) { return !find_subtopology(*group.state().topology(), one.subtopology_id); });
}

wire::streams_assignment by_role(const partition_set& tasks, const wire::streams_topology& topology) {
  wire::streams_assignment all;
  for (const auto& task : tasks) {
    auto& list = is_standby(task) ? all.standby_tasks : all.active_tasks;
    const auto& id = topology.subtopologies.at(subtopology_of(task)).subtopology_id;
    if (list.empty() || list.back().subtopology_id != id)
      list.push_back({id});
    list.back().partitions.push_back(task.partition.value());
  }
  return all;
}

/// Tells interactive queries which member has which input partition.
std::vector<wire::streams_endpoint_partitions> partitions_by_endpoint(const consumer_state& group,
                                                                      const task_layout& layout) {
  const auto& topology = *group.topology();
  auto inputs_of = [&](const std::vector<wire::streams_task_ids>& tasks) {
    std::vector<wire::streams_topic_partitions> inputs;
    for (const auto& one : tasks)
      wire::for_each_input(topology.subtopologies[*find_subtopology(topology, one.subtopology_id)],
                           [&](const auto& topic) {
                             auto end = std::ranges::lower_bound(one.partitions, layout.partitions.at(topic));
                             if (end != one.partitions.begin())
                               inputs.push_back({topic, {one.partitions.begin(), end}});
                           });
    return inputs;
  };
  std::vector<wire::streams_endpoint_partitions> all;
  for (const auto& [id, profile] : group.members())
    if (const auto& endpoint = profile.streams->endpoint; endpoint && !layout.obstacle) {
      auto tasks = by_role(partitions_of(group.assignment_of(id).assigned), topology);
      all.push_back({*endpoint, inputs_of(tasks.active_tasks), inputs_of(tasks.standby_tasks)});
    }
  return all;
}

std::vector<streams_status> statuses_of(consumer_group& group, const group_context& context, const std::string& id) {
  const auto& state = group.state();
  const auto& member = *state.find(id)->streams;
  auto& runtime = group.streams();
  std::vector<streams_status> all;
  if (auto epoch = state.topology()->epoch; member.topology_epoch < epoch)
    all.push_back({streams_status::stale_topology, "the group has the newer topology epoch " + std::to_string(epoch)});
  if (state.assignment_epoch().epoch < state.epoch().epoch)
    all.push_back({streams_status::assignment_delayed, "the assignment waits for more members to join"});
  if (const auto& obstacle = runtime.layout(state, context)->obstacle)
    all.push_back(*obstacle);
  if (runtime.shutdown_requester && runtime.stopping_members.contains(id))
    all.push_back({streams_status::shutdown_application,
                   "member " + runtime.shutdown_requester->substr(0, 200) + " asked the application to shut down"});
  auto missing = tag_keys(context.streams());
  for (const auto& tag : member.tags)
    std::erase(missing, tag.key);
  if (!missing.empty())
    all.push_back(
        {streams_status::missing_client_tags,
         "to spread the standby tasks, set client.tag." + strings::join(missing, ", client.tag.").substr(0, 1'000)});
  return all;
}

/// Members start and stop in waves, and a member learns of a revocation only from a heartbeat. So heartbeats are
/// frequent for one interval after each assignment.
std::int32_t next_interval_ms(const consumer_state& group, const group_context& context, std::int64_t interval_ms) {
  auto age_ms = context.now.wall.value() - group.assignment_epoch().computed_at.value();
  if (group.state() == group_state::not_ready) // clients wait a number of intervals for their source topics
    interval_ms = context.streams().heartbeat_interval_ms;
  else if (age_ms < interval_ms)
    interval_ms = std::min(interval_ms, waiting_interval_ms);
  return static_cast<std::int32_t>(interval_ms);
}

streams_heartbeat_reply respond(consumer_group& group, const group_context& context, const streams_request& request,
                                const consumer_heartbeat_reply& served) {
  const auto& state = group.state();
  auto& runtime = group.streams();
  const auto& layout = *runtime.layout(state, context);
  wire::streams_group_heartbeat_response response{.member_id = served.member,
                                                  .member_epoch = served.epoch,
                                                  .heartbeat_interval_ms =
                                                      next_interval_ms(state, context, served.interval_ms),
                                                  .task_offset_interval_ms = task_offset_interval_ms,
                                                  .acceptable_recovery_lag = acceptable_recovery_lag,
                                                  .status = statuses_of(group, context, served.member)};
  if (served.assignment) {
    auto tasks = by_role(*served.assignment, *state.topology());
    response.active_tasks = std::move(tasks.active_tasks);
    response.standby_tasks = std::move(tasks.standby_tasks);
    response.warmup_tasks.emplace();
  }
  if (!runtime.endpoints_epoch)
    runtime.endpoints_epoch = static_cast<std::int32_t>(1 + context.ids.below(INT32_MAX));
  response.endpoint_information_epoch = *runtime.endpoints_epoch;
  if (request.endpoint_information_epoch != runtime.endpoints_epoch)
    response.partitions_by_user_endpoint = partitions_by_endpoint(state, layout);
  return {std::move(response), layout.missing_topics};
}

} // namespace

result<void> validate(streams_heartbeat& what) {
  if (auto defect = streams_defect(what); !defect.empty())
    return fail(errc::invalid_request, std::string{defect});
  return validate(membership_part(what), {}).and_then([&] {
    return what.joins() ? normalize(*what.request.topology) : result<void>{};
  });
}

std::unique_ptr<consumer_group> create_streams_group(const wire::streams_topology& topology, std::int32_t generation,
                                                     const group_context& context) {
  auto epoch = std::max(generation, 1); // a member gets it during the initial delay, and 0 means joining
  auto group = std::make_unique<consumer_group>();
  group->changes().add(generation_record{context.id, {}});
  group->change(context, consumer_key::topology, {}, topology);
  group->change(context, consumer_key::epoch, {}, group_epoch{epoch});
  group->change(context, consumer_key::assignment_epoch, {}, target_epoch{epoch, context.now.wall});
  return group;
}

result<streams_heartbeat_reply> serve(consumer_group& group, const group_context& context, streams_heartbeat& what) {
  const auto& request = what.request;
  const auto& state = group.state();
  const auto& topology = *state.topology();
  auto& runtime = group.streams();
  if (what.joins() && request.topology->epoch >= topology.epoch && *request.topology != topology) {
    if (!state.members().empty())
      return fail(errc::invalid_request, "the topology of a streams group cannot change while it has members: stop all "
                                         "instances, and wait until the group is empty");
    if (auto valid = lay_out(*request.topology, context.cluster); !valid)
      return fail(std::move(valid));
    group.change(context, consumer_key::topology, {}, *request.topology);
    runtime = {};
  }
  auto beat = membership_part(what);
  auto leaves = beat.epoch < 0;
  const auto& layout = runtime.layout(state, context);
  if (!layout && !leaves)
    return fail(layout.error().code, layout.error().detail);
  if (request.active_tasks && !leaves) {
    auto owned = owned_tasks(request, topology, *layout);
    if (!owned)
      return fail(std::move(owned));
    beat.owned = std::move(*owned);
  }
  if (what.joins() && state.members().empty()) {
    runtime.first_assignment_ms = time_after(context.now.ms, context.streams().initial_delay_ms);
    runtime.shutdown_requester.reset();
    runtime.stopping_members.clear();
  }
  if (what.joins() && !state.find(request.member_id))
    keep_offsets(group, request); // for the assignment that its join causes
  auto profile = updated_profile(state, request);
  auto served = serve(group, context, beat, &profile);
  if (!state.find(request.member_id))
    runtime.reports.erase(request.member_id);
  if (!served)
    return fail(std::move(served));
  if (request.shutdown_application && !runtime.stopping_members.contains(request.member_id)) {
    runtime.shutdown_requester = request.member_id;
    runtime.stopping_members.clear();
    for (const auto& member : state.members())
      runtime.stopping_members.insert(member.first);
  }
  if (leaves)
    return streams_heartbeat_reply{
        {.member_id = request.member_id, .member_epoch = beat.epoch, .status = std::vector<streams_status>{}}};
  keep_offsets(group, request);
  // A client reports its tasks after an error or a timeout, when it may have missed an assignment.
  if (auto assigned = partitions_of(state.assignment_of(request.member_id).assigned);
      beat.owned && beat.owned != assigned)
    served->assignment = std::move(assigned);
  return respond(group, context, request, *served);
}

describe_streams_group_reply describe_streams(consumer_group& group, const group_context& context) {
  const auto& state = group.state();
  const auto& topology = *state.topology();
  const auto& layout = group.streams().layout(state, context);
  auto sized = [&](std::vector<wire::streams_topic> topics) {
    if (layout && !layout->obstacle)
      for (auto& topic : topics)
        topic.partitions = layout->partitions.at(topic.name);
    return topics;
  };
  std::vector<wire::streams_described_subtopology> subtopologies;
  for (const auto& one : topology.subtopologies)
    subtopologies.push_back({one.subtopology_id, one.source_topics, one.repartition_sink_topics,
                             sized(one.state_changelog_topics), sized(one.repartition_source_topics)});
  wire::streams_described_group described{
      .group_id = context.id,
      .group_state = std::string{name(state.state())},
      .group_epoch = state.epoch().epoch,
      .assignment_epoch = state.assignment_epoch().epoch,
      .topology = wire::streams_described_topology{topology.epoch, std::move(subtopologies)},
      .assignor_name = "sticky"};
  for (const auto& [id, profile] : state.members()) {
    const auto& current = state.assignment_of(id);
    const auto& own = *profile.streams;
    const auto& report = group.streams().reports[id];
    described.members.push_back({id, current.epoch, profile.instance, profile.rack, profile.client_id,
                                 profile.client_host, own.topology_epoch, own.process, own.endpoint, own.tags,
                                 report.offsets, report.end_offsets, by_role(partitions_of(current.assigned), topology),
                                 by_role(state.target_of(id), topology)});
  }
  return {std::move(described)};
}

} // namespace troupe::coordinator
