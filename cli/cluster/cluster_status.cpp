#include "cli/cluster/cluster_status.hpp"

#include "cli/common/json.hpp"
#include "cli/common/progress.hpp"
#include "cli/common/text_table.hpp"
#include "config/text/quantity.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"

#include <algorithm>
#include <map>

namespace troupe::command {

namespace {

std::string size_text(std::int64_t bytes) { return operations::bytes_for_people(static_cast<double>(bytes)); }

std::string disk_text(const operations::disk_status& disk) {
  auto text = size_text(disk.record_bytes) + " of records in " + disk.directory;
  if (disk.total_bytes > 0)
    text += ", " + size_text(disk.usable_bytes) + " of " + size_text(disk.total_bytes) + " free";
  if (disk.is_cordoned)
    text += ", cordoned";
  return disk.moving_in > 0 ? text + ", " + operations::counted(disk.moving_in, "replica") + " moving in" : text;
}

/// Days, hours and minutes, as far as they matter.
std::string uptime_text(std::int64_t uptime_ms) {
  constexpr std::int64_t second_ms = 1000;
  constexpr std::int64_t minute_ms = 60 * second_ms;
  constexpr std::int64_t day_ms = 24 * 60 * minute_ms;
  auto unit = uptime_ms >= day_ms ? 60 * minute_ms : uptime_ms >= 60 * minute_ms ? minute_ms : second_ms;
  auto rounded = uptime_ms - uptime_ms % unit;
  std::string text;
  for (auto [size, name] : {std::pair{day_ms, "d"}, {60 * minute_ms, "h"}, {minute_ms, "m"}, {second_ms, "s"}}) {
    if (rounded >= size)
      text += (text.empty() ? "" : " ") + std::to_string(rounded / size) + name;
    rounded %= size;
  }
  return text.empty() ? "0s" : text;
}

std::string admin_text(const operations::admin_status& admin) {
  auto text =
      admin.address + "  " + (admin.is_live ? "live" : "not live") + ", " + (admin.is_ready ? "ready" : "not ready");
  if (!admin.version.empty())
    text += ", version " + admin.version;
  return admin.uptime_ms < 0 ? text : text + ", up " + uptime_text(admin.uptime_ms);
}

/// One row for each release, so two during a rollout.
void add_program_rows(const std::vector<operations::program_status>& programs, text_table& table) {
  std::map<std::string, std::vector<std::string>> nodes_by_version;
  for (const auto& one : programs)
    nodes_by_version[one.version].push_back(one.name.empty() ? std::to_string(one.node) : one.name);
  for (const auto& [version, nodes] : nodes_by_version)
    table.row({"program", printable((version.empty() ? "no version" : version) + " on " + strings::join(nodes, ", "))});
}

json program_as_json(const operations::program_status& program) {
  json line{{"node", program.node}, {"name", program.name}};
  if (!program.version.empty())
    line["version"] = program.version;
  return line;
}

json disk_as_json(const operations::disk_status& disk) {
  json line{{"directory", disk.directory},
            {"record_bytes", disk.record_bytes},
            {"cordoned", disk.is_cordoned},
            {"moving_in", disk.moving_in}};
  if (disk.total_bytes >= 0)
    line.update({{"total_bytes", disk.total_bytes}, {"usable_bytes", disk.usable_bytes}});
  return line;
}

json node_as_json(const operations::node_status& node) {
  json line{{"node", node.id},
            {"host", node.host},
            {"port", node.port},
            {"fenced", node.is_fenced},
            {"disks", json_array(node.disks, disk_as_json)}};
  if (!node.sickness.empty())
    line["sickness"] = {{"cause", node.sickness_cause}, {"message", node.sickness}};
  return line;
}

json admin_as_json(const operations::admin_status& admin) {
  json line{{"address", admin.address}, {"live", admin.is_live}, {"ready", admin.is_ready}};
  if (!admin.version.empty())
    line["version"] = admin.version;
  if (admin.uptime_ms >= 0)
    line["uptime_ms"] = admin.uptime_ms;
  line["restarting"] = admin.restarting;
  return line;
}

} // namespace

std::string status_as_text(const operations::cluster_status& status) {
  auto problems = operations::problems_of(status);
  text_table table;
  table.row({"cluster", status.cluster_id + ", controller "
                            + (status.controller < 0 ? "none" : std::to_string(status.controller))});
  if (status.controller < 0)
    table.row({"note", "without a controller, the nodes and topics below are the last known state"});
  for (auto& node : status.nodes) {
    table.row({"node " + std::to_string(node.id), operations::address_of(node) + (node.is_fenced ? "  fenced" : "")
                                                      + (node.sickness.empty() ? "" : "  sick")});
    for (auto& disk : node.disks)
      table.row({"", disk_text(disk)});
  }
  for (auto& node : status.missing)
    table.row({"node " + std::to_string(node.id), operations::address_of(node) + "  offline"});
  table.row({"topics", operations::counted(status.topics, "topic") + ", "
                           + operations::counted(status.partitions, "partition") + ", "
                           + std::to_string(status.leaderless.count) + " without a leader, "
                           + std::to_string(status.under_replicated.count) + " under-replicated"});
  add_program_rows(status.programs, table);
  table.row({"admin", status.admin ? admin_text(*status.admin) : "unreachable, so corruption was not checked"});
  for (const auto& warning : operations::warnings_of(status))
    table.row({"warning", warning});
  for (const auto& reason : status.waiting)
    table.row({"waiting", reason});
  table.row({"health", problems.empty() ? "good" : operations::counted(problems.size(), "problem")});
  return table.str();
}

std::string status_as_json(const operations::cluster_status& status) {
  auto problems = operations::problems_of(status);
  json line{{"healthy", problems.empty()},
            {"cluster", status.cluster_id},
            {"controller", status.controller},
            {"nodes", json_array(status.nodes, node_as_json)},
            {"topics", status.topics},
            {"partitions", status.partitions},
            {"leaderless", status.leaderless.count},
            {"under_replicated", status.under_replicated.count}};
  if (status.admin)
    line["admin"] = admin_as_json(*status.admin);
  if (!status.programs.empty())
    line["programs"] = json_array(status.programs, program_as_json);
  line["problems"] = problems;
  if (auto warnings = operations::warnings_of(status); !warnings.empty())
    line["warnings"] = warnings;
  if (!status.waiting.empty())
    line["waiting"] = status.waiting;
  return dump(line);
}

} // namespace troupe::command
