#include "count_orders.hpp"

#include <troupe/test_cluster.hpp>

#include <iostream>

int main() {
  auto actors = troupe::application{}.add<count_orders>("count_orders");
  troupe::testing::test_cluster cluster{{.file = "orders.toml", .actors = actors, .seed = 1}};
  std::size_t sent = 0;
  for (const auto& node : cluster.nodes()) {
    cluster.write("orders", {{"ada", "tea"}});
    ++sent;
    cluster.kill(node);
    cluster.run_until([&] { return cluster.records("order-counts").size() >= sent; });
    cluster.start(node);
    cluster.advance(std::chrono::seconds{5});
  }
  std::string counts;
  for (const auto& record : cluster.records("order-counts"))
    counts += record.value<std::string>() + ' ';
  std::cout << counts << '\n';
  return counts == "1 2 3 4 5 " ? 0 : 1;
}
