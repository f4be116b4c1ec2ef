#include "tests/simulation/links/link_operator.hpp"

#include "runtime/metadata/link_queries.hpp"
#include "runtime/mirror/descriptions.hpp"

#include <spdlog/fmt/fmt.h>

namespace troupe::simulation::cluster {

using metadata::link_action;

std::string link_operator::send(link_action action, std::vector<wire::restart_offer> restarts) {
  metadata::link_settings settings{.bytes_per_second = driver_.drawn.bytes_per_second,
                                   .keeps_deleted = driver_.drawn.keeps_deleted,
                                   .sync_interval_ms = driver_.drawn.sync_interval_ms};
  for (const auto& node : link_.source.drawn.nodes)
    for (const auto& listener : node.listeners)
      settings.source += fmt::format("{}{}:{}", settings.source.empty() ? "" : ",", listener.host, listener.port);
  wire::alter_link_request request{.action = static_cast<std::int8_t>(action),
                                   .name = link_.name,
                                   .settings = mirror::convert_settings<wire::link_settings_fields>(settings),
                                   .restarts = std::move(restarts),
                                   .timeout_ms = 2'500};
  auto response = driver_.client_at(link_.mirror).ask<wire::alter_link_response>({}, request);
  auto text = !response ? "no response" : error_name(response->error_code) + " " + response->error_message.value_or("");
  driver_.world.report.note(fmt::format("link {}: action {}: {}", link_.name, request.action, text));
  return text;
}

std::optional<wire::link_sync_report> link_operator::round_since(std::int64_t since_ms) {
  auto node = place_of_node(link_.mirror, metadata::coordinator_of_link(image(), link_.name));
  if (node < 0)
    return std::nullopt;
  auto elapsed_ms = driver_.world.clock.ms() - since_ms;
  auto response = driver_.client_at(link_.mirror)
                      .ask<wire::describe_links_response>({.leader_of = {}, .node = node, .insists = true},
                                                          wire::describe_links_request{link_.name});
  if (!response || response->links.empty() || !response->links[0].sync || response->links[0].sync->age_ms >= elapsed_ms)
    return std::nullopt;
  return response->links[0].sync;
}

void link_operator::create() {
  driver_.await("the creation of link " + link_.name,
                [this] { return image().find_link(link_.name) ? "" : send(link_action::create); });
}

void link_operator::fail_back(const link_checker& forward) {
  link_.allow_discards();
  driver_.await("the failback", [&]() -> std::string {
    auto promoted = metadata::topics_of_link(*link_.source.faults.newest(), forward.name);
    std::erase_if(promoted, [this](const auto& topic) { return image().find_topic(topic->name)->is_mirror(); });
    if (promoted.empty())
      return {};
    std::vector<wire::restart_offer> offers;
    auto round = round_since(0).value_or(wire::link_sync_report{});
    for (const auto& topic : promoted) {
      auto report = std::ranges::find(round.topics, topic->name, &wire::topic_sync_report::name);
      if (report == round.topics.end() || !report->restart)
        return "no offer for " + topic->name + (report == round.topics.end() ? "" : ": " + report->problem);
      offers.push_back(*report->restart);
      const auto& shown = offers.back().promoted_offsets;
      for (std::size_t i = 0; i < topic->partitions.size(); ++i)
        if (auto at = topic->partitions[i].mirror->promoted_at.value();
            at >= 0 && (i >= shown.size() || shown[i] != at))
          return fmt::format("the offer for {}-{} does not show offset {}", topic->name, i, at);
    }
    return send(link_action::restart, std::move(offers));
  });
}

void link_operator::tend() {
  if (image().find_link(link_.name)->is_paused)
    send(link_action::resume);
  auto has_failed = false;
  for (const auto& topic : metadata::topics_of_link(image(), link_.name))
    for (const auto& one : topic->partitions)
      has_failed |= topic->is_mirror() && one.mirror->failure;
  if (has_failed)
    send(link_action::repair);
}

void link_operator::check_status() {
  auto round = round_since(0).value_or(wire::link_sync_report{});
  if (round.is_another_cluster)
    driver_.world.report.fail(outcome::correctness, "link " + link_.name + " reports another cluster without a cause");
  for (const auto& topic : round.topics)
    if (const auto* local = image().find_topic(topic.name);
        topic.has_failed && (!local || &link_.mirror == &driver_.second))
      driver_.world.report.fail(outcome::correctness, "link " + link_.name + " reports without a cause that "
                                                          + topic.name + " has failed: " + topic.problem);
}

/// Empty once two rounds in a row have found the same ends on both sides, and no open transaction.
std::string link_operator::find_lag() {
  auto round = round_since(checked_at_ms_);
  if (!round)
    return "no new round";
  checked_at_ms_ = driver_.world.clock.ms();
  auto before = std::exchange(checked_ends_, {});
  if (!round->is_source_reachable || !round->problems.empty())
    return "the round is incomplete: " + (round->problems.empty() ? "" : round->problems.front());
  std::vector<wire::partition_ends> ends;
  for (const auto& topic : round->topics) {
    if (!topic.problem.empty())
      return topic.name + ": " + topic.problem;
    for (const auto& one : topic.partitions)
      if (ends.push_back(one);
          one.source_end < 0 || one.source_stable != one.source_end || one.local_end != one.source_end)
        return fmt::format("a partition of {} is at {} of {}, stable at {}", topic.name, one.local_end, one.source_end,
                           one.source_stable);
  }
  checked_ends_ = ends;
  return ends == before ? "" : "the ends must be confirmed";
}

std::string link_operator::find_mirror() const {
  for (const auto& topic : metadata::topics_of_link(image(), link_.name))
    if (topic->is_mirror())
      return fmt::format("{} is in state {}", topic->name, static_cast<int>(topic->mirror->state));
  return {};
}

void link_operator::promote() {
  checked_at_ms_ = driver_.world.clock.ms();
  driver_.await("a promotion to be accepted", [this]() -> std::string {
    if (image().find_link(link_.name)->is_promoted)
      return {};
    tend();
    auto lag = find_lag();
    return lag.empty() ? send(link_action::promote) : lag;
  });
  driver_.await("the promotion", [this] { return find_mirror(); });
}

void link_operator::fail_over() {
  driver_.await("the failover", [this] {
    return image().find_link(link_.name)->is_promoted ? find_mirror() : send(link_action::failover);
  });
}

void link_operator::remove() {
  driver_.await("the deletion of link " + link_.name,
                [this] { return image().find_link(link_.name) ? send(link_action::remove) : ""; });
}

} // namespace troupe::simulation::cluster
