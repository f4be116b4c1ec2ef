// Carries out the lines of one scenario on a simulated cluster. A topic gets one partition when it is first named.
//
// clang-format off
//     cluster TOML                       as the first line: a setting of the topology, or its nodes
//     topic NAME PARTITIONS [BROKER...]  with the broker of each partition
//     actor NAME KEY=VALUE...            defines or changes it; the keys are those of a topology file
//     delete ACTOR
//     deny ACTOR GROUP                   the principal User:ACTOR may not describe the group
//     write TOPIC[/PARTITION] KEY@TIME[=VALUE]...
//     ask ACTOR KEY VALUE
//     begin TOPIC, abort                 a transaction in partition 0
//     forwarding stuck|free              for the records that a keyed_probe reads from partition 0
//     kill NODE, start NODE
//     close-windows ACTOR [UNTIL]
//     wait SPAN
//     expect watermark ACTOR TIME...     of each instance: "none" without event time, and "start" before any time counts
//     expect waits ACTOR [TEXT]          WAITS-FOR of the first instance
//     expect warning ACTOR TEXT          a part of its last error
//     expect late ACTOR COUNT
//     expect records TOPIC [VALUE...]    those since the last such line; of a JSON value, its count
//     expect wait ACTOR ok|TEXT          runs `troupe actor wait` for at most 30 s; a part of its error or note
// clang-format on
//
// probe.hpp describes the times, the values and the actor types.
#pragma once

#include "actors/application/actor_wait.hpp"
#include "actors/application/actor_windows.hpp"
#include "tests/integration/event_time/probe.hpp"

#include <troupe/blocking.hpp>
#include <troupe/security_admin.hpp>
#include <troupe/test_cluster.hpp>
#include <troupe/transactional_producer.hpp>

#include <cstdlib>
#include <span>

namespace troupe::test {

class scenario_cluster {
public:
  using words = std::span<const std::string>;

  /// TROUPE_TEST_LOG=info shows the nodes' log.
  explicit scenario_cluster(const std::string& settings)
      : cluster_({.topology = "group_initial_rebalance_delay_ms = 0\n" + settings,
                  .actors = probe_types(),
                  .log_level = std::getenv("TROUPE_TEST_LOG") ? std::getenv("TROUPE_TEST_LOG") : "off"}) {
    keyed_probe::is_partition_0_stuck = false;
  }

  /// Throws std::runtime_error if the command fails, or if an expectation does not hold.
  void run(words line) {
    const auto& command = line.front();
    const auto rest = line.subspan(1);
    if (command == "topic")
      create_topic(rest);
    else if (command == "actor")
      define(rest[0], rest.subspan(1));
    else if (command == "delete")
      require(admin_requests::delete_actor(admin_, rest[0]));
    else if (command == "deny")
      deny(rest[0], rest[1]);
    else if (command == "write")
      write(rest[0], rest.subspan(1));
    else if (command == "ask")
      require(cluster_.client().ask(rest[0], rest[1], rest[2]));
    else if (command == "begin")
      begin_transaction(rest[0]);
    else if (command == "abort")
      require(client::ask<client::producer_closed>(access(), transaction_, client::close_producer{}));
    else if (command == "forwarding")
      keyed_probe::is_partition_0_stuck = rest[0] == "stuck";
    else if (command == "kill")
      cluster_.kill(rest[0]);
    else if (command == "start")
      cluster_.start(rest[0]);
    else if (command == "close-windows")
      require(application_support::close_windows(admin_, rest[0],
                                                 rest.size() > 1 ? parse_time_ms(rest[1], now_ms()) : INT64_MAX));
    else if (command == "wait")
      cluster_.advance(parse_span(rest[0]));
    else if (command == "expect")
      expect(rest[0], rest[1], strings::join(rest.subspan(2), " "));
    else
      throw std::runtime_error{"unknown command"};
  }

private:
  template <class T>
  static void require(const result<T>& outcome) {
    if (!outcome)
      throw std::runtime_error{outcome.error().message()};
  }

  const cluster_access& access() const { return cluster_.client().access(); }
  std::int64_t now_ms() const { return access().clock->wall().value(); }

  // --- inputs ---

  void create_topic(words line) {
    admin_client::new_topic topic{line[0], std::stoi(line[1])};
    for (const auto& broker : line.subspan(2)) {
      topic.partitions = -1;
      topic.replicas.push_back({std::stoi(broker)});
    }
    require(admin_.create_topic(topic));
    topics_.insert(topic.name);
  }

  void use_topic(const std::string& name) {
    if (!topics_.contains(name))
      create_topic(std::vector<std::string>{name, "1"});
  }

  void define(const std::string& name, words settings) {
    auto& configs = actors_[name];
    for (const auto& setting : settings) {
      const auto equals = setting.find('=');
      auto key = setting.substr(0, equals);
      if (!key.starts_with(metadata::actor_option_prefix))
        std::ranges::replace(key, '_', '.');
      configs[key] = setting.substr(equals + 1);
    }
    const auto actor = metadata::parse_actor(name, configs);
    require(actor);
    for (const auto& topics : {actor->inputs, actor->outputs, actor->tables})
      for (const auto& topic : topics)
        use_topic(topic);
    cluster_.define(*actor);
  }

  void deny(const std::string& actor, const std::string& group) {
    using namespace security;
    require(security_admin{admin_}.create_acls(
        {{.resource = acl_resource::group, .name = "*", .principal = "User:" + actor},
         {.resource = acl_resource::group,
          .name = group,
          .principal = "User:" + actor,
          .permission = acl_permission::deny}}));
  }

  void write(const std::string& target, words records) {
    const auto place = strings::split(target, '/');
    const std::string topic{place.front()};
    use_topic(topic);
    for (const auto& record : records) {
      const auto key_and_rest = strings::split(record, '@');
      const auto time_and_value = strings::split(key_and_rest.at(1), '=');
      writer_.send(topic, {.key = key_and_rest.front(),
                           .value = time_and_value.size() > 1 ? time_and_value.back() : "{}",
                           .timestamp = parse_time_ms(time_and_value.front(), now_ms()),
                           .partition = strings::to_number<std::int32_t>(place.back()).value_or(0)});
    }
    require(writer_.flush());
  }

  void begin_transaction(const std::string& topic) {
    constexpr std::int64_t timeout_ms = 300'000;
    use_topic(topic);
    transaction_ =
        client::spawn_transactional_producer(access().system(), access(), {.topic = topic}, {"other", timeout_ms})
            .value();
    auto record = client::make_record("aborted", "");
    record.partition = partition_id{0};
    caf::anon_send(transaction_, client::send_records{0, {record}});
    require(client::ask<client::producer_flushed>(access(), transaction_, client::flush_producer{}));
  }

  // --- expectations ---

  void expect(const std::string& what, const std::string& subject, const std::string& expected) {
    const auto found = look_at(what, subject);
    const auto is_part = what == "warning" || (what == "wait" && expected != "ok");
    if (is_part ? found.find(expected) == std::string::npos : found != expected)
      throw std::runtime_error{"found \"" + found + "\""};
  }

  std::string look_at(const std::string& what, const std::string& subject) {
    if (what == "records")
      return new_records(subject);
    if (what == "wait") {
      std::string outcome = "ok";
      const auto done = application_support::await_actors(
          admin_, {subject}, 30'000,
          {.awaits_newer_record = [&](const std::string&) { outcome = "it awaits a newer record"; }});
      return done ? outcome : done.error().detail;
    }
    const auto instances = cluster_.instances(subject);
    if (what == "watermark")
      return strings::join(instances, " ", [this](const auto& one) { return format_watermark(one.watermark_ms); });
    if (what == "late")
      return strings::join(instances, " ", [](const auto& one) { return one.late_records; });
    if (what == "waits" && !instances.empty())
      return instances.front().waits_for;
    if (what == "warning" && !instances.empty())
      return instances.front().last_error;
    throw std::runtime_error{"unknown expectation, or the actor has no instance"};
  }

  std::string format_watermark(std::int64_t time_ms) const {
    if (time_ms <= 0)
      return time_ms == 0 ? "start" : "none";
    return format_time(time_ms, now_ms());
  }

  std::string new_records(const std::string& topic) {
    const auto all = cluster_.records(topic);
    const auto first = std::exchange(seen_records_[topic], all.size());
    return strings::join(std::span{all}.subspan(first), " ", [](const message& one) {
      constexpr std::string_view count_member = "\"count\":";
      const auto value = one.value();
      const auto count = value.find(count_member);
      if (count == std::string_view::npos)
        return std::string{value};
      return std::string{strings::trim(value.substr(count + count_member.size()), "}")};
    });
  }

  testing::test_cluster cluster_;
  admin_client admin_{cluster_.client()};
  producer writer_{cluster_.client()};
  client::transactional_producer_actor transaction_;
  std::set<std::string> topics_;
  std::map<std::string, metadata::actor_configs> actors_;
  std::map<std::string, std::size_t> seen_records_; ///< by topic
};

} // namespace troupe::test
