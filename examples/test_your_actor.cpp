// Tests an actor on a simulated cluster, with power cuts, in virtual time. A seed that fails does so every time.
#include <troupe/test_cluster.hpp>

#include <iostream>
#include <random>

struct sum_spending {
  void operator()(const troupe::message& order, troupe::context& context) {
    auto& spent = context.store<std::string, int>("spent");
    auto total = spent.get(order.key()).value_or(0) + order.value<int>();
    spent.put(order.key(), total);
    context.send("totals", order.key(), total);
  }
};

constexpr auto topology = R"(
  node = [{count = 3}]
  topic = [{name = "orders", partitions = 3}, {name = "totals"}]

  [[actor]]
  name = "spending"
  type = "sum_spending"
  inputs = ["orders"]
  outputs = ["totals"]
)";

constexpr int orders = 1'000;

bool totals_are_correct(unsigned seed) {
  auto actors = troupe::application{}.add<sum_spending>("sum_spending");
  troupe::testing::test_cluster cluster{{.topology = topology, .actors = actors, .seed = seed}};
  troupe::producer producer{cluster.client()};
  std::mt19937 random{seed};
  std::map<std::string, int> expected;
  for (int price = 1; price <= orders; ++price) {
    auto customer = "customer-" + std::to_string(random() % 10);
    producer.send("orders", customer, price);
    expected[customer] += price;
    if (price % 50 == 0)
      cluster.advance(std::chrono::milliseconds{random() % 500});
    if (price % 400 == 0) {
      auto node = cluster.nodes()[random() % 3];
      cluster.power_cut(node);
      cluster.start(node);
    }
  }
  return producer.flush() && cluster.run_until([&] {
    std::map<std::string, int> totals;
    for (const auto& total : cluster.records("totals"))
      totals[total.key<std::string>()] = total.value<int>();
    return totals == expected;
  });
}

int main() {
  constexpr unsigned seeds = 20;
  for (unsigned seed = 1; seed <= seeds; ++seed)
    if (!totals_are_correct(seed)) {
      std::cout << "seed " << seed << ": the totals are wrong\n";
      return 1;
    }
  std::cout << seeds << " runs of " << orders << " orders: all totals are correct\n";
}
