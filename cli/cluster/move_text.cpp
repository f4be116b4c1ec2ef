#include "cli/cluster/move_text.hpp"

#include "cli/common/node_list_text.hpp"
#include "cli/common/progress.hpp"
#include "cli/common/text_table.hpp"

#include <algorithm>

namespace troupe::command {

namespace {

std::string time_left_text(std::int64_t left_ms) {
  auto seconds = (left_ms + 999) / 1000;
  if (seconds < 120)
    return std::to_string(seconds) + "s";
  auto minutes = (seconds + 30) / 60;
  return (minutes < 60 ? "" : std::to_string(minutes / 60) + "h ") + std::to_string(minutes % 60) + "m";
}

std::string copied_text(const wire::move_report::move& move) {
  if (move.size_bytes <= 0)
    return "-";
  auto size = static_cast<double>(move.size_bytes);
  return std::to_string(static_cast<int>(static_cast<double>(move.copied_bytes) * 100 / size)) + "% of "
         + operations::bytes_for_people(size);
}

std::string nodes_or_dash(const std::vector<std::int32_t>& nodes) {
  return nodes.empty() ? "-" : node_list_text(nodes);
}

} // namespace

std::string balancer_summary(const wire::move_report& report) {
  auto text = report.state == "moving" ? "" : report.state + (report.reason.empty() ? "" : ": " + report.reason);
  if (report.moving == 0 && report.state != "moving")
    return text;
  text += (text.empty() ? "moving " : "; moving ") + operations::counted(report.moving, "partition");
  if (report.queued > 0)
    text += ", about " + operations::with_commas(static_cast<std::uint64_t>(report.queued)) + " more to follow";
  if (report.bytes_left > 0)
    text += ", " + operations::bytes_for_people(static_cast<double>(report.bytes_left)) + " to copy";
  if (auto stalled = std::ranges::count_if(report.moves, [](const auto& move) { return !move.obstacle.empty(); }))
    text += ", " + operations::with_commas(static_cast<std::uint64_t>(stalled)) + " stalled";
  return report.time_left_ms > 0 ? text + ", about " + time_left_text(report.time_left_ms) + " left" : text;
}

std::string move_report_text(const wire::move_report& report) {
  text_table facts;
  facts.row({"balancer", balancer_summary(report)});
  for (const auto& broker : report.drained)
    facts.row(
        {"broker " + std::to_string(broker.node),
         broker.replicas == 0 ? "drained" : "draining, " + operations::counted(broker.replicas, "replica") + " left"});
  for (const auto& topic : report.pinned)
    facts.row({"pinned", topic.name + ": " + node_list_text(topic.partitions)});
  if (report.moves.empty())
    return facts.str();
  text_table moves;
  moves.row({"PARTITION", "FROM", "TO", "CAUSE", "COPIED", "TIME LEFT"});
  for (const auto& move : report.moves) {
    auto left = move.time_left_ms < 0 ? "-" : time_left_text(move.time_left_ms);
    moves.row({move.topic + '-' + std::to_string(move.partition), nodes_or_dash(move.removing),
               nodes_or_dash(move.adding), move.cause, copied_text(move),
               move.obstacle.empty() ? left : "stalled: " + move.obstacle});
  }
  auto unlisted = report.moving - std::ssize(report.moves);
  return facts.str() + '\n' + moves.str()
         + (unlisted > 0 ? "and " + operations::counted(unlisted, "other move") + '\n' : "");
}

} // namespace troupe::command
