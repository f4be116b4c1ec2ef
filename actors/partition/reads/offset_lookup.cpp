#include "actors/partition/reads/offset_lookup.hpp"

#include "actors/partition/reads/max_timestamp_search.hpp"
#include "actors/storage/reader.hpp"
#include "runtime/base/check.hpp"
#include "runtime/record/inspect.hpp"

#include <algorithm>
#include <utility>

namespace troupe {

namespace {

/// Takes two replies to one search for the largest timestamp, and passes on the one that wins.
partition_client::behavior_type later_record(partition_client::pointer self, const partition_client& reply_to) {
  return {
      [](const append_reply&) {},
      [](const fetch_reply&) {},
      [](const fetch_wakeup&) {},
      [self, reply_to, first = std::optional<list_offset_reply>{}](const list_offset_reply& reply) mutable {
        if (!first) {
          first = reply;
          return;
        }
        auto rank = [](const list_offset_reply& one) {
          return std::tuple{one.code != errc::none, one.timestamp, -one.found.value()};
        };
        self->send(reply_to, rank(*first) >= rank(reply) ? *first : reply);
        self->quit();
      },
      [](const epoch_end_reply&) {},
  };
}

} // namespace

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
  const auto& tier = context_.tier();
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
    reply.found = tier.is_tiered() && tier.has_records() ? tier.end - 1 : no_offset;
    reply.epoch = reply.found == no_offset ? no_leader_epoch : tier.last_epoch;
    break;
  case list_offset::earliest_pending_upload:
    reply.epoch = no_leader_epoch;
    if (tier.is_tiered())
      locate(tier.end, reply);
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

/// Whether the object store must be searched for a record that is at least that young.
bool offset_lookup::may_be_remote(timestamp_ms timestamp) const {
  return replica_.log_start() < log().log_start() && context_.tier().has_records()
         && timestamp <= context_.tier().max_timestamp;
}

template <class Order>
void offset_lookup::ask_store(Order order, request_tag tag, const partition_client& reply_to) {
  if (const auto& service = context_.environment.tier)
    context_.self->send(service->reader, std::move(order));
  else
    answer(reply_to, {tag, errc::io_error});
}

void offset_lookup::find_time_anywhere(const list_offset_request& request) {
  const search_missed local{request.tag, timestamp_ms{request.timestamp}, log().log_start(), request.reply_to,
                            replica_.readable_end(request.read_committed)};
  if (may_be_remote(local.timestamp))
    ask_store(remote_search_order{replica_.remote(), local, context_.self}, request.tag, request.reply_to);
  else
    search_locally(local);
}

void offset_lookup::find_max_timestamp_anywhere(list_offset_request request) {
  auto local = log().max_timestamp(replica_.readable_end(request.read_committed), replica_.accepted_end()).known;
  if (may_be_remote(local ? local->timestamp : no_timestamp)) {
    request.reply_to = context_.self->spawn(later_record, request.reply_to);
    ask_store(remote_max_timestamp_order{replica_.remote(), request.tag, request.reply_to}, request.tag,
              request.reply_to);
  }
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
  if (!replica_.is_remote(message.next) || message.next >= context_.tier().end) {
    search_locally(message);
    return;
  }
  auto local = message; // the local log has lost records to the store meanwhile
  local.next = log().log_start();
  ask_store(remote_search_order{replica_.remote(), local, context_.self}, message.tag, message.reply_to);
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
