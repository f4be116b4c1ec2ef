// troupe link verify
#include "actors/operations/link/verify_steps.hpp"
#include "cli/common/json.hpp"
#include "cli/common/progress.hpp"
#include "cli/common/text_table.hpp"
#include "cli/link/link_actions.hpp"
#include "runtime/base/text.hpp"

#include <ostream>

namespace troupe::command {

namespace {

constexpr std::size_t differences_shown_max = 20;

struct link_verify_arguments : link_arguments {
  std::string source;
  std::string source_config;
  bool is_sampled = false;
};

bool is_verified(const operations::structure_comparison& found) {
  return found.differences.empty() && found.errors.empty();
}

json comparison_json(const operations::structure_comparison& found, bool is_sampled) {
  auto unless_empty = [](const std::string& text) { return text.empty() ? json() : json(text); };
  auto unless_negative = [](std::int64_t number) { return number < 0 ? json() : json(number); };
  auto topics = json_array(found.topics, [](const operations::topic_pair& pair) {
    return json{{"name", pair.name()},
                {"partitions", pair.shared_partitions()},
                {"records", pair.records},
                {"compacted", pair.compacted},
                {"lag", pair.lag}};
  });
  auto differences = json_array(found.differences, [&](const operations::link_difference& one) {
    return json{{"kind", one.kind},
                {"topic", one.topic},
                {"partition", unless_negative(one.partition)},
                {"offset", unless_negative(one.at.value())},
                {"group", unless_empty(one.group)},
                {"message", one.message}};
  });
  return {
      {"name", found.link.name}, {"is_equal", is_verified(found)}, {"is_sampled", is_sampled}, {"topics", topics},
      {"groups", found.groups},  {"differences", differences},     {"errors", found.errors},   {"notes", found.notes}};
}

std::string difference_text(const operations::link_difference& one) {
  return (one.group.empty() ? "" : "group " + one.group + ", ") + one.topic
         + (one.partition < 0 ? "" : "-" + std::to_string(one.partition))
         + (one.at == no_offset ? "" : ", offset " + std::to_string(one.at.value())) + ": " + one.message;
}

void print_comparison(const streams& to, const operations::structure_comparison& found, bool is_sampled) {
  text_table table;
  table.row({"TOPIC", "PARTITIONS", "EQUAL RECORDS", "COMPACTED ON ONE SIDE", "LAG"});
  auto number = [](std::int64_t count) { return operations::with_commas(static_cast<std::uint64_t>(count)); };
  for (const auto& pair : found.topics)
    table.row({pair.name(), operations::with_commas(pair.shared_partitions()), number(pair.records),
               number(pair.compacted), number(pair.lag)});
  if (!found.topics.empty())
    to.out << table.str();
  for (const auto& note : found.notes)
    to.out << note << '\n';
  auto messages = found.errors;
  std::ranges::transform(found.differences, std::back_inserter(messages), difference_text);
  for (std::size_t i = 0; i < std::min(messages.size(), differences_shown_max); ++i)
    report(to, printable(messages[i]));
  if (messages.size() > differences_shown_max)
    report(to, operations::with_commas(messages.size() - differences_shown_max) + " more; --json lists all");
  if (is_verified(found))
    to.out << "No difference in " << operations::counted(found.topics.size(), "topic") << " and "
           << operations::counted(found.groups, "group") << (is_sampled ? ", in a sample of the records.\n" : ".\n");
}

result<std::unique_ptr<session>> connect_to_source_of(const wire::described_link& link,
                                                      const link_verify_arguments& arguments) {
  auto source = open_source(arguments.connection, arguments.source.empty() ? link.settings.source : arguments.source,
                            arguments.source_config);
  if (!source)
    return source;
  auto cluster = (*source)->admin().describe_cluster().transform_error(operations::at_the_source);
  if (!cluster)
    return fail(std::move(cluster));
  if (cluster->id != link.source_cluster_id)
    return fail(errc::wrong_cluster, "the source's address leads to cluster " + cluster->id + ", but link " + link.name
                                         + " copies from cluster " + link.source_cluster_id);
  return source;
}

/// A failed mirror can look like one that lags.
void add_link_failures(const mirror::link_status& status, operations::structure_comparison& into) {
  for (const auto& one : status.problems)
    if (one.has_failed && !one.topic.empty())
      into.differences.push_back({"failure", one.topic, one.message + (one.advice.empty() ? "" : "; " + one.advice),
                                  one.partitions.empty() ? -1 : one.partitions.front()});
}

int verify_link(const link_verify_arguments& arguments, const streams& to, admin_client& admin) {
  auto status = operations::read_link(admin, arguments.link());
  if (!status)
    return report(to, status.error());
  // The cluster must not choose which local file is read and sent to the source's address.
  if (const auto& file = status->link.settings.source_config;
      !file.empty() && arguments.source_config.empty() && arguments.source.empty())
    return report_usage(to, {errc::invalid_argument, "the link logs in to its source with " + printable(file)
                                                         + "; pass such a file on this machine as --source-config"});
  auto source = connect_to_source_of(status->link, arguments);
  if (!source)
    return report(to, source.error());
  const operations::verified_link link{(*source)->admin(), admin, arguments.name, arguments.topics};
  auto found = operations::compare_structure(link);
  if (!found)
    return report(to, found.error());
  if (found->topics.empty() && found->differences.empty())
    return report(to, "link " + arguments.name + " has no topics to compare");
  {
    progress shown{to.err, arguments.shows_progress};
    operations::compare_records(link, arguments.is_sampled, shown, *found);
  }
  add_link_failures(operations::read_link(admin, arguments.link()).value_or(*status), *found);
  if (arguments.is_json)
    to.out << to_line(comparison_json(*found, arguments.is_sampled));
  else
    print_comparison(to, *found, arguments.is_sampled);
  return is_verified(*found) ? exit_done : exit_failed;
}

} // namespace

void add_link_verify(CLI::App& family, invocation& chosen) {
  auto verify = add_client_command(
      family, chosen, "verify",
      "Compare the mirrors with their source: every record at both isolation levels, partitions, configs\n"
      "and group offsets. Lag, retention and compaction are allowed for. Fails if there is a difference.",
      "  troupe link verify old --source-config client.properties\n  troupe link verify old --sample\n", verify_link);
  auto& arguments = *verify.arguments;
  verify->add_option("NAME", arguments.name, "The name of the link")->required();
  add_link_topics_option(*verify.app, arguments);
  verify->add_option("--source", arguments.source, "The source's bootstrap servers, if not those of the link")
      ->type_name("HOST:PORT");
  verify
      ->add_option("--source-config", arguments.source_config,
                   "A client.properties file on this machine with the source's TLS and SASL settings")
      ->type_name("FILE");
  verify->add_flag("--sample", arguments.is_sampled, "Read only 8 ranges of 1,000 offsets in each partition");
  add_json_flag(*verify.app, arguments.is_json, "Print one JSON object");
  add_progress_flag(*verify.app, arguments.shows_progress);
}

} // namespace troupe::command
