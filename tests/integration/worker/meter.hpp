// An entity that receives records, timers, windows and results, and a cluster that runs it.
#pragma once

#include "tests/integration/worker/shop.hpp"

#include <troupe/json_codec.hpp>

#include <troupe/cluster_access.hpp>

namespace troupe::test {

/// A record's value says what its key gets next. Each delivery is sent to "out". The option `trouble` affects "bad".
struct meter {
  static constexpr std::chrono::seconds idempotency_retention{15};
  windows<int> uses{
      "uses", tumbling{std::chrono::seconds{10}}, {.grace = std::chrono::seconds{2}, .idle = std::chrono::seconds{1}}};
  int deliveries = 0;

  int operator()(const message& input, context& in) {
    const auto what = input.value();
    if (what == "record" || input.header(call_header))
      receive(what, in);
    else if (what == "window")
      uses.update(input, in, [](int& count) { ++count; });
    else if (what == "timer")
      in.schedule_named(what, std::chrono::seconds{1});
    else if (what == "event")
      in.schedule_named(what, event_time{input.timestamp() + 1'000});
    else if (what.starts_with("result"))
      in.call("echo", what, {.is_ordered = true});
    else if (what == "hang")
      in.call("echo", what);
    else if (what == "delete")
      in.delete_entity();
    return deliveries;
  }
  void expired(const timer& due, context& in) { receive(due.name(), in); }
  void closed(const window& done, context& in) { receive(done.value(), in); }

  void receive(std::string_view what, context& in) {
    const std::string trouble{in.key() == "bad" ? in.option("trouble").value_or("") : ""};
    if (trouble == "throws")
      throw std::runtime_error{"exploded"};
    if (trouble == "waits" && what != "result2" && in.now() < in.option<std::int64_t>("until").value_or(INT64_MAX))
      throw retry_later{"not yet"};
    ++deliveries;
    in.send("out", in.key(), trouble == "is rejected" ? std::string(1'100'000, 'x') : std::string{what});
  }
};
TROUPE_JSON(meter, deliveries)

class metering : public shop {
public:
  explicit metering(int partitions = 1, const std::string& nodes = "{count = 1}")
      : shop({.handler = program(), .nodes = nodes, .partitions = partitions}) {
    actor.guarantee = actor_guarantee::exactly_once;
  }

  /// Once the actor runs with it.
  void set_trouble(const std::string& trouble) {
    actor.options["trouble"] = trouble;
    place();
    advance(std::chrono::seconds{1});
  }
  std::int64_t wall_ms() const { return client().access().clock->wall().value(); }
  int deliveries(const std::string& key) { return std::stoi(client().ask(actor.name, key, "read").value()); }

private:
  static handler_type program() {
    auto echo = [](const std::string& word, const attempt& current) {
      if (word == "hang")
        current.sleep_for(std::chrono::hours{1});
      return word;
    };
    return application{}.add_task("echo", echo).add_entity<meter>("meter").types().at("meter");
  }
};

} // namespace troupe::test
