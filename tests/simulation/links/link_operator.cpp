#include "tests/simulation/links/link_operator.hpp"

#include "actors/admin_client/link_admin.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/metadata/link_queries.hpp"

#include <nlohmann/json.hpp>
#include <spdlog/spdlog.h>

namespace troupe::simulation::cluster {

namespace {

/// The lowest log start among that cluster's copies of each partition.
std::map<place, std::int64_t> starts_in(const census& copies, const std::string& cluster) {
  std::map<place, std::int64_t> starts;
  for (const auto& one : copies)
    if (one.cluster == cluster && (!starts.contains(one.where) || one.from < starts.at(one.where)))
      starts[one.where] = one.from;
  return starts;
}

} // namespace

std::string link_operator::run(const std::string& name, const std::function<result<void>(admin_client&)>& operation) {
  link_.is_repairing = name == "repair";
  auto problem = driver_.operate(link_.mirror, "link " + name, operation);
  link_.is_repairing = false;
  follow_advice(problem);
  return problem;
}

std::string link_operator::configure(metadata::link_action action) {
  const auto& drawn = *driver_.drawn.link;
  wire::link_settings_fields settings{.topics = {".*"}, .excluded_topics = {unlinked_topics}, .groups = {".*"}};
  for (const auto& node : link_.source.drawn.nodes)
    for (const auto& listener : node.listeners)
      settings.source += fmt::format("{}{}:{}", settings.source.empty() ? "" : ",", listener.host, listener.port);
  settings.bytes_per_second = has_lifted_rate_limit_ ? 0 : drawn.bytes_per_second;
  settings.keeps_deleted = drawn.keeps_deleted;
  settings.sync_interval_ms = drawn.sync_interval_ms;
  const auto is_new = action == metadata::link_action::create;
  std::string advice;
  auto problem = run(is_new ? "create" : "alter", [&](admin_client& admin) {
    auto done = admin_requests::alter_link(admin, action, {.name = link_.name, .settings = settings});
    for (const auto& message :
         done&& is_new ? operations::first_round_of(admin, whole()).problems : std::vector<mirror::problem>{})
      advice += message.text();
    return done;
  });
  follow_advice(advice);
  return problem;
}

std::string link_operator::set_paused(bool is_paused) {
  return run(is_paused ? "pause" : "resume", [&](admin_client& admin) {
    return operations::read_link(admin, whole())
        .and_then([&](const auto& now) { return operations::set_link_paused(admin, whole(), now, is_paused, false); })
        .transform([](const auto&) {});
  });
}

std::string link_operator::change(const std::string& name, metadata::link_action action) {
  const auto restarts = action == metadata::link_action::repair || action == metadata::link_action::restart;
  const auto before = restarts ? driver_.take_census() : census{};
  result<operations::link_change> plan;
  auto problem = run(name, [&](admin_client& admin) {
    if (restarts)
      plan = operations::plan_link_restart(admin, whole(), action, poller(admin));
    else if (action == metadata::link_action::remove)
      plan = operations::plan_link_deletion(admin, whole(), true);
    else
      plan = operations::read_link(admin, whole()).transform([&](const auto& now) {
        return operations::plan_link_failover(admin, whole(), now);
      });
    if (plan && strings::join(plan->losses.warnings, " ").find("could not be checked") != std::string::npos)
      plan = fail(errc::busy, "the operator waits for a complete plan");
    return plan.and_then([&](const auto& shown) { return operations::apply_link_change(admin, shown, poller(admin)); });
  });
  if (plan) {
    follow_advice(strings::join(plan->losses.warnings, " "));
    accept(*plan, before);
    driver_.check_copies("after `link " + name + "`");
  }
  return problem;
}

void link_operator::accept(const operations::link_change& plan, const census& before) {
  spdlog::info("{}", operations::losses_json(plan.losses).dump());
  // The command says that a transaction whose marker it discards may change its outcome.
  auto decided_at = [&](const place& where, std::int64_t at) {
    auto last = at;
    for (const auto& one : before)
      if (one.cluster == link_.mirror.drawn.name && one.where == where && one.records->contains(at))
        last = std::max(last, one.records->at(at).marker_at);
    return last;
  };
  auto& records = driver_.world.records;
  for (const auto& loss : plan.losses.losses)
    if (loss.is_discarded)
      records.discard(
          link_.mirror.drawn.name,
          [&](const place& where, std::int64_t at) {
            return where == place{loss.topic, loss.partition} && (loss.until < 0 || at < loss.until)
                   && decided_at(where, at) >= loss.from;
          },
          cluster::loss::link_cut);
    else if (plan.action == metadata::link_action::restart)
      link_.named_gaps[{loss.topic, loss.partition}][loss.from] = loss.until;
  for (const auto& [where, start] : starts_in(before, link_.source.drawn.name))
    for (const auto& warning : plan.losses.warnings)
      if (warning.starts_with(where.topic + " loses its oldest"))
        records.deleting(link_.mirror.drawn.name, where, start, 0);
  for (const auto& one : plan.groups.offsets)
    if (one.group == moving_group && place{one.topic, one.partition.value()} == place{linked_topic, 0}
        && one.after == no_offset)
      link_.has_moved = false;
  for (const auto& topic : plan.losses.copied_again) {
    link_.named_as_copied_again.insert(topic);
    records.discard(
        link_.mirror.drawn.name, [&](const place& where, std::int64_t) { return where.topic == topic; },
        loss::link_cut);
  }
}

void link_operator::follow_advice(const std::string& text) {
  auto& at = link_.mirror;
  if (text.find("schema_registry_listener") != std::string::npos && at.drawn.nodes.front().has_schema_registry()) {
    driver_.note("operator: restarts the nodes without the registry");
    for (auto& node : at.drawn.nodes)
      node.schema_registry_listener = "off";
    for (auto* node : at.present_nodes()) {
      driver_.await("a whole cluster", [&] { return at.faults.what_is_missing(); });
      at.faults.crash(node->number(), false, 1);
    }
  }
  const std::string advice = "-o cleanup.policy=";
  if (auto found = text.find(advice); found != std::string::npos) {
    found += advice.size();
    let_expire(at);
    driver_.with_admin(at, [&](admin_client& admin) {
      auto policy = text.substr(found, text.find('`', found) - found);
      static_cast<void>(admin.alter_configs({.name = expiring_topic}, {{"cleanup.policy", policy}}));
    });
  }
}

std::optional<mirror::link_status> link_operator::status() {
  std::optional<mirror::link_status> found;
  driver_.with_admin(link_.mirror, [&](admin_client& admin) {
    if (auto described = admin_requests::describe_link(admin, link_.name))
      found = std::move(*described);
  });
  return found;
}

void link_operator::create() {
  driver_.await("the creation of link " + link_.name,
                [this] { return exists() ? "" : "it is missing: " + configure(metadata::link_action::create); });
}

std::string link_operator::check_offers(const std::vector<metadata::topic_ptr>& promoted) {
  auto now = status().value_or(mirror::link_status{});
  for (const auto& topic : promoted) {
    auto found = std::ranges::find(now.topics, topic->name, &mirror::topic_status::name);
    if (found == now.topics.end() || !found->restart)
      return "no offer for " + topic->name;
    const auto& shown = found->restart->promoted_offsets;
    for (std::size_t i = 0; i < topic->partitions.size(); ++i)
      if (auto at = topic->partitions[i].mirror->promoted_at.value(); at >= 0 && (i >= shown.size() || shown[i] != at))
        return fmt::format("the offer for {}-{} does not show offset {}", topic->name, i, at);
  }
  return {};
}

void link_operator::fail_back(const link_checker& forward) {
  link_.allow_discards();
  driver_.check_copies("before a failback");
  driver_.await("the failback", [&]() -> std::string {
    auto promoted = metadata::topics_of_link(link_.source.image(), forward.name);
    std::erase_if(promoted, [this](const auto& topic) { return image().find_topic(topic->name)->is_mirror(); });
    if (promoted.empty())
      return {};
    auto problem = check_offers(promoted);
    return problem.empty() ? "it is not done: " + change("failback", metadata::link_action::restart) : problem;
  });
}

void link_operator::delete_mirror(const std::string& topic) {
  link_.named_as_copied_again.insert(topic);

  driver_.world.records.discard(
      link_.mirror.drawn.name, [&](const place& where, std::int64_t) { return where.topic == topic; }, std::nullopt);
  driver_.await_admin(link_.mirror, "the deletion of the mirror " + topic,
                      [&, id = image().find_topic(topic)->id](admin_client& admin) {
                        auto deleted = image().find_topic(id) ? admin.delete_topic(topic) : result<void>{};
                        follow_advice(deleted ? "" : deleted.error().message());
                        return deleted;
                      });
}

void link_operator::resume() {
  driver_.await("the link to resume", [this] {
    return image().find_link(link_.name)->is_paused ? "it is paused: " + set_paused(false) : "";
  });
}

void link_operator::lift_rate_limit() {
  has_lifted_rate_limit_ = true;
  if (image().find_link(link_.name)->settings.bytes_per_second > 0)
    configure(metadata::link_action::alter);
}

std::string link_operator::summary() {
  auto now = status();
  if (!now)
    return "the link has no status";
  std::string text = now->problems.empty() ? "the link reports no problem" : "the link reports:";
  for (const auto& one : now->problems)
    text += " [" + one.text() + "]";
  return text;
}

bool link_operator::reports_failure_of(const std::string& topic) {
  auto round = status().value_or(mirror::link_status{}).link.sync.value_or(wire::link_sync_report{});
  return std::ranges::any_of(round.topics, [&](const auto& one) { return one.name == topic && one.has_failed; });
}

void link_operator::tend() {
  if (image().find_link(link_.name)->is_paused)
    set_paused(false);
  auto has_failed = false;
  for (const auto& topic : metadata::topics_of_link(image(), link_.name)) {
    if (link_.follows_disaster && topic->is_mirror() && !link_.source.known.find(topic->name)
        && !link_.source.image().find_topic(topic->name))
      delete_mirror(topic->name);                     // the disaster took its source
    const auto source = link_.source.faults.newest(); // the commands below let time pass, which replaces it
    const auto* original = source->find_topic(topic->name);
    if (original && topic->is_mirror() && original->partitions.size() < topic->partitions.size()
        && original->id == topic->mirror->source_topic && reports_failure_of(topic->name))
      driver_.with_admin(link_.source, [&](admin_client& admin) {
        static_cast<void>(admin.create_partitions({{topic->name, std::ssize(topic->partitions)}}));
      });
    auto discards = original && original->id != topic->mirror->source_topic;
    for (const auto& one : topic->partitions) {
      has_failed |= topic->is_mirror() && (one.mirror->failure || discards);
      discards |= one.mirror->failure && one.mirror->failure.fault != metadata::mirror_fault::records_lost;
    }
    if (discards && topic->is_mirror())
      link_.allow_discards();
  }
  if (has_failed)
    change("repair", metadata::link_action::repair);
}

void link_operator::check_status() {
  auto round = status().value_or(mirror::link_status{}).link.sync.value_or(wire::link_sync_report{});
  if (round.is_another_cluster)
    driver_.world.report.fail(outcome::correctness, "link " + link_.name + " reports another cluster without a cause");
  for (const auto& topic : round.topics)
    if (const auto* local = image().find_topic(topic.name);
        topic.has_failed && !link_.follows_disaster && (!local || &link_.mirror == &driver_.second())
        && !(topic.name == expiring_topic && driver_.drawn.link->keeps_deleted))
      driver_.world.report.fail(outcome::correctness, "link " + link_.name + " reports without a cause that "
                                                          + topic.name + " has failed: " + topic.problem);
}

std::string link_operator::find_mirror() const {
  for (const auto& topic : metadata::topics_of_link(image(), link_.name))
    if (topic->is_mirror())
      return fmt::format("{} is in state {}", topic->name, static_cast<int>(topic->mirror->state));
  return {};
}

void link_operator::promote() {
  auto attempt = [this](admin_client& admin) {
    auto watch = poller(admin);
    return operations::plan_promotion(admin, whole(), watch, false).and_then([&](const auto& plan) -> result<void> {
      std::string obstacles;
      for (const auto& one : plan.obstacles)
        obstacles += one.text() + ". ";
      if (!obstacles.empty())
        return fail(errc::busy, obstacles);
      auto closing = poller(admin);
      return operations::close_mirrors(admin, whole(), metadata::link_action::promote, plan.topics, closing)
          .and_then([&] { return closing.await_round(); });
    });
  };
  driver_.await("a promotion to be accepted", [&]() -> std::string {
    if (image().find_link(link_.name)->is_promoted)
      return {};
    tend();
    return "it is not: " + run("promote", attempt);
  });
  driver_.await("the promotion", [this] { return find_mirror(); });
}

void link_operator::fail_over() {
  driver_.await("the failover", [this] {
    return image().find_link(link_.name)->is_promoted
               ? find_mirror()
               : "it is not accepted: " + change("failover", metadata::link_action::failover);
  });
}

void link_operator::remove() {
  driver_.await("the deletion of link " + link_.name,
                [this] { return exists() ? "it is there: " + change("delete", metadata::link_action::remove) : ""; });
}

} // namespace troupe::simulation::cluster
