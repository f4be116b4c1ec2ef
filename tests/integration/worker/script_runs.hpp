// Runs a script_scenario live, as a backlog of hours, and through the steps of `troupe try`.
#pragma once

#include "actors/application/actor_wait.hpp"
#include "actors/application/actor_windows.hpp"
#include "actors/builtin/builtin_actors.hpp"
#include "actors/builtin/lua/lua_actor.hpp"
#include "actors/operations/actor/actor_replay.hpp"
#include "cli/try/local_topology.hpp"
#include "tests/integration/worker/script_scenario.hpp"

namespace troupe::test::staged {

constexpr std::int64_t backlog_unit_ms = 600'000;

inline results tried(const script_scenario& drawn) {
  const time_scale scale{.unit_ms = backlog_unit_ms, .start_ms = 1'800'000'000'000};
  const config::node_options node;
  const auto scripts = std::make_shared<builtin::lua::trial_settings>();
  application types;
  types.add("lua", builtin::lua_trial_type(scripts, node));
  add_builtin_actors(types, node);
  command::local_topology actors{
      drawn.actors(scale, true), types, {scale.start_ms, scale.time_ms(2 * drawn.end_units())}, *scripts};
  for (const auto& one : drawn.events) {
    auto record = client::make_record(one.device, encoded(one));
    record.timestamp = timestamp_ms{scale.time_ms(one.at)};
    actors.advance_to(record.timestamp.value(), "the sample");
    actors.write("readings", std::move(record), "the sample");
  }
  actors.finish();
  auto records_of = [&](const std::string& topic) {
    keys_and_values records;
    for (const auto& one : actors.topics().at(topic))
      records.emplace_back(one.key.value(), one.value.value());
    return records;
  };
  return drawn.results_in(records_of, scale);
}

/// Each function throws std::runtime_error if a command fails.
class script_run {
public:
  script_run(const script_scenario& drawn, std::uint64_t seed)
      : drawn_(drawn), random_(seed),
        cluster_({.topology = draw_cluster(),
                  .seed = seed,
                  .log_level = std::getenv("TROUPE_TEST_LOG") != nullptr ? "info" : "off"}) {
    cluster_.write("clock", {{"", ""}});
    wall_offset_ms_ = cluster_.records("clock").front().timestamp() - cluster_.now().count();
  }

  /// Each record is written at its time, while actors are paused and resumed.
  results live() {
    scale_.unit_ms = 1'000;
    start_actors();
    for (const auto& actor : actors_)
      cluster_.run_until([&] {
        return std::ranges::count(cluster_.instances(actor.name), instance_state::running, &instance_status::state) > 0;
      });
    start_scale_at(wall_ms() + script_scenario::window_units * scale_.unit_ms);
    for (const auto& one : drawn_.events) {
      advance_to(one.at);
      write(one);
      if (random_.one_in(5))
        toggle_pause(actors_.at(random_.below(actors_.size())));
    }
    for (auto& actor : actors_)
      if (actor.paused)
        toggle_pause(actor);
    advance_to(drawn_.end_units());
    return finish();
  }

  results backlog() {
    scale_.unit_ms = backlog_unit_ms;
    start_scale_at(wall_ms() - drawn_.end_units() * scale_.unit_ms);
    for (const auto& one : drawn_.events)
      write(one);
    start_actors();
    if (random_.one_in(3))
      restart_node();
    return finish();
  }

  const std::string& story() const { return story_; }

private:
  template <class T>
  static void require(const result<T>& outcome) {
    if (!outcome)
      throw std::runtime_error{outcome.error().message()};
  }

  std::int64_t wall_ms() const { return cluster_.now().count() + wall_offset_ms_; }
  void note(const std::string& text) { story_ += "\n  " + encoded(cluster_.now().count()) + " " + text; }
  void start_scale_at(std::int64_t time_ms) {
    scale_.start_ms = time_ms - time_ms % (script_scenario::window_units * scale_.unit_ms);
  }
  void advance_to(std::int64_t units) {
    cluster_.advance(std::chrono::milliseconds{std::max<std::int64_t>(scale_.time_ms(units) - wall_ms(), 0)});
  }

  std::string draw_cluster() {
    const auto has_node_limit = drawn_.limit == script_scenario::limit_kind::of_node;
    if (has_node_limit)
      story_ = "log_message_timestamp_before_max_ms = " + encoded(script_scenario::limit_ms) + "\n";
    story_ += std::string{"node = [{count = 1}"} + (random_.one_in(3) ? ", {roles = 'worker'}" : "")
              + "]\ntopic = [{name = 'clock'}";
    for (const auto& topic : script_scenario::topics()) {
      const auto partitions = 1 + random_.below(3);
      if (topic == "readings")
        input_partitions_ = partitions;
      story_ += ", {name = '" + topic + "', partitions = " + encoded(partitions);
      if (drawn_.is_limited(topic) != has_node_limit)
        story_ +=
            ", message.timestamp.before.max.ms = " + encoded(script_scenario::limit_ms * (has_node_limit ? 1'000 : 1));
      story_ += "}";
    }
    story_ += "]";
    return "allow_scripts = true\ngroup_initial_rebalance_delay_ms = 0\n" + story_;
  }

  void start_actors() {
    actors_ = drawn_.actors(scale_, false);
    for (const auto& actor : actors_)
      cluster_.define(actor);
  }

  /// Its partitioner is not Java's, so entities with several instances forward records.
  void write(const event& one) {
    const auto partition = static_cast<std::int32_t>(static_cast<std::uint64_t>(one.device.back()) % input_partitions_);
    const auto value = encoded(one);
    note("readings-" + encoded(partition) + " " + value);
    writer_.send("readings",
                 {.key = one.device, .value = value, .timestamp = scale_.time_ms(one.at), .partition = partition});
    require(writer_.flush());
  }

  void toggle_pause(actor_definition& actor) {
    actor.paused = !actor.paused;
    note((actor.paused ? "pause " : "resume ") + actor.name);
    cluster_.define(actor);
  }

  void restart_node() {
    cluster_.advance(std::chrono::milliseconds{random_.below(2'000)});
    const auto node = cluster_.nodes().at(random_.below(cluster_.nodes().size()));
    note("restart " + node);
    cluster_.kill(node);
    cluster_.start(node);
    cluster_.write("clock", {{"", ""}}); // waits for the broker
  }

  void replay_letters() {
    note("fix the script, and replay its letters");
    for (const auto& actor : drawn_.actors(scale_, true))
      if (actor.name == "price")
        cluster_.define(actor);
    cluster_.advance(std::chrono::seconds{1});
    require(operations::replay_dead_letters(admin_, "price"));
    require(application_support::await_actors(admin_, {}, patience_ms));
  }

  results finish() {
    require(application_support::await_actors(admin_, {}, patience_ms));
    if (drawn_.has_replay)
      replay_letters();
    require(application_support::close_windows(admin_, "windows", INT64_MAX));
    require(application_support::await_actors(admin_, {}, patience_ms));
    auto records_of = [this](const std::string& topic) {
      keys_and_values records;
      for (const auto& one : cluster_.records(topic))
        records.emplace_back(one.key(), one.value());
      return records;
    };
    return drawn_.results_in(records_of, scale_);
  }

  static constexpr std::int64_t patience_ms = 40'000;

  const script_scenario& drawn_;
  random_source random_;
  std::string story_;
  std::uint64_t input_partitions_ = 1;
  testing::test_cluster cluster_;
  admin_client admin_{cluster_.client()};
  producer writer_{cluster_.client()};
  std::int64_t wall_offset_ms_ = 0;
  time_scale scale_;
  std::vector<actor_definition> actors_;
};

} // namespace troupe::test::staged
