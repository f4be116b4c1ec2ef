// troupe tier status
#include "actors/operations/tier/backup.hpp"
#include "actors/operations/tier/borrowed_objects.hpp"
#include "actors/operations/tier_problems.hpp"
#include "cli/commands.hpp"
#include "cli/common/client_command.hpp"
#include "cli/common/json.hpp"
#include "cli/common/progress.hpp"
#include "cli/common/text_table.hpp"
#include "cli/tier/copy_command.hpp"
#include "cli/tier/upkeep_commands.hpp"
#include "runtime/base/strings.hpp"

#include <ostream>

namespace troupe::command {

namespace {

using tier_topic = wire::describe_tiers_response::topic;

struct tier_status_arguments {
  connection_arguments connection;
  std::string topic;
  bool is_json = false;
};

struct tier_totals {
  metadata::tier_kind kind = metadata::tier_kind::none;
  std::int64_t remote_bytes = 0;
  std::int64_t pending_bytes = 0;
  std::int64_t lag_ms = 0;
  std::string state = "ok";
};

metadata::tier_kind kind_of(const admin_requests::tier_partition& one) {
  return static_cast<metadata::tier_kind>(one.state.kind);
}

std::string tier_state_word(const admin_requests::tier_partition& one) {
  if (!one.problem.empty())
    return "failing";
  if (one.leader_id < 0)
    return "no leader";
  if (one.is_loading)
    return "loading";
  return one.has_report || kind_of(one) == metadata::tier_kind::none ? "ok" : "unknown";
}

tier_totals totals_of(const tier_topic& topic) {
  tier_totals all;
  for (const auto& one : topic.partitions) {
    all.kind = std::max(all.kind, kind_of(one));
    all.remote_bytes += one.state.size_bytes;
    all.pending_bytes += one.pending_bytes;
    all.lag_ms = std::max(all.lag_ms, one.lag_ms);
    if (all.state == "ok" || !one.problem.empty())
      all.state = tier_state_word(one);
  }
  return all;
}

/// Of the partitions that serve clients.
result<admin_client::partition_offsets> tier_log_ends(admin_client& admin, const tier_topic& topic) {
  admin_client::topic_info serving{topic.name, {}, false, {}};
  for (const auto& one : topic.partitions)
    if (one.leader_id >= 0 && !one.is_loading && (one.has_report || kind_of(one) == metadata::tier_kind::none))
      serving.partitions.push_back({partition_id{one.partition_index}, one.leader_id, -1, {}, {}});
  return admin.list_offsets(serving, admin_client::latest);
}

json tier_partition_json(const admin_requests::tier_partition& one, const admin_client::partition_offsets& ends) {
  json line{{"partition", one.partition_index},
            {"leader", one.leader_id},
            {"kind", operations::kind_name(kind_of(one))},
            {"state", tier_state_word(one)},
            {"start", one.state.start_offset},
            {"tiered_end", one.state.end_offset},
            {"remote_bytes", one.state.size_bytes},
            {"uploaded_at_ms", one.state.uploaded_at_ms},
            {"borrowing", one.is_borrowing}};
  if (one.has_report)
    line.update(
        {{"local_start", one.local_start_offset}, {"pending_bytes", one.pending_bytes}, {"lag_ms", one.lag_ms}});
  if (auto end = ends.find(partition_id{one.partition_index}); end != ends.end())
    line["log_end"] = end->second.value();
  if (!one.problem.empty())
    line["problem"] = one.problem;
  return line;
}

json tier_topic_json(const tier_topic& topic) {
  auto all = totals_of(topic);
  return {{"topic", topic.name},
          {"kind", operations::kind_name(all.kind)},
          {"state", all.state},
          {"partition_count", topic.partitions.size()},
          {"remote_bytes", all.remote_bytes},
          {"pending_bytes", all.pending_bytes},
          {"lag_ms", all.lag_ms},
          {"borrowing", std::ranges::any_of(topic.partitions, &admin_requests::tier_partition::is_borrowing)}};
}

std::string tier_size_text(std::int64_t size_bytes) {
  return operations::bytes_for_people(static_cast<double>(size_bytes));
}

std::string tier_lag_text(std::int64_t lag_ms) { return std::to_string(lag_ms / 1000) + " s"; }

std::string tier_topics_text(const admin_requests::tier_overview& overview) {
  if (overview.topics.empty())
    return "No topic uses the object store.\n";
  text_table table;
  table.row({"TOPIC", "KIND", "PARTITIONS", "REMOTE", "PENDING", "UPLOAD LAG", "STATE"});
  for (const auto& [name, topic] : overview.topics) {
    auto all = totals_of(topic);
    table.row({name, operations::kind_name(all.kind), std::to_string(topic.partitions.size()),
               tier_size_text(all.remote_bytes), tier_size_text(all.pending_bytes), tier_lag_text(all.lag_ms),
               all.state});
  }
  return table.str();
}

std::string tier_partitions_text(const tier_topic& topic, const admin_client::partition_offsets& ends) {
  text_table table;
  table.row({"PARTITION", "KIND", "START", "LOCAL START", "TIERED END", "LOG END", "REMOTE", "PENDING", "UPLOAD LAG",
             "STATE"});
  for (const auto& one : topic.partitions) {
    auto stored = [&](const std::string& text) { return kind_of(one) == metadata::tier_kind::none ? "-" : text; };
    auto reported = [&](const std::string& text) { return one.has_report ? text : "-"; };
    auto end = ends.find(partition_id{one.partition_index});
    table.row({std::to_string(one.partition_index), operations::kind_name(kind_of(one)),
               stored(std::to_string(one.state.start_offset)), reported(std::to_string(one.local_start_offset)),
               stored(std::to_string(one.state.end_offset)),
               end == ends.end() ? "-" : std::to_string(end->second.value()),
               stored(tier_size_text(one.state.size_bytes)), reported(tier_size_text(one.pending_bytes)),
               reported(tier_lag_text(one.lag_ms)), tier_state_word(one)});
  }
  return table.str();
}

std::vector<std::string> tier_status_problems(const admin_requests::tier_overview& overview) {
  auto problems = operations::tier_problems_of(overview);
  problems.insert(problems.end(), overview.unreachable.begin(), overview.unreachable.end());
  problems.insert(problems.end(), overview.warnings.begin(), overview.warnings.end());
  for (const auto& [name, topic] : overview.topics)
    if (auto count = std::ranges::count(topic.partitions, -1, &admin_requests::tier_partition::leader_id); count > 0)
      problems.push_back("topic '" + name + "' has " + operations::counted(count, "partition") + " without a leader");
  return problems;
}

/// The topics of which the store has no records, and which would come back empty. `only`: the one to consider, if any.
result<std::vector<std::string>>
topics_without_backup(admin_client& admin, const admin_requests::tier_overview& overview, const std::string& only) {
  return admin.list_topics().transform([&](const std::vector<admin_client::topic_info>& topics) {
    std::vector<std::string> names;
    for (const auto& topic : topics) {
      const auto described = overview.topics.find(topic.name);
      const auto is_stored =
          described != overview.topics.end() && totals_of(described->second).kind != metadata::tier_kind::none;
      if (!is_stored && !topic.is_internal && (only.empty() || topic.name == only))
        names.push_back(topic.name);
    }
    return names;
  });
}

std::string tier_notes_text(const admin_requests::tier_overview& overview,
                            const std::vector<std::string>& without_backup) {
  std::string text;
  for (const auto& topic : operations::borrowing_topics(overview))
    text += "Note: " + operations::borrowing_text(topic) + ".\n";
  if (!without_backup.empty())
    text +=
        "Note: these topics have no backup, so a restore brings them back empty: " + strings::join(without_backup, ", ")
        + ". A topic has none with remote.log.copy.disable=true, or until `troupe cluster upgrade` has finalized "
          "0.10.0.\n";
  return text.empty() ? text : '\n' + text;
}

int show_tier_status(const tier_status_arguments& arguments, const streams& to, admin_client& admin) {
  auto is_one = !arguments.topic.empty();
  if (auto known = is_one ? admin.describe_topic(arguments.topic) : topic_info{}; !known)
    return report(to, known.error());
  auto overview =
      admin_requests::describe_tiers(admin, is_one ? std::optional{std::vector{arguments.topic}} : std::nullopt);
  if (!overview)
    return report(to, overview.error());
  auto problems = tier_status_problems(*overview);
  auto ends = is_one ? tier_log_ends(admin, overview->topics[arguments.topic]) : admin_client::partition_offsets{};
  if (!ends)
    problems.push_back("the log ends are unknown: " + operations::sentence_of(ends.error()));
  auto known_ends = ends.value_or(admin_client::partition_offsets{});
  auto without_backup = topics_without_backup(admin, *overview, arguments.topic);
  if (!without_backup)
    return report(to, without_backup.error());
  auto store = overview->stores.empty() ? json{} : json(overview->stores.begin()->second);
  if (arguments.is_json) {
    auto topics = json_array(overview->topics, [&](const auto& named) {
      auto line = tier_topic_json(named.second);
      if (is_one)
        line["partitions"] =
            json_array(named.second.partitions, [&](const auto& one) { return tier_partition_json(one, known_ends); });
      return line;
    });
    to.out << to_line({{"healthy", problems.empty()},
                       {"object_store", store},
                       {"topics", topics},
                       {"problems", problems},
                       {"writer", overview->writer.value()},
                       {"detached", overview->is_detached},
                       {"without_backup", *without_backup}});
  } else {
    if (store.is_string())
      to.out << "object store  " << store.get<std::string>() << "  (writer " << overview->writer.value() << ")\n\n";
    to.out << (is_one ? tier_partitions_text(overview->topics[arguments.topic], known_ends)
                      : tier_topics_text(*overview));
    to.out << tier_notes_text(*overview, *without_backup);
    for (const auto& problem : problems)
      report(to, problem);
  }
  return problems.empty() ? exit_done : exit_failed;
}

} // namespace

void add_tier_commands(CLI::App& app, invocation& chosen) {
  auto* tier = add_command(app, "tier", "Inspect and manage tiered topics and backups in the object store.",
                           "  troupe tier status\n  troupe tier verify --from s3://backups/troupe\n");
  tier->require_subcommand(1);
  auto status = add_client_command(
      *tier, chosen, "status",
      "Show what each topic has in the object store and what waits for its upload, or\n"
      "the partitions of one topic. Lists the topics that have no backup. Fails if there is a problem.",
      "  troupe tier status\n  troupe tier status orders\n", show_tier_status);
  status->add_option("TOPIC", status.arguments->topic, "Show this topic's partitions");
  add_json_flag(*status.app, status.arguments->is_json, "Print one JSON object");
  add_verify_command(*tier, chosen);
  add_tier_copy_command(*tier, chosen);
  add_upkeep_commands(*tier, chosen);
}

} // namespace troupe::command
