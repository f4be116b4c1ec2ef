#include "actors/operations/link/link_closing.hpp"

#include "runtime/mirror/report/promotion.hpp"
#include <set>

#include <nlohmann/json.hpp>

namespace troupe::operations {

namespace {

result<void> prepare_promotion(admin_client& admin, const link_selection& link, link_poller& watch) {
  auto read = watch.await([](const auto&) { return true; }).and_then([&] {
    return check_link_selection(watch.status(), link.patterns);
  });
  if (!read)
    return read;
  // Waiting is no use to a user who may not promote. Other obstacles are reported later, in more detail.
  auto allowed =
      admin_requests::alter_link(admin, metadata::link_action::promote, {.name = link.name, .validate_only = true});
  return !allowed && allowed.error() == errc::permission_denied ? allowed : result<void>{};
}

result<std::vector<mirror::problem>> await_promotable(link_poller& watch, bool checks_once) {
  if (watch.status().link.is_paused)
    return mirror::promotion_obstacles(watch.status(), watch.status());
  std::vector<mirror::problem> obstacles;
  auto round = watch.await_round();
  while (round) {
    auto first = watch.status();
    if (round = watch.await_round(); !round)
      break;
    obstacles = mirror::promotion_obstacles(first, watch.status());
    if (obstacles.empty() || checks_once || std::ranges::any_of(obstacles, &mirror::problem::has_failed))
      return obstacles;
    watch.waits_for("waiting: " + obstacles.front().text());
  }
  if (obstacles.empty() && !watch.status().has_complete_round())
    obstacles = mirror::promotion_obstacles(watch.status(), watch.status());
  if (round.error() == errc::timed_out && !obstacles.empty())
    return obstacles;
  return fail(std::move(round));
}

} // namespace

result<promotion_plan> plan_promotion(admin_client& admin, const link_selection& link, link_poller& watch,
                                      bool checks_once) {
  if (auto allowed = prepare_promotion(admin, link, watch); !allowed)
    return fail(std::move(allowed));
  const auto& status = watch.status();
  auto is_closed = [&](const mirror::topic_status& topic) {
    return topic.state == mirror::topic_state::promoted || (topic.is_closing() && !checks_once);
  };
  auto has_begun = !status.topics.empty() && std::ranges::all_of(status.topics, is_closed);
  return (has_begun ? std::vector<mirror::problem>{} : await_promotable(watch, checks_once))
      .transform([&](const auto& obstacles) {
        auto topics = mirror::plan_failover(status).topics;
        return promotion_plan{topics, obstacles, status.link.sync.value_or(wire::link_sync_report{}).notes,
                              topics.empty() && (status.link.is_promoted || !link.patterns.empty())};
      });
}

nlohmann::ordered_json losses_json(const mirror::loss_plan& plan) {
  using nlohmann::ordered_json;
  auto rows = ordered_json::array();
  for (const auto& loss : plan.losses)
    rows.push_back({{"topic", loss.topic},
                    {"partition", loss.partition},
                    {"from", loss.from},
                    {"until", loss.until < 0 ? ordered_json() : ordered_json(loss.until)},
                    {"is_discarded", loss.is_discarded},
                    {"reason", loss.reason}});
  return rows;
}

result<void> request_closing(admin_client& admin, const link_selection& link, metadata::link_action action,
                             const std::vector<std::string>& topics, bool validate_only) {
  if (topics.empty() && !link.patterns.empty()) // an empty list would mean the whole link
    return {};
  return admin_requests::alter_link(
      admin, action,
      {.name = link.name, .topics = link.patterns.empty() ? link.patterns : topics, .validate_only = validate_only});
}

result<void> close_mirrors(admin_client& admin, const link_selection& link, metadata::link_action action,
                           const std::vector<std::string>& topics, link_poller& watch) {
  auto sent = request_closing(admin, link, action, topics, false);
  if (!sent)
    return sent;
  const std::set<std::string> awaited{topics.begin(), topics.end()};
  watch.waits_for("waiting for the topics to become writable");
  auto closed = watch.await([&](const mirror::link_status& now) {
    return std::ranges::none_of(now.topics, [&](const mirror::topic_status& topic) {
      return topic.is_mirror && (link.patterns.empty() || awaited.contains(topic.name));
    });
  });
  if (closed || closed.error() != errc::timed_out)
    return closed;
  if (!watch.status().problems.empty())
    closed.error().detail += " (" + watch.status().problems.front().text() + ')';
  closed.error().detail += "; that continues in the background: see `troupe link status " + link.name + '`';
  return closed;
}

} // namespace troupe::operations
