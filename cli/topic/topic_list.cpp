// troupe topic list
#include "actors/admin_client/placement_admin.hpp"
#include "actors/operations/number_text.hpp"
#include "cli/cluster/cluster_status.hpp"
#include "cli/common/text_table.hpp"
#include "cli/topic/topic_actions.hpp"

#include <fnmatch.h>
#include <re2/re2.h>

namespace troupe::command {

namespace {

using replica_sizes = std::map<std::string, std::map<partition_id, std::int64_t>>;

/// The largest replica of each partition. A broker that is down, or refuses this user, adds none.
replica_sizes largest_replicas(admin_client& client) {
  admin_client impatient{client.access(), {.timeout_ms = client.options().timeout_ms / 4}};
  replica_sizes sizes;
  for (auto broker : client.live_brokers().value_or(admin_client::broker_ids{}))
    if (auto directories = impatient.describe_log_directories(broker))
      for (const auto& directory : *directories)
        for (const auto& [topic, partitions] : directory.replica_bytes)
          for (const auto& [partition, size] : partitions)
            sizes[topic][partition] = std::max(sizes[topic][partition], size);
  return sizes;
}

json topic_details(const topic_info& topic, const replica_sizes::mapped_type& sizes) {
  operations::cluster_status status;
  operations::count_topics({topic}, status);
  std::int64_t total = 0;
  for (const auto& [partition, size] : sizes)
    total += size;
  return {{"replicas", topic.partitions.empty() ? 0 : topic.partitions.front().replicas.size()},
          {"under_replicated", status.under_replicated.count},
          {"leaderless", status.leaderless.count},
          {"size_bytes", sizes.size() == topic.partitions.size() ? json(total) : json()}};
}

result<std::vector<topic_info>> matching_topics(const topic_arguments& arguments, std::vector<topic_info> topics) {
  std::set<std::string> matched;
  for (const auto& pattern : arguments.names) {
    const RE2 compiled{pattern, RE2::Quiet};
    if (arguments.is_regex && !compiled.ok())
      return fail(errc::invalid_argument, "'" + pattern + "' is not a valid regular expression: " + compiled.error());
    for (const auto& topic : topics)
      if (arguments.is_regex ? RE2::FullMatch(topic.name, compiled)
                             : ::fnmatch(pattern.c_str(), topic.name.c_str(), 0) == 0)
        matched.insert(topic.name);
  }
  std::erase_if(topics, [&](const topic_info& one) {
    return (one.is_internal && !arguments.with_internal) || (!arguments.names.empty() && !matched.contains(one.name));
  });
  return topics;
}

} // namespace

int list_topics(const topic_arguments& arguments, const streams& to, admin_client& client) {
  auto topics = arguments.is_detailed ? admin_requests::list_established_replicas(client) : client.list_topics();
  if (!topics)
    return report(to, topics.error());
  if (topics = matching_topics(arguments, std::move(*topics)); !topics)
    return report_usage(to, topics.error());
  if (topics->empty() && !arguments.names.empty())
    report(to,
           arguments.is_regex
               ? "no topic matches: a regular expression must match the whole name, as 'orders.*' does"
               : "no topic matches: use a shell pattern such as 'orders*', or add --regex for a regular expression");
  auto sizes = arguments.is_detailed ? largest_replicas(client) : replica_sizes{};
  text_table table;
  if (arguments.is_detailed && !arguments.is_json)
    table.row({"TOPIC", "PARTITIONS", "REPLICAS", "UNDER-REPLICATED", "LEADERLESS", "LOCAL SIZE"});
  for (const auto& topic : *topics) {
    json line{{"topic", topic.name},
              {"id", topic.id.to_string()},
              {"partitions", topic.partitions.size()},
              {"internal", topic.is_internal}};
    if (arguments.is_detailed)
      line.update(topic_details(topic, sizes[topic.name]));
    if (arguments.is_json)
      to.out << to_line(line);
    else if (arguments.is_detailed)
      table.row({topic.name, line["partitions"].dump(), line["replicas"].dump(), line["under_replicated"].dump(),
                 line["leaderless"].dump(),
                 line["size_bytes"].is_null() ? "-" : operations::bytes_for_people(line["size_bytes"].get<double>())});
    else
      to.out << topic.name << '\n';
  }
  to.out << table.str();
  return exit_done;
}

} // namespace troupe::command
