// Runs a script_scenario live, as a backlog of hours, and through the steps of `troupe try`.
#pragma once

#include "actors/builtin/builtin_actors.hpp"
#include "actors/builtin/lua/lua_actor.hpp"
#include "actors/operations/actor/actor_replay.hpp"
#include "cli/try/local_topology.hpp"
#include "tests/integration/worker/recorded_cluster.hpp"
#include "tests/integration/worker/script_scenario.hpp"

namespace troupe::test::staged {

constexpr std::int64_t backlog_unit_ms = 600'000;

/// Returns the differences from the model.
inline std::string tried(const script_scenario& drawn) {
  const time_scale scale{.unit_ms = backlog_unit_ms, .start_ms = 1'800'000'000'000};
  const config::node_options node;
  const auto scripts = std::make_shared<builtin::lua::trial_settings>();
  application types;
  types.add("lua", builtin::lua_trial_type(scripts, node));
  add_builtin_actors(types, node);
  const auto real_ms = scale.time_ms(2 * drawn.end_units());
  command::local_topology actors{drawn.actors(scale, true), types, {scale.start_ms, real_ms}, *scripts};
  for (const auto& one : drawn.events) {
    auto record = client::make_record(one.device, encoded(one));
    record.timestamp = timestamp_ms{scale.time_ms(one.at)};
    actors.advance_to(scale.time_ms(one.at - one.skew), "the sample");
    actors.write("readings", std::move(record), "the sample");
  }
  actors.finish();
  auto records_of = [&](const std::string& topic) {
    std::vector<script_outcome::record> records;
    for (const auto& one : actors.topics().at(topic))
      records.push_back({one.key.value(), one.value.value(), one.timestamp.value()});
    return records;
  };
  std::vector<std::string> letters;
  if (actors.topics().contains("windows-failed"))
    for (const auto& letter : records_of("windows-failed"))
      letters.push_back(letter.value);
  return drawn.check({.records_of = records_of,
                      .letters = letters,
                      .scale = scale,
                      .began_ms = scale.start_ms,
                      .ended_ms = real_ms,
                      .is_live = true});
}

/// Throws std::runtime_error if a command fails.
class script_run {
public:
  script_run(const script_scenario& drawn, std::uint64_t seed)
      : drawn_(drawn), random_(seed), cluster_(draw_cluster(), {}, seed) {}

  /// Each record is written at its time, while actors are paused and resumed. Returns the differences from the model.
  std::string live() {
    scale_.unit_ms = 1'000;
    define_actors();
    cluster_.await_start(actors_);
    start_scale_at(cluster_.wall_ms() + script_scenario::window_units * scale_.unit_ms);
    for (const auto& one : drawn_.events) {
      advance_to(one.at - one.skew);
      write(one);
      if (random_.one_in(5))
        toggle_pause(actors_.at(random_.below(actors_.size())));
    }
    for (auto& actor : actors_)
      if (actor.paused)
        toggle_pause(actor);
    advance_to(drawn_.end_units());
    return finish(true);
  }

  std::string backlog() {
    scale_.unit_ms = backlog_unit_ms;
    start_scale_at(cluster_.wall_ms() - drawn_.end_units() * scale_.unit_ms);
    for (const auto& one : drawn_.events)
      write(one);
    define_actors();
    if (random_.one_in(3))
      restart_node();
    return finish(false);
  }

  const std::string& story() const { return cluster_.story(); }

private:
  void start_scale_at(std::int64_t time_ms) {
    scale_.start_ms = time_ms - time_ms % (script_scenario::window_units * scale_.unit_ms);
  }
  void advance_to(std::int64_t units) {
    cluster_.advance(std::chrono::milliseconds{std::max<std::int64_t>(scale_.time_ms(units) - cluster_.wall_ms(), 0)});
  }

  std::string draw_cluster() {
    const auto has_node_limit = drawn_.limit == script_scenario::limit_kind::of_node;
    std::string text;
    if (has_node_limit)
      text = "log_message_timestamp_before_max_ms = " + encoded(script_scenario::limit_ms) + "\n";
    text += std::string{"node = [{count = 1}"} + (random_.one_in(3) ? ", {roles = 'worker'}" : "")
            + "]\ntopic = [{name = 'probes'}";
    for (const auto& topic : script_scenario::topics()) {
      const auto partitions = 1 + random_.below(3);
      if (topic == "readings")
        input_partitions_ = partitions;
      text += ", {name = '" + topic + "', partitions = " + encoded(partitions);
      if (drawn_.is_limited(topic) != has_node_limit)
        text +=
            ", message.timestamp.before.max.ms = " + encoded(script_scenario::limit_ms * (has_node_limit ? 1'000 : 1));
      text += "}";
    }
    return text + "]";
  }

  void define_actors() {
    began_ms_ = cluster_.wall_ms();
    actors_ = drawn_.actors(scale_, false);
    for (const auto& actor : actors_)
      cluster_.define(actor);
  }

  /// Its partitioner is not Java's, so entities with several instances forward records.
  void write(const event& one) {
    if (one.id == drawn_.first_in_transaction) {
      cluster_.note("open a transaction");
      transaction_.emplace(cluster_.client(), "readings");
    }
    const auto partition = static_cast<std::int32_t>(static_cast<std::uint64_t>(one.device.back()) % input_partitions_);
    const auto value = encoded(one);
    cluster_.note("readings-" + encoded(partition) + " " + value);
    const outgoing_message record{
        .key = one.device, .value = value, .timestamp = scale_.time_ms(one.at), .partition = partition};
    if (transaction_)
      return transaction_->write(record);
    writer_.send("readings", record);
    must(writer_.flush());
  }

  void toggle_pause(actor_definition& actor) {
    actor.paused = !actor.paused;
    cluster_.note((actor.paused ? "pause " : "resume ") + actor.name);
    cluster_.define(actor);
  }

  void restart_node() {
    cluster_.advance(std::chrono::milliseconds{random_.below(2'000)});
    const auto node = cluster_.nodes().at(random_.below(cluster_.nodes().size()));
    cluster_.note("restart " + node);
    cluster_.kill(node);
    cluster_.start(node);
    cluster_.write("probes", {{"", ""}}); // waits for the broker
  }

  void replay_letters() {
    cluster_.note("fix the script, and replay its letters");
    for (const auto& actor : drawn_.actors(scale_, true))
      if (actor.name == "price")
        cluster_.define(actor);
    cluster_.advance(std::chrono::seconds{1});
    must(operations::replay_dead_letters(cluster_.admin, "price"));
    cluster_.await_actors(actors_);
  }

  std::string finish(bool is_live) {
    if (transaction_) {
      cluster_.advance(long_outage(random_));
      cluster_.note("commit");
      transaction_->commit();
    }
    cluster_.await_actors(actors_);
    if (drawn_.has_replay)
      replay_letters();
    must(application_support::close_windows(cluster_.admin, "windows"));
    cluster_.await_actors(actors_);
    auto records_of = [this](const std::string& topic) {
      std::vector<script_outcome::record> records;
      for (const auto& one : cluster_.records(topic))
        records.push_back({std::string{one.key()}, std::string{one.value()}, one.timestamp()});
      return records;
    };
    return drawn_.check({.records_of = records_of,
                         .letters = cluster_.default_letters(actors_),
                         .scale = scale_,
                         .began_ms = began_ms_,
                         .ended_ms = cluster_.wall_ms(),
                         .is_live = is_live,
                         .is_cluster = true});
  }

  const script_scenario& drawn_;
  random_source random_;
  std::uint64_t input_partitions_ = 1;
  recorded_cluster cluster_;
  producer writer_{cluster_.client()};
  std::optional<open_transaction> transaction_;
  time_scale scale_;
  std::int64_t began_ms_ = 0;
  std::vector<actor_definition> actors_;
};

} // namespace troupe::test::staged
