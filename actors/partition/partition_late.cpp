// What producers still send to the leader of before: it passes their batches on to the one of now. A change of leaders
// costs them one retry then, and not the time until they have found out who leads: librdkafka asks only 250 ms after it
// was refused, and each further refusal doubles that.
#include "actors/partition/late_answer.hpp"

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
  return view && view->producer_id() != no_producer_id;
}

} // namespace

bool partition_state::may_pass_on(const append_request& request) const {
  if (!follower_ || !led_until_ms_ || !is_connected(role_.state.leader))
    return false;
  auto since = now_ms() - *led_until_ms_;
  return since >= refused_for_ms && since < passed_on_for_ms && passed_.size() < passed_max && request.acks != 0
         && request.current_epoch == no_leader_epoch && request.batch.size() <= limits::batch_max_bytes
         && is_idempotent(request.batch);
}

void partition_state::pass_on(append_request& request) {
  // Also above what an earlier actor of this partition has used: its answers may still come.
  auto round = std::max(last_passed_ + 1, static_cast<std::uint64_t>(environment_.clock->monotonic_ns()));
  last_passed_ = round;
  passed_[round] = {std::move(request.reply_to), request.tag};
  replication::late_append what{log_->name(), role_.state.leader_epoch, round, request.acks, request.zstd_allowed};
  self_->send(
      environment_.gate,
      peer_send{role_.state.leader, peer_service::replication, replication::encode(what), {std::move(request.batch)}});
  self_->delayed_send(self_, answer_max, late_append_overdue{round});
}

/// The leader's side.
void partition_state::on_late_append(const late_append_asked& message) {
  auto& what = message.what;
  replication::late_appended answer{log_->name(), what.epoch, what.round};
  if (!leader_) {
    answer.code = replication::replica_code::not_leader;
    self_->send(environment_.gate, peer_send{message.from, peer_service::replication, replication::encode(answer), {}});
    return;
  }
  append_request request;
  request.batch = bytes::copy_of(message.batch.view());
  request.acks = what.acks;
  request.zstd_allowed = what.zstd_allowed;
  request.reply_to = self_->spawn(late_answer, environment_.gate, message.from, answer, partition_internal{self_});
  append(request);
}

// What the leader refuses it tells the producer itself, once that has found it.
void partition_state::on_late_answer(const replication::late_appended& answer) {
  append_reply reply;
  if (answer.code != replication::replica_code::none)
    reply.code = answer.code == replication::replica_code::not_leader ? errc::not_leader : errc::timed_out;
  reply.base_offset = answer.base_offset;
  reply.log_append_time = answer.append_time;
  reply.log_start = answer.log_start;
  answer_late(answer.round, std::move(reply));
}

/// It may have been appended.
void partition_state::on_late_overdue(late_append_overdue message) {
  append_reply reply;
  reply.code = errc::timed_out;
  answer_late(message.round, std::move(reply));
}

void partition_state::answer_late(std::uint64_t round, append_reply reply) {
  auto passed = passed_.extract(round);
  if (!passed)
    return; // given up
  reply.tag = passed.mapped().tag;
  self_->send(passed.mapped().reply_to, std::move(reply));
}

void partition_state::give_up_late() {
  while (!passed_.empty())
    on_late_overdue({passed_.begin()->first});
}

} // namespace troupe
