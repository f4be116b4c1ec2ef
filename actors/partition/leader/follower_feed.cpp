#include "actors/partition/leader/follower_feed.hpp"

#include "actors/partition/log/replica_read.hpp"
#include "actors/scheduler/actor_callback.hpp"
#include "runtime/metadata/topic_traits.hpp"

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

/// Of each message besides its records, so that the window also bounds their number.
constexpr std::size_t streamed_cost_bytes = 4 * limits::kib;

} // namespace

catch_up_window& follower_feed::way_to(node_id follower) const {
  auto is_slow =
      context_.throttles(context_.options.follower_throttled_replicas, follower) || context_.throttles_move(follower);
  return is_slow ? *context_.environment.catching_up_slowly : *context_.environment.catching_up;
}

// What is in memory goes out uncopied; what is not comes from the reader, by way of an actor that sends it on.
bool follower_feed::send(const replication::follower_answer& answer) {
  replication::replica_records message;
  message.partition = context_.name;
  message.epoch = answer.epoch;
  message.round = answer.round;
  message.code = answer.code;
  message.high_watermark = core_.high_watermark();
  message.log_start = log().log_start();
  message.diverging = answer.diverging;
  std::vector<bytes> records;
  if (answer.code == replication::replica_code::offset_out_of_range && replica_.whole() && replica_.whole()->remote()) {
    records = {storage::encode_origin(log().origin())}; // the follower has to know the producers of what it skips
    message.size_bytes = static_cast<std::uint32_t>(records.front().size());
  }
  auto is_behind = core_.may_hold(answer.to);
  auto pays = is_behind && context_.throttles_leader();
  if (answer.until > answer.from) {
    share_producers_with(answer.to);
    auto max_bytes = is_behind ? replication::catch_up_max_bytes : replication::records_max_bytes;
    auto plan = log().read(answer.from, answer.until, max_bytes, true);
    std::shared_ptr<catch_up_window::charge> charge;
    if (plan && (is_behind || plan->segment || plan->size_bytes > max_bytes))
      on_their_way_[answer.to] = charge = way_to(answer.to).open_charge(answer.to);
    if (is_behind && plan)
      charge->window = way_to(answer.to).take(answer.to, plan->segment ? max_bytes : plan->size_bytes);
    if (!plan) {
      spdlog::error("partition {}: failed to read the log for a follower: {}", context_.label(),
                    plan.error().message());
      message.code = replication::replica_code::failed;
    } else if (charge && *charge->allowance <= 0) {
      on_their_way_.erase(answer.to);
      message.code = replication::replica_code::failed; // the follower backs off and retries
    } else if (plan->segment) {
      context_.self->spawn(charged_replica_read, context_.environment, std::move(*plan->segment), answer.to, message,
                           pays, partition_internal{context_.self}, context_.label(), charge);
      return false;
    } else {
      if (charge) {
        charge->spent_bytes = static_cast<std::int64_t>(plan->size_bytes);
        *charge->allowance -= charge->spent_bytes;
      }
      auto& window = *context_.environment.streaming;
      message.continues = answer.may_continue && !charge && !plan->is_cut && !window.is_full(answer.to);
      if (message.continues)
        streamed_[answer.to].emplace_back(answer.until, window.take(answer.to, plan->size_bytes + streamed_cost_bytes));
      records = std::move(plan->batches);
      message.batches = static_cast<std::uint32_t>(records.size());
      message.size_bytes = static_cast<std::uint32_t>(plan->size_bytes);
      if (pays)
        context_.environment.quotas->leader.pay(plan->size_bytes, context_.now_ns());
    }
  }
  context_.self->send(context_.environment.gate,
                      peer_send{answer.to, peer_service::replication, replication::encode(message), std::move(records),
                                context_.name, answer.code == replication::replica_code::marks});
  return message.continues;
}

void follower_feed::share_producers() {
  for (auto node : context_.role.state.replicas)
    if (core_.is_parked(node))
      share_producers_with(node);
}

void follower_feed::share_producers_with(node_id follower) {
  auto& shared = shared_[follower];
  if (shared.expiries == replica_.producer_expiries())
    return;
  shared.expiries = replica_.producer_expiries();
  context_.send_to_replica(follower, replication::remembered_producers{context_.name, core_.epoch(), shared.round,
                                                                       log().log_end(), log().producers().ids()});
}

// A follower whose actor has restarted skips rounds, and may have recovered forgotten producers.
void follower_feed::note_round(const replication::replica_fetch& fetch) {
  if (fetch.round - std::exchange(shared_[fetch.follower].round, fetch.round) > 1)
    resend_producers(fetch.follower);
}

void follower_feed::release(node_id follower) {
  if (auto sent = on_their_way_.extract(follower); sent && turns_.contains(follower))
    turns_[follower].position += sent.mapped()->spent_bytes;
  streamed_.erase(follower);
}

bool follower_feed::take_turn(node_id follower, std::function<void()> on_turn) {
  using enum catch_up_window::priority;
  auto& window = way_to(follower);
  auto& turn = turns_[follower];
  if (turn.window != &window)
    turn = {&window, 0, nullptr, false};
  if (!on_turn_)
    on_turn_ = std::make_shared<std::function<void()>>(std::move(on_turn));
  if (!turn.ticket) {
    auto handler = [weak = std::weak_ptr{on_turn_}](std::int64_t) {
      if (auto alive = weak.lock())
        (*alive)();
    };
    auto traits = metadata::traits_of(context_.topic_name);
    auto rank = traits.is_internal || traits.is_backed_up_first ? internal_topic : other_topic;
    turn.ticket = window.request_turn(follower, rank, turn.position, replication::catch_up_max_bytes, [&] {
      return [callback = actor_callback{context_.self, handler}] { callback.call(std::int64_t{0}); };
    });
    turn.position = turn.ticket->position + std::int64_t{streamed_cost_bytes};
  }
  return turn.is_taken = turn.ticket->is_granted;
}

void follower_feed::end_turns() {
  std::erase_if(turns_, [this](const auto& entry) { return !core_.may_hold(entry.first); });
  for (auto& [follower, turn] : turns_)
    if (std::exchange(turn.is_taken, false))
      turn.ticket = nullptr;
}

void follower_feed::acknowledge(node_id follower, offset end) {
  std::erase_if(streamed_[follower], [end](const auto& one) { return one.first <= end; });
}

} // namespace troupe
