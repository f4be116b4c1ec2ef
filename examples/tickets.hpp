// A ticket sale as a saga: it holds a seat, charges a card at an outside service, and frees the seat if that fails.
#pragma once

#include <troupe/json_codec.hpp>
#include <troupe/troupe.hpp>

#include <utility>

namespace tickets {

struct buy {
  std::string seat{};
  std::string card{};
};
struct receipt {
  std::string number{};
};
struct hold {};
struct held {};
struct taken {};
struct release {};
TROUPE_JSON(buy, seat, card)
TROUPE_JSON(receipt, number)

struct seat {
  using messages = troupe::messages<hold, release>;
  bool is_held = false;

  void operator()(const hold& /*request*/, troupe::context& context) {
    if (std::exchange(is_held, true))
      return context.tell_sender(taken{});
    context.tell_sender(held{});
  }
  void operator()(const release& /*request*/) { is_held = false; }
};
TROUPE_JSON(seat, is_held)

constexpr troupe::entity_ref<seat> seats{"seats"};

struct sale {
  using messages = troupe::messages<buy, held, taken, receipt, troupe::call_failed>;
  buy order;
  std::string outcome;
  troupe::pending_reply caller;

  void operator()(const buy& message, troupe::context& context) {
    if (!outcome.empty())
      return context.reply(outcome);
    *this = {message, "open", context.reply_later()};
    context.tell(seats[order.seat], hold{});
  }
  void operator()(const held& /*step*/, troupe::context& context) const {
    context.call("charge_card", order, {.deadline = std::chrono::minutes{5}});
  }
  void operator()(const taken& /*step*/, troupe::context& context) { finish(context, "the seat is taken"); }
  void operator()(const receipt& paid, troupe::context& context) { finish(context, "paid: " + paid.number); }
  void operator()(const troupe::call_failed& why, troupe::context& context) {
    if (why.may_have_happened) // the customer may have paid, so the seat stays held
      return finish(context, "to be checked: " + why.error);
    context.tell(seats[order.seat], release{});
    finish(context, "not paid: " + why.error);
  }

  void finish(troupe::context& context, const std::string& text) {
    outcome = text;
    context.reply(std::exchange(caller, {}), outcome);
    context.send("outcomes", context.key(), outcome);
  }
};
TROUPE_JSON(sale, order, outcome, caller)

constexpr troupe::entity_ref<sale> sales{"sales"};

} // namespace tickets
