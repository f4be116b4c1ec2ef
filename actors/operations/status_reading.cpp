// The requests behind a cluster_status.
#include "actors/admin_client/actor_recovery.hpp"
#include "actors/admin_client/link_admin.hpp"
#include "actors/admin_client/placement_admin.hpp"
#include "actors/admin_client/share_failures.hpp"
#include "actors/operations/actor/actor_replay.hpp"
#include "actors/operations/actor/owned_topics.hpp"
#include "actors/operations/actor_traits.hpp"
#include "actors/operations/cluster_view.hpp"
#include "actors/operations/expiring_input.hpp"
#include "actors/operations/moment.hpp"
#include "actors/operations/number_text.hpp"
#include "actors/operations/tier/borrowed_objects.hpp"
#include "actors/operations/tier_problems.hpp"
#include "actors/operations/waiting_partitions.hpp"
#include "runtime/base/text.hpp"
#include "runtime/metadata/topic_owner.hpp"
#include "runtime/security/wire_conversion.hpp"
#include "runtime/topology/actor_status.hpp"
#include "runtime/wire/acls.hpp"
#include "runtime/wire/describe_log_dirs.hpp"

#include <algorithm>

namespace troupe::operations {

namespace {

/// A broker that does not respond has been waited for already.
constexpr std::int64_t report_timeout_ms = 1000;

/// A broker without an authorizer refuses to describe ACLs. The filter is narrow, so that the response is small.
std::optional<bool> read_acl_enforcement(admin_client& client, std::int32_t broker) {
  const security::acl_filter filter{.resource = security::acl_resource::cluster};
  const wire::describe_acls_request request{security::acl_to_wire<wire::acl_filter_fields>(filter)};
  const auto response = client.call_broker<wire::describe_acls_response>(broker, request);
  if (!response)
    return std::nullopt;
  const auto served = kafka_result(response->error_code);
  if (served || served.error() == errc::permission_denied)
    return true;
  return served.error() == errc::security_disabled ? std::optional{false} : std::nullopt;
}

node_status describe_node(admin_client& client, const broker_row& broker, const status_options& options) {
  node_status node{broker.id, broker.host, broker.port,           broker.is_fenced,
                   {},        {},          broker.sickness_cause, broker.sickness};
  if (broker.is_fenced || broker.sickness_cause == "hung_disk" || options.is_cancelled()) // it would not answer
    return node;
  wire::describe_log_dirs_request request;
  request.include_set_aside = true;
  if (!options.with_replicas)
    request.topics.emplace();
  auto response = client.call_broker<wire::describe_log_dirs_response>(node.id, request);
  if (response)
    node.enforces_acls = read_acl_enforcement(client, node.id);
  if (auto served = response.and_then([](const auto& given) { return kafka_result(given.error_code); }); !served) {
    if (served.error() != errc::unsupported_version && served.error() != errc::permission_denied)
      node.disk_problem = served.error().detail;
    return node;
  }
  for (const auto& directory : response->results) {
    disk_status disk{directory.log_dir, 0, directory.total_bytes, directory.usable_bytes, directory.is_cordoned};
    disk.set_aside_bytes = directory.set_aside_bytes;
    for (const auto& topic : directory.topics)
      for (const auto& partition : topic.partitions) {
        disk.moving_in += partition.is_future_key;
        disk.record_bytes += partition.is_future_key ? 0 : partition.partition_size;
      }
    if (directory.error_code == 0)
      node.disks.push_back(std::move(disk));
    else
      node.disk_problem += (node.disk_problem.empty() ? "" : "; ") + ("the data directory " + directory.log_dir)
                           + " has failed: " + kafka_error_text(directory.error_code);
  }
  return node;
}

/// Returns whether there is a report. A cluster without the feature, or a user without the permission, gets no warning.
template <class Report>
bool has_report(const result<Report>& report, const std::string& subject, cluster_status& status) {
  if (!report && admin_requests::is_unavailable(report.error()))
    status.warnings.push_back(subject + " could not be checked: " + report.error().detail);
  if constexpr (requires { report->unreachable; })
    if (report && !report->unreachable.empty())
      status.warnings.push_back(subject + " could be checked only in part: " + report->unreachable.front());
  return report.has_value();
}

std::vector<std::string> failed_links(mirror::overview all) {
  std::vector<std::string> failed;
  all.unreachable.clear();
  all.sick.clear();
  for (const auto& link : all.links) {
    auto status = mirror::status_of(all, link);
    if (!status.has_failed())
      continue;
    std::ranges::stable_partition(status.problems, &mirror::problem::has_failed);
    auto worst = status.problems.front();
    worst.advice = "see `troupe link status " + link.name + '`';
    failed.push_back("cluster link " + link.name + ": " + worst.text());
  }
  return failed;
}

std::vector<program_status> programs_of(const std::vector<worker::node_report>& workers) {
  std::vector<program_status> programs;
  for (const auto& report : workers)
    if (!report.own_types.empty() || !report.program_version.empty())
      programs.push_back({report.node, report.name, report.program_version});
  if (std::ranges::all_of(programs, [](const program_status& one) { return one.version.empty(); }))
    programs.clear();
  std::ranges::sort(programs, {}, &program_status::node);
  return programs;
}

/// The list is empty on Apache Kafka, and fails for a user who may not see the actors.
void check_actors(admin_client& client, cluster_status& status) {
  const auto actors = admin_requests::list_actors(client);
  if (!has_report(actors, "the actors", status))
    return;
  const auto workers = admin_requests::list_workers(client);
  if (workers)
    status.programs = programs_of(*workers);
  if (actors->empty() || !has_report(workers, "the actors", status))
    return;
  status.actor_problems = actor_problems(*workers, *actors);
  if (status.actor_problems.empty() && status.missing.empty())
    status.actor_problems = admin_requests::unassigned_instances(client, *actors, *workers);
  for (const auto& [name, actor] : *actors) {
    std::ranges::move(topology::actor_warnings(*workers, actor, admin_requests::wall_ms_of(client),
                                               known_traits(actor, *workers).value_or(handler_traits{})),
                      std::back_inserter(status.warnings));
    const auto pause = admin_requests::read_pause(client, actor).value_or(metadata::actor_pause{});
    if (!pause.command.empty())
      status.warnings.push_back(metadata::unfinished_command_error(name, pause).detail);
  }
}

std::string dead_letter_advice(const metadata::actor_definition& actor, const handler_traits& traits) {
  auto advice = "once their cause is fixed, run `troupe actor replay " + actor.name + "`";
  if (actor.uses_failed_topic() && !traits.is_stateless && !traits.ignores_event_time)
    advice += ". If they were late for their windows, raise `grace`, and dismiss them with `troupe actor replay "
              + actor.name + " --skip`";
  return advice;
}

/// `subject` begins the warning.
void warn_of_uncounted_letters(const std::string& subject, const std::string& replay, cluster_status& status) {
  status.warnings.push_back(subject + " may have dead letters behind " + counted(counted_offsets_max, "record")
                            + " of others in its dead-letter topic; `" + replay + " --dry-run` counts them, and `"
                            + replay + "` sends them back and clears this");
}

void check_dead_letters(admin_client& client, cluster_status& status) {
  for (const auto& [name, actor] : admin_requests::list_actors(client).value_or(admin_requests::actors_by_name{})) {
    if (actor.is_queue()) // see check_queues()
      continue;
    const auto waiting = count_waiting_letters(client, actor, {.letters_max = 1});
    if (!has_report(waiting, "the dead letters of actor " + name, status))
      continue;
    if (waiting->letters > 0) {
      status.with_dead_letters.insert(name);
      status.warnings.push_back("actor " + name + " has dead letters in topic '" + metadata::letter_topic(actor) + "'; "
                                + dead_letter_advice(actor, read_traits(client, actor)));
    } else if (!waiting->is_complete) {
      warn_of_uncounted_letters("actor " + name, "troupe actor replay " + name, status);
    }
  }
}

void check_queue_letters(admin_client& client, const std::string& group, std::int64_t failed, cluster_status& status) {
  const auto name = printable(group);
  const auto waiting = count_queue_letters(client, group, {.letters_max = 1}).value_or(letter_count{});
  if (waiting.letters > 0) {
    status.with_dead_letters.insert(group);
    status.warnings.push_back("share group " + name + " has dead letters, and " + counted(failed, "failed job")
                              + " in all; once their cause is fixed, run `troupe group replay " + name + "`");
  } else if (!waiting.is_complete) {
    warn_of_uncounted_letters("share group " + name, "troupe group replay " + name, status);
  }
}

/// A partition notices deleted jobs only when a worker fetches from it. Until then, the group's start lies below the
/// log.
bool has_start_below_log(admin_client& client, const std::string& group) {
  for (const auto& [topic, partitions] : client.share_offsets(group).value_or(admin_client::share_positions{})) {
    if (std::ranges::none_of(partitions, [](const auto& one) { return one.second.lag > 0; }))
      continue;
    for (const auto& [partition, first] :
         client.list_offsets(topic, admin_client::earliest).value_or(admin_client::partition_offsets{}))
      if (const auto found = partitions.find(partition);
          found != partitions.end() && found->second.lag > 0 && found->second.start < first)
        return true;
  }
  return false;
}

void warn_of_expiry(admin_client& client, const std::string& subject, const admin_client::topic_offsets& positions,
                    cluster_status& status) {
  for (const auto& topic : topics_near_expiry(client, positions))
    status.warnings.push_back(subject + " in topic '" + topic
                              + "' that are older than half of its retention.ms; handle them "
                                "before they are deleted, or raise that config");
}

/// A partition without a commit is read from its start.
void check_unread_input(admin_client& client, cluster_status& status) {
  for (const auto& [name, actor] : admin_requests::list_actors(client).value_or(admin_requests::actors_by_name{})) {
    if (actor.is_queue() || actor.inputs.empty())
      continue;
    auto committed = client.committed_offsets(name);
    if (!committed)
      continue;
    admin_client::topic_offsets behind;
    for (const auto& input : actor.inputs)
      for (const auto& [partition, end] :
           client.list_offsets(input, admin_client::latest, true).value_or(admin_client::partition_offsets{}))
        if (const auto next = std::max((*committed)[input][partition], offset{0}); next < end)
          behind[input][partition] = next;
    warn_of_expiry(client, "actor " + name + " has unread records", behind, status);
  }
}

/// A promotion or a restore retires the topic if it cannot tell that it is this actor's.
void check_retired_replays(admin_client& client, cluster_status& status) {
  constexpr auto role = metadata::topic_role::replay;
  const auto actors = admin_requests::list_actors(client).value_or(admin_requests::actors_by_name{});
  if (actors.empty())
    return;
  for (const auto& topic : client.list_topics().value_or(std::vector<admin_client::topic_info>{})) {
    const auto name = topic.name.substr(0, topic.name.rfind('-'));
    if (actors.contains(name) && topic.name == metadata::owned_topic(name, role)
        && is_retired_topic(client, name, role).value_or(false))
      status.warnings.push_back(std::format("actor {0} does not get the replays in topic '{1}', which has come from "
                                            "another cluster; if they are its own, run `troupe actor adopt {0} {1}`",
                                            name, topic.name));
  }
}

void check_unfinished_jobs(admin_client& client, const std::string& group, cluster_status& status) {
  admin_client::topic_offsets behind;
  for (const auto& [topic, partitions] : client.share_offsets(group).value_or(admin_client::share_positions{}))
    for (const auto& [partition, position] : partitions)
      if (position.lag > 0)
        behind[topic][partition] = position.start;
  warn_of_expiry(client, "share group " + printable(group) + " has unfinished jobs", behind, status);
}

void check_queues(admin_client& client, cluster_status& status) {
  constexpr std::int64_t loss_warning_ms = 24 * 3'600'000;
  for (const auto& group : client.list_groups().value_or(std::vector<admin_client::group_listing>{})) {
    const auto name = printable(group.name);
    const auto failures = group.is_share() ? count_share_failures(client, group.name) : share_failures{};
    if (!has_report(failures, "the failed jobs of share group " + name, status))
      continue;
    if (failures->waiting > 0)
      status.warnings.push_back("share group " + name + " has " + counted(failures->waiting, "job")
                                + " waiting for a retry, the oldest since "
                                + utc_text(timestamp_ms{failures->waiting_since_ms}));
    if (failures->discarded > 0 && admin_requests::wall_ms_of(client) - failures->discarded_at_ms < loss_warning_ms)
      status.warnings.push_back("share group " + name + " has discarded " + counted(failures->discarded, "failed job")
                                + ", the latest within a day; a dead-letter topic keeps such jobs");
    if (failures->lost > 0 && admin_requests::wall_ms_of(client) - failures->lost_at_ms < loss_warning_ms)
      status.warnings.push_back("share group " + name + " has lost " + counted(failures->lost, "unfinished job")
                                + " to retention or compaction, the latest within a day; check retention.ms and "
                                  "cleanup.policy of its topics");
    else if (group.is_share() && group.state == "Empty" && has_start_below_log(client, group.name))
      status.warnings.push_back(
          "share group " + name
          + " has no worker, and retention has deleted unfinished jobs of it; start a worker, or delete the group");
    if (failures->failed > failures->discarded)
      check_queue_letters(client, group.name, failures->failed, status);
    if (group.is_share())
      check_unfinished_jobs(client, group.name, status);
  }
}

void check_tiers(admin_client& client, cluster_status& status) {
  if (auto tiers = admin_requests::describe_tiers(client, std::nullopt);
      has_report(tiers, "the object store", status)) {
    status.tier_problems = tier_problems_of(*tiers);
    status.warnings.insert(status.warnings.end(), tiers->warnings.begin(), tiers->warnings.end());
    for (const auto& topic : borrowing_topics(*tiers))
      status.warnings.push_back(borrowing_text(topic));
  } else if (tiers.error().detail.ends_with(wire::store_is_needed_text)) {
    status.tier_problems = {tiers.error().detail};
  }
}

void check_links(admin_client& client, cluster_status& status) {
  auto all = admin_requests::describe_links(client);
  if ((!all || !all->links.empty()) && has_report(all, "the cluster links", status))
    status.link_problems = failed_links(std::move(*all));
}

void check_balancer(admin_client& client, cluster_status& status) {
  if (status.controller < 0)
    return;
  if (auto moves = admin_requests::describe_moves(client);
      has_report(moves, "the balancer", status) && (moves->state == "paused" || moves->state == "blocked"))
    status.warnings.push_back("the balancer is " + moves->state + ": " + moves->reason
                              + "; see `troupe cluster moves`");
}

} // namespace

result<cluster_status> read_cluster_status(admin_client& client, const status_options& options) {
  auto view = look_at_everything(client);
  if (!view)
    return fail(std::move(view));
  cluster_status status{view->cluster_id, view->controller,       {}, view->topics,       view->partitions,
                        view->leaderless, view->under_replicated, {}, view->under_min_isr};
  auto may_have_hidden_replicas = view->is_restricted || view->topics == 0;
  for (const auto& broker : view->brokers)
    if (!broker.is_fenced || broker.replicas > 0 || may_have_hidden_replicas)
      (broker.is_fenced ? status.missing : status.nodes).push_back(describe_node(client, broker, options));
  if (!options.is_cancelled())
    check_actors(client, status);
  admin_client impatient{client.access(), {.timeout_ms = report_timeout_ms}};
  for (auto check : {check_tiers, check_links, check_balancer})
    if (!options.is_cancelled())
      check(impatient, status);
  for (auto check : {check_dead_letters, check_unread_input, check_retired_replays, check_queues})
    if (!options.is_cancelled() && status.leaderless.count == 0 && status.controller >= 0)
      check(impatient, status);
  if (!options.is_cancelled())
    status.waiting = explain_examples(impatient, status.leaderless.examples);
  if (view->is_restricted)
    status.warnings.emplace_back("the quorum, the disks and hidden topics were not checked: that needs Describe on the "
                                 "cluster and on all topics");
  return status;
}

} // namespace troupe::operations
