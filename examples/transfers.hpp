// A transfer between two accounts, as a saga that its caller can await. See transfers.cpp for how to run it.
#pragma once

#include <troupe/json_codec.hpp>
#include <troupe/troupe.hpp>

namespace bank {

struct start {
  std::string from{};
  std::string to{};
  std::int64_t amount = 0;
};
struct deposit {
  std::int64_t amount = 0;
};
struct debit : deposit {};
struct credit : deposit {};
struct debited {};
struct credited {};
struct refused {};

/// Its first deposit opens it.
struct account {
  using messages = troupe::messages<deposit, debit, credit>;
  bool is_open = false;
  std::int64_t balance = 0;

  std::int64_t operator()(const deposit& order) {
    if (order.amount < 0)
      throw std::invalid_argument{"the amount is negative"};
    is_open = true;
    return balance += order.amount;
  }
  void operator()(const debit& order, troupe::context& context) {
    if (order.amount > balance)
      return context.tell_sender(refused{});
    balance -= order.amount;
    context.tell_sender(debited{});
  }
  void operator()(const credit& order, troupe::context& context) {
    if (!is_open)
      return context.tell_sender(refused{});
    balance += order.amount;
    context.tell_sender(credited{});
  }
};

/// Its key is the transfer's id. Every tell arrives once, so a step can be late but is never lost. That is why only the
/// debit has a timeout: a credit that is on its way cannot be taken back.
struct transfer {
  using messages = troupe::messages<start, debited, credited, refused>;
  enum stage_kind : std::uint8_t { idle, debiting, timed_out, crediting };
  stage_kind stage = idle;
  start order;
  troupe::pending_reply caller; // stored with the entity, so it survives a failover

  void operator()(const start& message, troupe::context& context) {
    if (stage != idle || message.amount <= 0)
      return context.reply(stage != idle ? "this id is in use" : "the amount must be positive");
    *this = {debiting, message, context.reply_later()};
    context.tell("accounts", order.from, debit{order.amount});
    context.schedule_named("timeout", std::chrono::seconds{context.option<int>("timeout_s").value_or(30)});
  }
  void operator()(const debited& /*step*/, troupe::context& context) {
    if (stage == idle)
      throw std::invalid_argument{"there is no such transfer"};
    if (stage == timed_out)
      return refund(context, {});
    stage = crediting;
    context.unschedule_named("timeout");
    context.tell("accounts", order.to, credit{order.amount});
  }
  void operator()(const credited& /*step*/, troupe::context& context) { finish(context, "done"); }
  void operator()(const refused& /*step*/, troupe::context& context) {
    if (stage == crediting)
      refund(context, "no such account");
    else
      finish(context, "insufficient funds");
  }
  void expired(const troupe::timer& /*timeout*/, troupe::context& context) {
    stage = timed_out;
    context.reply(std::exchange(caller, {}), "timed out");
  }

  void refund(troupe::context& context, std::string_view outcome) {
    context.tell("accounts", order.from, deposit{order.amount});
    finish(context, outcome);
  }
  void finish(troupe::context& context, std::string_view outcome) {
    context.unschedule_named("timeout");
    context.reply(caller, outcome);
    *this = {};
  }
};

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(start, from, to, amount)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(deposit, amount)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(account, is_open, balance)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(transfer, stage, order, caller)

template <class T>
concept has_json =
    std::derived_from<T, deposit> || std::derived_from<T, account> || std::same_as<T, start> || std::same_as<T,
                                                                                                             transfer>;

} // namespace bank

template <bank::has_json T>
struct troupe::codec<T> : troupe::json_codec<T> {};
