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
TROUPE_JSON(start, from, to, amount)
TROUPE_JSON(deposit, amount)
TROUPE_JSON(debit, amount)
TROUPE_JSON(credit, amount)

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
TROUPE_JSON(account, is_open, balance)

constexpr troupe::entity_ref<account> accounts{"accounts"};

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
    context.tell(accounts[order.from], debit{order.amount});
    context.schedule_named("timeout", std::chrono::seconds{context.option<int>("timeout_s").value_or(30)});
  }
  void operator()(const debited& /*step*/, troupe::context& context) {
    if (stage == idle)
      throw std::invalid_argument{"there is no such transfer"};
    if (stage == timed_out)
      return refund(context, {});
    stage = crediting;
    context.unschedule_named("timeout");
    context.tell(accounts[order.to], credit{order.amount});
  }
  void operator()(const credited& /*step*/, troupe::context& context) const { finish(context, "done"); }
  void operator()(const refused& /*step*/, troupe::context& context) const {
    if (stage == crediting)
      refund(context, "no such account");
    else
      finish(context, "insufficient funds");
  }
  void expired(const troupe::timer& /*timeout*/, troupe::context& context) {
    stage = timed_out;
    context.reply(std::exchange(caller, {}), "timed out");
  }

  void refund(troupe::context& context, std::string_view outcome) const {
    context.tell(accounts[order.from], deposit{order.amount});
    finish(context, outcome);
  }
  void finish(troupe::context& context, std::string_view outcome) const {
    context.reply(caller, outcome);
    context.delete_entity();
  }
};
TROUPE_JSON(transfer, stage, order, caller)

} // namespace bank
