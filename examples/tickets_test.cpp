// Tests the saga of tickets.hpp without a cluster or a payment service.
#include "tickets.hpp"

#include <troupe/test_handler.hpp>

#include <iostream>

namespace {

using troupe::testing::test_handler;

/// The caller's reply, and the last message to the seat.
template <class Result>
std::string sale_with(const Result& result) {
  auto sales = test_handler::entity<tickets::sale>({.outputs = {"seats", "outcomes"}});
  sales.ask("s1", tickets::buy{"7a", "4242"});
  sales.tell("s1", tickets::held{});
  sales.complete(sales.calls().at(0), result);
  return (sales.replies().at(0) + ", ").append(sales.sent("seats").back().header(troupe::type_header).value_or(""));
}

bool holds_a_seat_once() {
  auto seats = test_handler::entity<tickets::seat>({.outputs = {"sales"}});
  seats.tell_from(tickets::sales["s1"], "7a", tickets::hold{});
  seats.tell_from(tickets::sales["s2"], "7a", tickets::hold{});
  const auto second = seats.sent("sales").at(1);
  return second.key() == "s2" && second.header(troupe::type_header) == "taken";
}

} // namespace

int main() {
  const auto passes =
      holds_a_seat_once() && sale_with(tickets::receipt{"r1"}) == "paid: r1, hold"
      && sale_with(troupe::call_failed{.error = "expired", .may_have_happened = false}) == "not paid: expired, release"
      && sale_with(troupe::call_failed{.error = "no response"}) == "to be checked: no response, hold";
  std::cout << (passes ? "passed\n" : "failed\n");
  return passes ? 0 : 1;
}
