// A simulated cluster with the topics "in", "out" and "dead", and handlers for it.
#pragma once

#include <troupe/test_cluster.hpp>

#include <algorithm>
#include <cstdlib>

namespace troupe::test {

using lines = std::vector<std::string>;

/// Counts by key and sends the count. The value "boom" makes it throw after doing both.
struct counting {
  void operator()(const message& input, context& context) const {
    auto& counts = context.store<std::string, int>("counts");
    auto count = counts.get(input.key()).value_or(0) + 1;
    counts.put(input.key(), count);
    context.send("out", {.key = input.key(), .value = encoded(count), .headers = {{"input", input.value()}}});
    if (input.value() == "boom")
      throw std::runtime_error{"exploded"};
  }
};

struct shop_options {
  handler_type handler = counting{};
  std::string nodes = "{count = 1}";
  int partitions = 1;
  std::uint64_t seed = 1;
  std::string settings{};
};

/// TROUPE_TEST_LOG=info shows the nodes' log.
class shop : public testing::test_cluster {
public:
  explicit shop(const shop_options& options = {})
      : test_cluster({.topology = options.settings + "\ngroup_initial_rebalance_delay_ms = 0\nnode = [" + options.nodes
                                  + "]\ntopic = [{name = 'out'}, {name = 'dead'}, {name = 'in', partitions = "
                                  + std::to_string(options.partitions) + "}]",
                      .actors = application{}.add("tested", options.handler),
                      .seed = options.seed,
                      .log_level = std::getenv("TROUPE_TEST_LOG") ? std::getenv("TROUPE_TEST_LOG") : "off"}) {}

  /// Defines the actor "a" after applying `change` to it.
  void place(const std::function<void(actor_definition&)>& change = [](auto&) {}) {
    change(actor);
    define(actor);
  }

  /// "key=value"
  lines contents(const std::string& topic) {
    lines all;
    for (const auto& one : records(topic))
      all.push_back(one.key<std::string>() + "=" + one.value<std::string>());
    return all;
  }

  /// The sum of the offsets that the group "a" has committed for "in".
  std::int64_t committed() {
    std::int64_t sum = 0;
    for (auto offsets = admin.committed_offsets("a").value(); auto [partition, next] : offsets["in"])
      sum += next.value();
    return sum;
  }

  bool commits(std::int64_t count) {
    return run_until([&] {
      advance(std::chrono::milliseconds{90});
      return committed() == count;
    });
  }

  bool reaches(instance_state state, std::size_t count = 1) {
    return run_until([&] {
      auto all = instances("a");
      return all.size() == count && std::ranges::all_of(all, [&](const auto& one) { return one.state == state; });
    });
  }

  bool reports(std::string_view error) {
    return run_until(
        [&] { return !instances("a").empty() && instances("a")[0].last_error.find(error) != std::string::npos; });
  }

  /// The node of each instance.
  lines places() const {
    lines all;
    for (const auto& one : instances("a"))
      all.push_back(one.node);
    return all;
  }

  admin_client admin{client()};
  /// A test that is about exactly-once sets that.
  actor_definition actor{
      .name = "a", .type = "tested", .inputs = {"in"}, .outputs = {"out"}, .guarantee = actor_guarantee::at_least_once};
};

} // namespace troupe::test
