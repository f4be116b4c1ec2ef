#include "actors/partition/follower/append_forwarder.hpp"

#include "runtime/record/batch_view.hpp"

#include <algorithm>
#include <chrono>

namespace troupe {

namespace {

/// What comes at once is refused: who was never refused would not ask who leads. It is over before anybody tries again
/// (Kafka's retry.backoff.ms is 100).
constexpr std::int64_t refused_for_ms = 50;
/// And what comes when librdkafka is about to ask (250 ms) is refused again: it connects with a new leader at once only
/// if something waits for that, and otherwise up to a second later.
constexpr std::int64_t passed_on_for_ms = 200;
constexpr std::size_t passed_max = 1'000;
constexpr auto answer_max = std::chrono::milliseconds{1'000};

/// Its batches are told apart by their numbers, whichever way they come: none is appended twice or before another.
bool is_idempotent(const bytes& batch) {
  auto view = record::batch_view::parse(batch.view());
  return view && view->producer_id() != no_producer_id && !view->is_transactional(); // which needs its transactional id
}

} // namespace

bool append_forwarder::may_pass_on(const append_request& request) const {
  if (!led_until_ms_ || !context_.is_connected(context_.role.state.leader))
    return false;
  auto since = context_.now_ms() - *led_until_ms_;
  return since >= refused_for_ms && since < passed_on_for_ms && passed_.size() < passed_max && request.acks != 0
         && request.current_epoch == no_leader_epoch && request.batch.size() <= limits::batch_max_bytes
         && is_idempotent(request.batch);
}

void append_forwarder::pass_on(append_request& request) {
  // Also above what an earlier actor of this partition has used: its answers may still come.
  auto round = std::max(last_passed_ + 1, static_cast<std::uint64_t>(context_.now_ns()));
  last_passed_ = round;
  passed_[round] = {std::move(request.reply_to), request.tag};
  replication::late_append what{context_.name, context_.role.state.leader_epoch, round, request.acks,
                                request.zstd_allowed};
  context_.send_to_replica(context_.role.state.leader, what, {std::move(request.batch)});
  context_.self->delayed_send(context_.self, answer_max, late_append_overdue{round});
}

// What the leader refuses it tells the producer itself, once that has found it.
void append_forwarder::on_response(const replication::late_appended& answer) {
  append_reply reply;
  if (answer.code != replication::replica_code::none)
    reply.code = answer.code == replication::replica_code::not_leader ? errc::not_leader : errc::timed_out;
  reply.base_offset = answer.base_offset;
  reply.log_append_time = answer.append_time;
  reply.log_start = answer.log_start;
  answer_late(answer.round, std::move(reply));
}

/// It may have been appended.
void append_forwarder::on_timeout(late_append_overdue message) {
  append_reply reply;
  reply.code = errc::timed_out;
  answer_late(message.round, std::move(reply));
}

void append_forwarder::answer_late(std::uint64_t round, append_reply reply) {
  auto passed = passed_.extract(round);
  if (!passed)
    return; // given up
  reply.tag = passed.mapped().tag;
  context_.self->send(passed.mapped().reply_to, std::move(reply));
}

void append_forwarder::give_up() {
  while (!passed_.empty())
    on_timeout({passed_.begin()->first});
}

} // namespace troupe
