// troupe link check
#include "actors/operations/link/check_steps.hpp"
#include "cli/common/json.hpp"
#include "cli/common/progress.hpp"
#include "cli/link/link_actions.hpp"
#include "runtime/base/text.hpp"
#include "runtime/metadata/link_settings.hpp"
#include "runtime/mirror/descriptions.hpp"

#include <ostream>

namespace troupe::command {

namespace {

constexpr std::size_t subjects_shown_max = 5;
constexpr std::array<std::string_view, 3> finding_severity_names{"error", "warning", "note"};

std::string severity_text(operations::finding_severity severity) {
  return std::string{finding_severity_names.at(static_cast<std::size_t>(severity))};
}

std::int64_t count_findings(const operations::link_check& check, operations::finding_severity severity) {
  return std::ranges::count(check.findings, severity, &operations::link_finding::severity);
}

std::size_t count_checked_partitions(const operations::link_check& check) {
  std::size_t sum = 0;
  for (const auto& topic : check.topics)
    sum += topic.info.partitions.size();
  return sum;
}

json link_check_json(const operations::link_check& check) {
  auto findings = json_array(check.findings, [](const operations::link_finding& one) {
    return json{{"severity", severity_text(one.severity)},
                {"kind", one.kind},
                {"subject", one.subject},
                {"message", one.message}};
  });
  return {{"is_ready", count_findings(check, operations::finding_severity::error) == 0},
          {"source_cluster_id", check.source_cluster_id},
          {"topics", json_array(check.topics, [](const operations::checked_topic& topic) { return topic.info.name; })},
          {"partitions", count_checked_partitions(check)},
          {"bytes", check.size_bytes ? json(*check.size_bytes) : json()},
          {"groups", check.groups},
          {"findings", findings}};
}

/// Findings that differ only in their subject share a line.
void print_findings(std::ostream& out, const operations::link_check& check) {
  std::map<std::tuple<operations::finding_severity, std::string, std::string>, std::vector<std::string>> lines;
  for (const auto& one : check.findings)
    lines[{one.severity, one.kind, one.message}].push_back(one.subject);
  for (const auto& [key, subjects] : lines) {
    std::string named;
    for (std::size_t i = 0; i < std::min(subjects.size(), subjects_shown_max); ++i)
      named += (i == 0 ? "" : ", ") + subjects[i];
    if (subjects.size() > subjects_shown_max)
      named += " and " + operations::with_commas(subjects.size() - subjects_shown_max) + " more";
    out << severity_text(std::get<0>(key)) << ": " << printable(named + (named.empty() ? "" : ": ") + std::get<2>(key))
        << '\n';
  }
}

void print_link_check(std::ostream& out, const operations::link_check& check) {
  if (!check.source_cluster_id.empty())
    out << "The link selects " << operations::counted(check.topics.size(), "topic") << " ("
        << operations::counted(count_checked_partitions(check), "partition")
        << (check.size_bytes ? ", " + operations::bytes_for_people(static_cast<double>(*check.size_bytes)) : "")
        << ") and " << operations::counted(check.groups, "group") << " of cluster "
        << printable(check.source_cluster_id) << ".\n";
  print_findings(out, check);
  out << operations::counted(count_findings(check, operations::finding_severity::error), "error") << ", "
      << operations::counted(count_findings(check, operations::finding_severity::warning), "warning") << ".\n";
}

int check_link(const link_arguments& arguments, const streams& to, admin_client& admin) {
  auto settings = mirror::convert_settings<metadata::link_settings>(arguments.settings());
  auto source = metadata::validate(settings).and_then(
      [&] { return open_source(arguments.connection, settings.source, settings.source_config); });
  if (!source)
    return report_usage(to, source.error());
  std::optional<progress> shown{std::in_place, to.err, arguments.shows_progress};
  operations::link_check check{(*source)->admin(), admin, std::move(settings), &*shown};
  auto done = operations::run_link_checks(check);
  shown.reset();
  if (!done)
    return report(to, done.error());
  std::ranges::sort(check.findings, {},
                    [](const auto& one) { return std::tie(one.severity, one.kind, one.subject, one.message); });
  if (arguments.is_json)
    to.out << to_line(link_check_json(check));
  else
    print_link_check(to.out, check);
  return count_findings(check, operations::finding_severity::error) == 0 ? exit_done : exit_failed;
}

} // namespace

void add_link_check(CLI::App& family, invocation& chosen) {
  auto check = add_client_command(
      family, chosen, "check",
      "Report what a link with these settings would not carry over. Changes nothing. Fails if it could\n"
      "not copy a selected topic.",
      "  troupe link check --source kafka1:9092 --source-config client.properties --topics 'orders.*'\n", check_link);
  add_link_settings_options(*check.app, *check.arguments);
  check->get_option("--source")->required();
  check->get_option("--source-config")
      ->description("A client.properties file on this machine with the source's TLS and SASL settings")
      ->type_name("FILE");
  add_json_flag(*check.app, check.arguments->is_json, "Print one JSON object");
  add_progress_flag(*check.app, check.arguments->shows_progress);
}

} // namespace troupe::command
