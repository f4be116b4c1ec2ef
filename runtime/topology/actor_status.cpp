#include "runtime/topology/actor_status.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/metadata/actor_secrets.hpp"
#include "runtime/metadata/own_type.hpp"

#include <algorithm>
#include <set>

#include <nlohmann/json.hpp>

namespace troupe::topology {

namespace {

/// Fewer may be a record on its way to the dead-letter topic, or a node that has just died.
constexpr std::uint64_t restarts_of_a_problem = 5;

struct placed_instance {
  std::string node = {}; ///< empty: no node runs it
  worker::instance_status status = {};

  std::string state() const { return std::string{node.empty() ? "unassigned" : name(status.state)}; }
};

std::multimap<std::int32_t, placed_instance> instances_of(const std::string& actor,
                                                          const std::vector<worker::node_report>& workers) {
  std::multimap<std::int32_t, placed_instance> all;
  for (auto& host : workers)
    for (auto& status : host.instances)
      if (status.actor == actor)
        all.emplace(status.instance, placed_instance{host.name, status});
  return all;
}

nlohmann::ordered_json standby_rows(const std::string& actor, const std::vector<worker::node_report>& workers) {
  std::multimap<std::int32_t, nlohmann::ordered_json> by_instance;
  for (auto& host : workers)
    for (auto& status : host.standbys)
      if (status.actor == actor)
        by_instance.emplace(
            status.instance,
            nlohmann::ordered_json{{"standby_of", status.instance},
                                   {"node", host.name},
                                   {"state", status.state == worker::instance_state::running ? "warm" : "restoring"},
                                   {"last_error", status.last_error}});
  auto rows = nlohmann::ordered_json::array();
  for (auto& [instance, row] : by_instance)
    rows.push_back(std::move(row));
  return rows;
}

std::string missing_host(const metadata::actor_definition& actor, const std::vector<worker::node_report>& workers) {
  auto can_host = [&](auto& host) {
    return std::ranges::count(has_own_type(actor) ? host.own_types : host.types, actor.type) > 0
           && may_run_on(actor, host.name);
  };
  return std::ranges::any_of(workers, can_host) ? "" : "none of its nodes is running with the type " + actor.type;
}

std::string describe_stall(const worker::record_id& next, const worker::instance_status& status) {
  const auto& cause = status.slow_call.empty() ? status.last_error : status.slow_call;
  return "has made no progress at " + next.to_string() + " for over a minute" + (cause.empty() ? "" : ": " + cause)
         + "; see `troupe actor describe " + status.actor + "`";
}

std::string skipping_advice(const worker::instance_status& status) {
  return status.blocked_at ? "; fix the cause, or give that up with `troupe actor skip " + status.actor + "`" : "";
}

std::string awaited_by(const worker::instance_status& status, bool is_input_handled) {
  const auto needs_input = status.watermark_ms >= 0 && status.timers > 0 && is_input_handled;
  return status.waits_for.empty() && needs_input ? "a newer record" : status.waits_for;
}

/// For an instance_status::waits_for that names an actor.
std::string releasing_advice(std::string_view obstacle) {
  constexpr std::string_view prefix = "actor '";
  if (!obstacle.starts_with(prefix))
    return {};
  const std::string name{obstacle.substr(prefix.size(), obstacle.size() - prefix.size() - 1)};
  return ". If " + name + " is stuck on a record, `troupe actor skip " + name
         + "` releases both; if it is paused, `troupe actor resume " + name + "` does";
}

} // namespace

std::vector<std::string> actor_problems(const std::vector<worker::node_report>& workers,
                                        const std::map<std::string, metadata::actor_definition>& actors,
                                        const trait_lookup& traits_of) {
  std::map<std::string, std::string> by_actor;
  std::map<std::string, std::string> gaps;
  for (const auto& host : workers)
    for (const auto& status : host.instances) {
      auto subject = status.instance == worker::no_instance ? "" : "instance " + std::to_string(status.instance) + " ";
      if (status.state == worker::instance_state::failed)
        by_actor.emplace(status.actor, subject + "has failed: " + status.last_error);
      else if (status.is_state_lost || status.needs_operator)
        by_actor.emplace(status.actor, subject + "cannot continue: " + status.last_error);
      else if (status.state == worker::instance_state::restarting && status.restarts >= restarts_of_a_problem)
        by_actor.emplace(status.actor, subject + "keeps failing: " + status.last_error + skipping_advice(status));
      else if (status.stalled_input)
        by_actor.emplace(status.actor, subject + describe_stall(*status.stalled_input, status));
      else if (status.input_gaps > 0)
        gaps.emplace(status.actor,
                     subject + "has missed input that was deleted before it was read; `troupe actor describe "
                         + status.actor + "` has details, and `troupe actor restart " + status.actor + "` clears this");
    }
  for (const auto& [name, actor] : actors)
    if (auto reason = missing_host(actor, workers); !reason.empty() && !actor.paused)
      by_actor.emplace(name, reason
                                 + (traits_of && traits_of(actor).value_or(handler_traits{}).runs_script
                                        ? "; start a node with allow_scripts = true"
                                        : "; start a program that has it, without --no-actors"));
  by_actor.merge(gaps);
  std::vector<std::string> problems;
  for (const auto& [actor, text] : by_actor)
    problems.push_back("actor " + actor + ": " + text);
  return problems;
}

std::vector<std::string> actor_warnings(const std::vector<worker::node_report>& workers,
                                        const metadata::actor_definition& actor, std::int64_t wall_ms,
                                        const handler_traits& traits) {
  worker::instance_status sum;
  for (const auto& [number, one] : instances_of(actor.name, workers)) {
    const auto& status = one.status;
    sum.dropped_late_records += status.dropped_late_records;
    if (sum.problem.empty())
      sum.problem = status.problem;
    if (!status.waits_for.empty() && status.waits_since_ms <= wall_ms - worker::progress_patience_ms)
      sum.waits_for = status.waits_for;
    sum.expired_calls += status.expired_calls;
    sum.rescale_backlog = std::max(sum.rescale_backlog, status.rescale_backlog);
    if (status.failing_calls > 0 && status.failing_since_ms <= wall_ms - worker::progress_patience_ms) {
      sum.failing_calls += status.failing_calls;
      sum.call_error = status.call_error;
    }
    if (status.waiting_keys > 0 && status.waiting_since_ms <= wall_ms - worker::progress_patience_ms) {
      sum.waiting_keys += status.waiting_keys;
      sum.last_error = status.last_error;
    }
  }
  std::vector<std::string> warnings;
  auto warn = [&](auto count, const std::string& what, const std::string& advice) {
    if (count > 0)
      warnings.push_back("actor " + actor.name + " " + what + " (" + std::to_string(count) + ")" + advice);
  };
  if (actor.retiring)
    warnings.push_back("actor " + actor.name + " handles nothing, because its deletion has begun; if that was "
                       + "interrupted, run `troupe actor delete " + actor.name + "` or `troupe actor resume "
                       + actor.name + "`");
  if (actor.paused && !traits.pause_note.empty())
    warnings.push_back("actor " + actor.name + ": " + std::string{traits.pause_note});
  if (!sum.problem.empty())
    warnings.push_back("actor " + actor.name + ": " + sum.problem);
  if (!sum.waits_for.empty())
    warnings.push_back("actor " + actor.name + " has waited for " + sum.waits_for
                       + " for over a minute; see `troupe actor describe " + actor.name + "`"
                       + releasing_advice(sum.waits_for));
  const auto clearing = "; `troupe actor restart " + actor.name + "` clears this";
  warn(sum.dropped_late_records, "has dropped late records",
       ": raise `grace`, or set late_records = \"keep\"" + clearing);
  warn(sum.failing_calls, "has calls that keep failing",
       ": " + sum.call_error + "; see `troupe actor calls " + actor.name + "`");
  warn(sum.expired_calls, "has given up calls at their deadline", clearing);
  warn(sum.waiting_keys, "has keys that keep waiting for a retry", ": " + sum.last_error);
  warn(sum.rescale_backlog, "has a backlog from before its rescale", ", which newer input waits for");
  return warnings;
}

std::string actor_endpoint(const metadata::actor_definition& actor, const handler_traits& traits) {
  const auto configs = masked_configs(actor);
  std::vector<std::string> parts;
  for (const auto option : traits.endpoint_options)
    if (const auto found = configs.find(std::string{metadata::actor_option_prefix}.append(option));
        found != configs.end())
      parts.push_back(found->second);
  return strings::join(parts, " ");
}

nlohmann::ordered_json actor_status(const metadata::actor_definition& actor,
                                    const std::vector<worker::node_report>& workers,
                                    const result<lag_by_instance>& lags) {
  using json = nlohmann::ordered_json;
  auto instances = instances_of(actor.name, workers);
  auto last_error = lags ? missing_host(actor, workers) : "cannot read the lag: " + lags.error().detail;
  auto expect = [&](std::int32_t number) {
    if (number != worker::no_instance && !instances.contains(number) && !instances.contains(worker::no_instance))
      instances.emplace(number, placed_instance{});
  };
  for (std::int32_t number = 0; actor.is_queue() && number < actor.instances; ++number)
    expect(number);
  std::int64_t total_lag = 0;
  if (lags)
    for (auto [number, lag] : *lags) {
      total_lag += lag;
      expect(number);
    }
  auto rows = json::array();
  std::set<std::string> nodes;
  std::set<std::string> states;
  std::uint64_t restarts = 0;
  for (auto& [number, one] : instances) {
    auto& status = one.status;
    rows.push_back({{"instance", number == worker::no_instance ? json() : json(number)},
                    {"node", one.node},
                    {"state", one.state()},
                    {"lag", lags && lags->contains(number) ? json(lags->at(number)) : json()},
                    {"handled", status.handled},
                    {"dead_letters", status.dead_letters},
                    {"store_bytes", status.store_bytes},
                    {"restarts", status.restarts},
                    {"last_error", status.last_error},
                    {"input_gaps", status.input_gaps},
                    {"timers", status.timers},
                    {"late_records", status.late_records},
                    {"watermark_ms", status.watermark_ms < 0 ? json() : json(status.watermark_ms)},
                    {"waits_for", awaited_by(status, lags && total_lag == 0)},
                    {"problem", status.problem},
                    {"gauges", status.gauges},
                    {"open_calls", status.open_calls},
                    {"oldest_call_ms", status.open_calls == 0 ? json() : json(status.oldest_call_ms)},
                    {"call_error", status.call_error},
                    {"stalled", status.stalled_input.has_value()},
                    {"state_lost", status.is_state_lost},
                    {"slow_call", status.slow_call.empty() ? json() : json(status.slow_call)},
                    {"version", one.node.empty() || number == worker::no_instance ? json() : json(status.version)},
                    {"blocked_at", status.blocked_at ? json{{"topic", status.blocked_at->topic},
                                                            {"partition", status.blocked_at->partition},
                                                            {"offset", status.blocked_at->offset}}
                                                     : json()}});
    nodes.insert(one.node);
    states.insert(one.state());
    restarts += status.restarts;
    if (!status.last_error.empty())
      last_error = status.last_error;
  }
  nodes.erase("");
  return {{"name", actor.name},
          {"type", actor.type},
          {"state", strings::join(states, ",")},
          {"nodes", nodes},
          {"lag", lags ? json(total_lag) : json()},
          {"restarts", restarts},
          {"last_error", last_error},
          {"configs", masked_configs(actor)},
          {"instances", rows},
          {"standbys", standby_rows(actor.name, workers)}};
}

} // namespace troupe::topology
