#include "actors/partition/reads/consumer_reads.hpp"

#include <utility>

namespace troupe {

void consumer_reads::fetch_as_leader(const fetch_request& request, replication::leader_core& leader) {
  auto is_deposed = request.last_epoch > leader.epoch(); // others have led since, and written
  fetch(request, is_deposed ? errc::unknown_leader_epoch : check_leader_epoch(request.current_epoch, leader.epoch()),
        &leader);
}

// A follower has what lies below the high watermark as it knows it, which is committed; it may be behind the leader's.
void consumer_reads::fetch_as_follower(const fetch_request& request, bool readable) {
  auto own = context_.role.state.leader_epoch;
  fetch(request, readable && request.any_replica ? check_leader_epoch(request.current_epoch, own) : errc::not_leader,
        nullptr);
}

void consumer_reads::fetch(const fetch_request& request, errc refusal, replication::leader_core* leader) {
  replica_.touch();
  fetch_reply reply;
  reply.tag = request.tag;
  reply.code = refusal;
  reply.log_start = replica_.log_start();
  // A start that comes with the metadata may be ahead of what this replica knows to be committed.
  reply.high_watermark = std::max(replica_.high_watermark(), reply.log_start);
  reply.last_stable = std::max(replica_.last_stable(), reply.log_start);
  if (reply.code == errc::none && request.from >= reply.log_start && !replica_.knows_end_of(request.last_epoch))
    reply.code = leader ? errc::offset_not_available : errc::not_leader; // only a leader will learn it
  if (reply.code != errc::none) {
    context_.self->send(request.reply_to, std::move(reply));
    return;
  }
  if (request.is_counted)
    context_.counters->fetches.add_alone();
  if (diverges(request, reply)) {
    context_.self->send(request.reply_to, std::move(reply));
    return;
  }
  if (request.from < std::max(reply.log_start, log().log_start())) {
    fetch_below_local(request, std::move(reply));
    return;
  }
  auto limit = replica_.readable_end(request.read_committed);
  auto& aborted = log().transactions().aborted();
  auto plan = log().read_for_consumer(request.from, limit, request.max_bytes, request.at_least_one);
  if (!plan) {
    reply.code = plan.error().code;
    context_.self->send(request.reply_to, std::move(reply));
    return;
  }
  if (plan->segment) {
    plan->segment->allows_file_ranges = request.accepts_file_ranges && !context_.options.read_verification
                                        && context_.environment.corruption->size() == 0;
    context_.self->send(context_.environment.reader,
                        read_order{std::move(*plan->segment), std::move(reply), request.reply_to,
                                   request.is_counted ? context_.counters : nullptr, context_.self, request.from_disk,
                                   request, request.read_committed ? aborted : storage::finished_transactions{}});
    return;
  }
  reply.batches = std::move(plan->batches);
  reply.size_bytes = plan->size_bytes;
  if (request.read_committed && !reply.batches.empty())
    reply.aborted =
        aborted.overlapping(request.from, record::batch_view::parse(reply.batches.back().view())->next_offset());
  reply.has_more = plan->is_cut;
  if (request.is_counted)
    context_.counters->fetched_bytes.add(reply.size_bytes);
  auto more_wanted = reply.size_bytes < request.wake_below_bytes && !plan->is_cut;
  if (more_wanted && request.from >= limit) {
    if (!idle_)
      idle_ = std::make_shared<std::atomic<bool>>(true);
    reply.idle = idle_;
  }
  context_.self->send(request.reply_to, std::move(reply));
  if (more_wanted)
    wait_for_more(request, leader);
}

void consumer_reads::fetch_below_local(const fetch_request& request, fetch_reply reply) {
  if (const auto* whole = replica_.whole(); whole && request.from >= reply.log_start)
    return whole->fetch_remote(request, std::move(reply));
  reply.code = errc::offset_out_of_range;
  context_.self->send(request.reply_to, std::move(reply));
}

/// Whether the reader has read what is not in this log, or is not any more; the reply says where that begins. What a
/// follower lacks of the latest epoch may yet come.
bool consumer_reads::diverges(const fetch_request& request, fetch_reply& reply) const {
  if (request.last_epoch == no_leader_epoch || request.from < replica_.log_start())
    return false;
  auto here = replica_.end_offset_for(request.last_epoch);
  if (here.end == no_offset || (here.epoch == request.last_epoch && here.end >= request.from))
    return false;
  reply.diverging_epoch = here.epoch;
  reply.diverging_end = here.end;
  return true;
}

// A client has one fetch under way: a newer one takes the place of an older one that was never woken.
void consumer_reads::wait_for_more(const fetch_request& request, replication::leader_core* leader) {
  replication::token who = request.reply_to->id();
  auto [client, is_new] = waiting_.try_emplace(who);
  if (is_new)
    context_.self->monitor(request.reply_to);
  else if (client->second.reply_to && leader)
    leader->stop_waiting(client->second.place);
  client->second = {request.reply_to.address(), request.reply_to, request.tag,
                    leader ? leader->wait_for(replica_.high_watermark(), who) : replication::waiter{}};
}

void consumer_reads::end_idle() {
  if (auto mark = std::exchange(idle_, nullptr))
    *mark = false;
}

void consumer_reads::announce_change() {
  end_idle();
  for (const auto& [id, client] : waiting_)
    if (client.reply_to)
      context_.self->send(client.reply_to, fetch_wakeup{client.tag, context_.name});
}

void consumer_reads::wake(replication::token who) {
  end_idle();
  auto& client = waiting_.at(who);
  context_.self->send(client.reply_to, fetch_wakeup{client.tag, context_.name});
  client.reply_to = nullptr;
}

/// Of a follower, which has no more than a few: all are told.
void consumer_reads::wake_all() {
  end_idle();
  for (auto& [id, client] : waiting_)
    if (client.reply_to)
      context_.self->send(std::exchange(client.reply_to, nullptr), fetch_wakeup{client.tag, context_.name});
}

void consumer_reads::forget(const caf::actor_addr& address, replication::leader_core* leader) {
  auto client = waiting_.find(address.id());
  if (client == waiting_.end())
    return;
  if (client->second.reply_to && leader)
    leader->stop_waiting(client->second.place);
  waiting_.erase(client);
}

void consumer_reads::demonitor_all() {
  for (auto& [id, client] : waiting_)
    context_.self->demonitor(client.address);
}

} // namespace troupe
