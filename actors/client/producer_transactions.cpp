#include "actors/client/producer_transactions.hpp"

#include "actors/client/variant_request.hpp"
#include "actors/remote/partition_calls.hpp"
#include "runtime/wire/produce.hpp"

namespace troupe::client {

namespace {

/// What delivery_queue is to make of an error: it must not fetch another producer id, and retries soon on not_leader.
errc in_transaction(errc code) {
  if (code == errc::invalid_producer_epoch)
    return errc::producer_fenced;
  return code == errc::concurrent_transactions || code == errc::unknown_broker ? errc::not_leader : code;
}

} // namespace

producer_transactions::producer_transactions(caf::local_actor* self, const cluster_access& cluster,
                                             const producer_options& options, const transaction_options& own,
                                             producer_core& records, const producer_topics& topics)
    : self_(self), cluster_(cluster), options_(options), transactional_id_(own.transactional_id), records_(records),
      topics_(topics), core_({own.transactional_id, static_cast<std::int32_t>(own.transaction_timeout_ms),
                              options.delivery_timeout_ms, options.retry_backoff_ms},
                             monotonic_ms(self->system())) {}

void producer_transactions::write(producer_core::append_order order) {
  auto& topic = records_.topic_name(order.topic);
  if (!core_.may_write({topic, order.to}))
    return held_.push_back(std::move(order));
  wire::produce_request request;
  request.transactional_id = transactional_id_;
  request.acks = static_cast<std::int16_t>(required_acks::all);
  request.timeout_ms = static_cast<std::int32_t>(options_.request_timeout_ms / 2);
  request.topic_data.push_back({topic, {}, {{order.to.value(), std::move(order.batch)}}});
  auto done = [me = caf::actor_cast<caf::actor>(self_),
               tag = append_tag{order.topic, order.to, order.number}](result<wire::produce_response> response) {
    auto reply = remote::to_append_reply(std::move(response));
    reply.tag = tag.packed();
    reply.code = in_transaction(reply.code);
    caf::anon_send(me, std::move(reply));
  };
  send_request<wire::produce_response>(
      cluster_, destination::broker(topics_.leader_node(order.topic, order.to)), std::move(request),
      {options_.request_timeout_ms, core_.produce_max_version(), false, self_->id()}, std::move(done));
}

void producer_transactions::send(transaction_core::request request) {
  auto to = destination::transaction_coordinator(transactional_id_);
  if (auto* offsets = std::get_if<wire::txn_offset_commit_request>(&request.body))
    to = destination::group_coordinator(offsets->group_id);
  else if (std::holds_alternative<wire::api_versions_request>(request.body))
    to = destination::any_broker();
  send_variant<txn_response>(cluster_, to, std::move(request.body),
                             {options_.request_timeout_ms, request.max_version, !request.is_retry},
                             [me = caf::actor_cast<caf::actor>(self_), id = request.id](result<txn_response> response) {
                               caf::anon_send(me, txn_reply{id, std::move(response)});
                             });
}

bool producer_transactions::advance(std::int64_t now_ms) {
  if (core_.refusal().code != errc::none) {
    held_.clear();
    if (records_.outstanding_records() > 0) {
      records_.give_up_all(core_.refusal());
      return true;
    }
  }
  if (auto identity = core_.take_identity())
    records_.set_transactional_identity(identity->first, identity->second);
  for (auto& order : std::exchange(held_, {}))
    write(std::move(order));
  if (auto request = core_.advance(records_.outstanding_records() == 0, now_ms))
    send(std::move(*request));
  auto has_run = false;
  for (; !core_.is_busy() && !deferred_.empty(); deferred_.pop_front()) {
    deferred_.front()();
    has_run = true;
  }
  return has_run;
}

} // namespace troupe::client
