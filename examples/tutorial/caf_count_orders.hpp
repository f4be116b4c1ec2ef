#pragma once

#include <troupe/actor_handler.hpp>

inline caf::behavior caf_count_orders(caf::event_based_actor* /*self*/) {
  return {[](const troupe::message& order, troupe::context& context) {
    auto& totals = context.store<std::string, std::int64_t>("totals");
    auto total = totals.get(order.key()).value_or(0) + 1;
    totals.put(order.key(), total);
    context.send("order-counts", order.key(), std::to_string(total));
  }};
}
