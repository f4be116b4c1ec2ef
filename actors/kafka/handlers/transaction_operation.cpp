#include "actors/kafka/handlers/transaction_operation.hpp"

#include "runtime/metadata/topic_name.hpp"

#include "runtime/record/transactional_producer_id.hpp"

namespace troupe::kafka {

request_tag transaction_steps::expect(const operation_context& context, continuation then) {
  deadline_ns_ = context.environment.clock->monotonic_ns() + coordinator_timeout_ms * ns_per_ms;
  steps_[next_step_] = {std::move(then)};
  return context.part(next_step_++);
}

void transaction_steps::ask(const operation_context& context, std::string id, coordinator::transaction_command command,
                            continuation then) {
  auto tag = expect(context, std::move(then));
  if (!context.doubts_coordinator(metadata::transaction_topic_name, id)
      || std::holds_alternative<coordinator::list_transactions>(command)) {
    caf::anon_send(context.environment.transactions,
                   transaction_request{tag, std::move(id), std::move(command), context.environment.self});
    return;
  }
  transaction_reply refusal{tag, errc::not_coordinator};
  on(context, refusal);
}

void transaction_steps::on(const operation_context& context, transaction_reply& reply) {
  auto found = steps_.find(reply.tag.part);
  if (found == steps_.end())
    return;
  auto is_last = ++found->second.replies >= reply.what.shards;
  found->second.then(context, reply);
  if (is_last)
    steps_.erase(found);
}

void transaction_steps::on(const operation_context& context, append_reply& reply) {
  transaction_reply outcome{reply.tag, reply.code};
  on(context, outcome);
}

void transaction_steps::on(const operation_context& context, producer_id_reply& reply) {
  transaction_reply outcome{reply.tag, reply.code};
  if (reply.code == errc::none)
    outcome.what.producer.id = record::transactional_producer_id(reply.id);
  on(context, outcome);
}

void transaction_steps::on_tick(const operation_context& context, std::int64_t now_ns) {
  while (!steps_.empty() && now_ns >= deadline_ns_) {
    transaction_reply outcome{context.part(steps_.begin()->first), errc::timed_out};
    on(context, outcome);
  }
}

} // namespace troupe::kafka
