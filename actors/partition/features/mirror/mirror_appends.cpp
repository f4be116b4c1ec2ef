#include "actors/partition/features/mirror/mirror_appends.hpp"

#include "actors/partition/leader/leader_appends.hpp"
#include "runtime/metadata/link_queries.hpp"
#include <troupe/check.hpp>

namespace troupe {

namespace {

/// A failover aborts what is open. But a mirror that was loaded from the object store may only lack the marker.
bool was_committed(const local_replica& replica, producer_id producer) {
  const auto* open = replica.log().transactions().find_open(producer);
  return open != nullptr && replica.whole() != nullptr && replica.whole()->has_committed(producer, open->first);
}

} // namespace

void refuse_on_mirror(const partition_context& context, const append_request& request) {
  append_reply reply;
  reply.tag = request.tag;
  if (!marker_in(request)) {
    auto why = metadata::read_only_error(context.topic_name, context.options.mirror_link);
    reply.code = why.code;
    reply.message = std::move(why.detail);
    context.counters->refused_batches.add_alone();
  }
  context.self->send(request.reply_to, std::move(reply));
}

errc mirror_appends::admit(const mirror_request& request) const {
  if (auto code = check_leader_epoch(request.epoch, core_.epoch()); code != errc::none)
    return code;
  if (context_.options.mirror_link.empty())
    return errc::not_leader;
  if (request.write.batches.empty())
    return errc::none;
  return replica_.has_room() ? core_.admit(replication::required_acks::all) : errc::no_space;
}

bool mirror_appends::append(mirror_request& request) {
  if (auto code = admit(request); code != errc::none) {
    reply(request.reply_to, request.round, code);
    return false;
  }
  const auto end_before = replica_.log().log_end();
  const auto now = context_.wall();
  for (auto& batch : request.write.batches) {
    auto view = record::batch_view::parse(batch.view());
    CHECK(view.has_value(), "the fetcher has parsed every batch");
    auto facts = storage::facts_of(*view);
    if (facts.base != replica_.log().log_end())
      break;
    if (facts.part == storage::transaction_part::abort && was_committed(replica_, facts.producer)) {
      batch = record::build_marker({facts.producer, facts.producer_epoch, true, 0}, now);
      record::assign_offsets(batch, facts.base, facts.epoch);
      view = record::batch_view::parse(batch.view());
      facts = storage::facts_of(*view);
    }
    core_.appended(facts.end(), replication::required_acks::none, 0);
    context_.counters->appended_batches.add_alone();
    context_.counters->appended_records.add_alone(static_cast<std::uint64_t>(view->record_count()));
    context_.counters->appended_bytes.add_alone(batch.size());
    replica_.append(std::move(batch), facts, now);
  }
  waiting_ = {std::move(request.reply_to), request.round, std::min(request.write.awaits, replica_.log().log_end())};
  on_high_watermark();
  if (replica_.log().log_end() == end_before)
    return false;
  replica_.touch();
  return true;
}

void mirror_appends::on_high_watermark() {
  if (waiting_.to && core_.high_watermark() >= waiting_.awaits)
    reply(std::exchange(waiting_.to, nullptr), waiting_.round, errc::none);
}

void mirror_appends::reply(const mirror_client& to, std::uint64_t round, errc code) const {
  const auto& log = replica_.log();
  mirror::local_log state{replica_.log_start(), log.log_end(), core_.high_watermark(), log.last_record_epoch()};
  state.knows_transactions = !log.transactions().gap();
  for (const auto& [producer, open] : log.transactions().open())
    state.open.push_back({producer, open.epoch, open.first});
  context_.self->send(to, mirror_reply{context_.name, round, code, std::move(state)});
}

} // namespace troupe
