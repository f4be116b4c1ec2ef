#include "actors/partition/reads/offset_lookup.hpp"

#include "actors/partition/reads/max_timestamp_search.hpp"
#include "actors/storage/reader.hpp"
#include "runtime/record/inspect.hpp"
#include <troupe/check.hpp>

#include <algorithm>
#include <utility>

namespace troupe {

errc offset_lookup::check_epoch(leader_epoch asked) const {
  return leader_ ? check_leader_epoch(asked, leader_->epoch()) : errc::not_leader;
}

void offset_lookup::list_offset(const list_offset_request& request) {
  list_offset_reply reply;
  reply.tag = request.tag;
  reply.code = check_epoch(request.current_epoch);
  if (reply.code != errc::none) {
    answer(request.reply_to, std::move(reply));
    return;
  }
  reply.epoch = leader_->epoch();
  const auto remote = replica_.whole() ? replica_.whole()->remote() : std::nullopt;
  switch (request.timestamp) {
  case list_offset::latest:
    // An earlier leader may have said more (KIP-207).
    reply.code = leader_->settled() ? errc::none : errc::offset_not_available;
    if (leader_->settled())
      reply.found = replica_.readable_end(request.read_committed);
    break;
  case list_offset::earliest:
    locate(replica_.log_start(), reply);
    break;
  case list_offset::earliest_local:
    locate(std::max(replica_.log_start(), log().log_start()), reply);
    break;
  case list_offset::latest_tiered:
    reply.found = remote && remote->start < remote->end ? remote->end - 1 : no_offset;
    reply.epoch = remote && reply.found != no_offset ? remote->last_epoch : no_leader_epoch;
    break;
  case list_offset::earliest_pending_upload:
    reply.epoch = no_leader_epoch;
    if (remote)
      locate(remote->end, reply);
    break;
  case list_offset::max_timestamp:
    find_max_timestamp_anywhere(request);
    return;
  default:
    find_time_anywhere(request);
    return;
  }
  answer(request.reply_to, std::move(reply));
}

void offset_lookup::locate(offset at, list_offset_reply& reply) const {
  reply.found = at;
  reply.epoch = at < log().log_end() ? replica_.epoch_at(at) : leader_->epoch();
}

void offset_lookup::find_time_anywhere(const list_offset_request& request) {
  const search_missed local{request.tag, timestamp_ms{request.timestamp}, log().log_start(), request.reply_to,
                            replica_.readable_end(request.read_committed)};
  if (const auto* whole = replica_.whole(); !whole || !whole->search_remote(local))
    search_locally(local);
}

void offset_lookup::find_max_timestamp_anywhere(list_offset_request request) {
  if (const auto* whole = replica_.whole())
    request.reply_to = whole->search_remote_max_timestamp(request);
  find_max_timestamp(request);
}

void offset_lookup::find_time(request_tag tag, timestamp_ms timestamp, offset from, offset limit,
                              const partition_client& reply_to) {
  from = std::max({from, log().log_start(), replica_.log_start()});
  auto plan = log().find_by_time(timestamp, from, std::min(limit, replica_.high_watermark()));
  if (plan.segment) {
    context_.self->send(context_.environment.reader,
                        search_order{std::move(*plan.segment), tag, reply_to, context_.self});
    return;
  }
  if (!plan.batch) {
    find_nothing(tag, reply_to);
    return;
  }
  auto batch = record::batch_view::parse(plan.batch->view());
  CHECK(batch.has_value(), "a batch in the log can be read");
  record::decompression_budget budget;
  auto found = record::find_by_time(*batch, timestamp, from, budget);
  if (found && !*found) // it is young enough only because of records below `from`
    find_time(tag, timestamp, batch->next_offset(), limit, reply_to);
  else
    answer(reply_to, reply_of(tag, *batch, found));
}

/// As long as a leader does not know all that those before it have committed, there may be more (KIP-207).
void offset_lookup::find_nothing(request_tag tag, const partition_client& reply_to) {
  list_offset_reply reply;
  reply.tag = tag;
  if (!leader_ || !leader_->settled())
    reply.code = leader_ ? errc::offset_not_available : errc::not_leader;
  answer(reply_to, std::move(reply));
}

// After a deletion, the largest timestamp of a segment or batch may be one that is not there any more.
void offset_lookup::find_max_timestamp(const list_offset_request& request) {
  if (log().log_start() < replica_.log_start()) { // the local log has yet to follow a deletion
    answer(request.reply_to, {request.tag, errc::offset_not_available});
    return;
  }
  auto plan = log().max_timestamp(replica_.readable_end(request.read_committed), replica_.accepted_end());
  auto known = plan.known.value_or(storage::timestamp_position{});
  if (plan.cut_batch) {
    auto batch = record::batch_view::parse(plan.cut_batch->view());
    CHECK(batch.has_value(), "a batch in the log can be read");
    record::decompression_budget budget;
    auto found = record::find_max_timestamp(*batch, budget, log().log_start());
    if (found && *found && (*found)->timestamp > no_timestamp && (*found)->timestamp >= known.timestamp)
      known = {(*found)->timestamp, batch->base_offset()};
  }
  if (plan.cut_segment)
    context_.self->spawn(max_timestamp_search, context_.environment.reader, std::move(*plan.cut_segment),
                         max_timestamp_known{request.tag, known, request.reply_to, request.read_committed},
                         partition_internal{context_.self});
  else
    find_max_timestamp(max_timestamp_known{request.tag, known, request.reply_to, request.read_committed});
}

void offset_lookup::find_max_timestamp(const max_timestamp_known& message) {
  if (message.known.batch == no_offset || (message.read_committed && message.known.batch >= replica_.last_stable())) {
    find_nothing(message.tag, message.reply_to);
    return;
  }
  list_offset_reply reply;
  reply.tag = message.tag;
  if (message.known.batch >= replica_.high_watermark()) { // it may yet be cut off
    reply.code = errc::offset_not_available;
    answer(message.reply_to, std::move(reply));
    return;
  }
  auto from = std::max(message.known.batch, log().log_start());
  auto plan = log().read(from, replica_.accepted_end(), 0, true);
  if (plan && plan->segment) {
    context_.self->send(context_.environment.reader,
                        stamp_order{std::move(*plan->segment), message.tag, message.reply_to, context_.self});
    return;
  }
  if (plan && !plan->batches.empty()) {
    auto batch = record::batch_view::parse(plan->batches.front().view());
    CHECK(batch.has_value(), "a batch in the log can be read");
    record::decompression_budget budget;
    reply = reply_of(message.tag, *batch, record::find_max_timestamp(*batch, budget, from));
  }
  answer(message.reply_to, std::move(reply));
}

void offset_lookup::search_missed_on(const search_missed& message) {
  if (const auto* whole = replica_.whole(); !whole || !whole->resume_remote_search(message))
    search_locally(message);
}

void offset_lookup::search_locally(const search_missed& message) {
  find_time(message.tag, message.timestamp, message.next, message.limit, message.reply_to);
}

void offset_lookup::answer(const partition_client& to, list_offset_reply reply) {
  context_.self->send(to, std::move(reply));
}

void offset_lookup::epoch_end(const epoch_end_request& request) {
  epoch_end_reply reply;
  reply.tag = request.tag;
  reply.code = check_epoch(request.current_epoch);
  if (reply.code == errc::none && !replica_.knows_end_of(request.epoch))
    reply.code = errc::offset_not_available;
  if (reply.code == errc::none) {
    auto end = replica_.end_offset_for(request.epoch);
    reply.epoch = end.epoch;
    reply.end_offset = end.end;
  }
  context_.self->send(request.reply_to, std::move(reply));
}

} // namespace troupe
