#include "caf_count_orders.hpp"

#include <troupe/check.hpp>
#include <troupe/test_handler.hpp>

int main() {
  troupe::testing::test_handler counter{troupe::actor_handler(caf_count_orders), {.outputs = {"order-counts"}}};
  counter.tell("ada", "tea");
  counter.tell("ada", "milk");
  auto counts = counter.sent("order-counts");
  CHECK(counts.size() == 2 && counts.back().value() == "2");
  CHECK(counter.get<std::int64_t>("ada", "totals") == 2);
}
