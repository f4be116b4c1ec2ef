// A stateful actor that the cluster runs. The program has all of troupe's commands:
//
//     count_orders up count_orders.toml
//     echo 'alice:3 apples' | count_orders produce orders --key-separator :
//     count_orders consume order-counts --from beginning
#include <troupe/troupe.hpp>

struct count_orders {
  void operator()(const troupe::message& order, troupe::context& context) {
    auto& totals = context.store<std::string, std::int64_t>("totals");
    auto total = totals.get(order.key()).value_or(0) + 1;
    totals.put(order.key(), total);
    context.send("order-counts", order.key(), std::to_string(total));
  }
};

int main(int argc, char** argv) { return troupe::application{}.add<count_orders>("count_orders").run(argc, argv); }
