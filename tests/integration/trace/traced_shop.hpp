// A handler that does what each value says, and helpers to read causes.
#pragma once

#include "actors/operations/trace/record_trace.hpp"
#include "tests/integration/worker/shop.hpp"

namespace troupe::test {

struct obedient {
  windows<int> counts{"counts", tumbling{std::chrono::seconds{10}}};
  sessions<int> visits{"visits", std::chrono::seconds{5}, [](int& earlier, const int& later) { earlier += later; }};

  void operator()(const message& input, context& in) const {
    using namespace std::chrono_literals;
    const auto value = input.value();
    if (input.header(call_header))
      in.send("out", input.key(), "result");
    else if (value == "timer")
      in.schedule(input.key(), 1min);
    else if (value == "past timer")
      in.schedule(input.key(), wall_time{input.timestamp()});
    else if (value == "twice")
      in.schedule_named("again", 1s);
    else if (value == "after")
      in.after(1s, [](context& later) { later.send("out", "k", "after"); });
    else if (value == "call")
      in.call("echo", value);
    else if (value == "window")
      counts.update(input, in, [](int& count) { ++count; });
    else if (value == "session")
      visits.update(input, in, [](int& count) { ++count; });
    else if (value == "boom" && !in.option("fixed"))
      throw std::runtime_error{"exploded"};
    else
      in.send("out", {.key = input.key(), .value = value, .headers = input.headers()});
  }
  void expired(const timer& due, context& in) const {
    if (due.name() == "again")
      in.schedule(due.key(), std::chrono::seconds{1});
    else
      in.send("out", due.key(), "expired");
  }
  void closed(const window& done, context& in) const { in.send("out", "all", done.value()); }
};

inline handler_type obedient_type() {
  auto echo = [](const std::string& word, const attempt&) { return word; };
  return application{}.add_task("echo", echo).add<obedient>("t").types().at("t");
}

struct traced_shop : shop {
  explicit traced_shop(handler_type type = obedient_type(), int partitions = 1)
      : shop({.handler = std::move(type), .partitions = partitions}) {
    actor.guarantee = actor_guarantee::exactly_once;
    actor.dead_letter_topic = "dead";
  }

  void send(const std::vector<outgoing_message>& all) {
    producer writer{client()};
    for (const auto& one : all)
      writer.send("in", one);
    if (const auto written = writer.flush(); !written)
      throw std::runtime_error{written.error().detail};
  }

  std::vector<message> await(const std::string& topic, std::size_t count) {
    std::vector<message> all;
    auto has_them = [&] {
      advance(std::chrono::milliseconds{500});
      all = records(topic);
      return all.size() >= count;
    };
    if (!run_until(has_them, std::chrono::minutes{3}))
      throw std::runtime_error{"topic " + topic + " has only " + std::to_string(all.size()) + " records"};
    return all;
  }
};

inline worker::cause_position position_of(const message& record) {
  return {std::string{record.topic()}, record.partition(), record.offset(), record.timestamp()};
}

inline worker::cause cause_in(const message& record) {
  return worker::parse_cause(record.header(cause_header).value()).value();
}

} // namespace troupe::test
