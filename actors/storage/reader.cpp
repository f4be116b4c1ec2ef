#include "actors/storage/reader.hpp"

#include "actors/scheduler/actor_status.hpp"
#include "runtime/base/compact_bytes.hpp"
#include "runtime/storage/segment/range_source.hpp"

#include <algorithm>
#include <chrono>

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

constexpr auto repeat_after = std::chrono::seconds{10};

// A segment that retention removed meanwhile: the client asks again and is told where the log begins.
errc seen_by_clients(const error& what) { return what == errc::not_found ? errc::offset_not_available : what.code; }

/// A fetch reserves its likely size before it is read, so that concurrent readers load no more than the response holds.
class allowance_claim {
public:
  explicit allowance_claim(const read_order& order) : allowance_(order.allowance) {
    if (!allowance_)
      return;
    std::uint64_t likely_bytes = 0;
    for (const auto& extent : order.read.segments)
      likely_bytes += storage::estimated_bytes(extent, order.read.from, order.read.limit);
    if (order.fetch)
      reserved_bytes_ = static_cast<std::int64_t>(std::min<std::uint64_t>(likely_bytes, order.read.max_bytes));
    auto left = allowance_->fetch_sub(reserved_bytes_);
    if (order.fetch || left <= 0)
      room_bytes_ = static_cast<std::size_t>(std::max<std::int64_t>(left, 0));
  }
  allowance_claim(const allowance_claim&) = delete;
  allowance_claim& operator=(const allowance_claim&) = delete;
  ~allowance_claim() { settle(0); }

  std::size_t room_bytes() const { return room_bytes_; }
  void settle(std::size_t used_bytes) {
    if (auto allowance = std::exchange(allowance_, nullptr))
      *allowance += reserved_bytes_ - static_cast<std::int64_t>(used_bytes);
  }

private:
  disk_allowance allowance_;
  std::int64_t reserved_bytes_ = 0;
  std::size_t room_bytes_ = SIZE_MAX;
};

} // namespace

list_offset_reply reply_of(request_tag tag, const record::batch_view& batch,
                           const result<std::optional<record::record_position>>& found) {
  list_offset_reply reply;
  reply.tag = tag;
  if (!found) {
    reply.code = found.error().code;
  } else if (*found) {
    reply.found = (*found)->offset;
    reply.timestamp = (*found)->timestamp;
    reply.epoch = batch.partition_leader_epoch();
  }
  return reply;
}

void reader_state::start(storage::file_system& files, storage::segment_reader_options options,
                         reader_keeper_actor keeper, storage_metrics_ptr metrics) {
  keeper_ = std::move(keeper);
  metrics_ = std::move(metrics);
  segments_ = std::make_unique<storage::segment_reader>(
      files, std::move(options), [](const std::string& damage) { spdlog::warn("reader: {}", damage); });
}

// A client that is refused asks again and again: what is the same is said once in a while only.
errc reader_state::refuse(const error& what) {
  metrics_->segment_read_failures.add();
  auto now = self_->clock().now();
  auto text = what.message();
  if (what != errc::not_found && (text != last_said_ || now - last_said_at_ > repeat_after)) {
    spdlog::error("reader: {}", text);
    last_said_ = std::move(text);
    last_said_at_ = now;
  }
  return seen_by_clients(what);
}

void reader_state::tell_of_rot(const partition_internal& owner) {
  if (segments_->rot() && owner)
    self_->send(owner, rot_found{*segments_->rot()});
}

// Limits are checked before a read and charged after it, so only one reader at a time may load a large batch.
void reader_state::read(read_order& order) {
  if (try_read(order, false))
    return;
  std::lock_guard lock{*metrics_->large_read};
  try_read(order, true);
}

bool reader_state::try_read(read_order& order, bool may_be_large) {
  auto room = order.fetch && order.fetch->response_room ? order.fetch->response_room() : SIZE_MAX;
  order.read.max_bytes = std::min(order.read.max_bytes, room);
  order.reply.has_more = room > 0; // otherwise the fetch waits before it is retried
  allowance_claim claim{order};
  if (room == 0 || claim.room_bytes() == 0) {
    self_->send(order.reply_to, std::move(order.reply));
    return true;
  }
  auto is_tight = order.fetch && order.fetch->is_memory_tight && order.fetch->is_memory_tight();
  auto defers = order.fetch && order.fetch->defers_oversized_batch;
  auto read = order.read;
  read.max_bytes = std::min(read.max_bytes, claim.room_bytes());
  if (defers)
    read.first_batch_max_bytes = 0;
  if (is_tight || !may_be_large)
    read.first_batch_max_bytes = std::min(read.first_batch_max_bytes, limits::batch_max_bytes);
  auto found = segments_->read(read);
  if (!may_be_large && !defers && read.at_least_one && found && found->batches.empty() && found->next < read.limit)
    return false;
  metrics_->segment_reads.add();
  tell_of_rot(order.owner);
  if (found && found->batches.empty() && found->next > order.read.from && order.fetch) {
    claim.settle(0);
    resume_fetch(order, found->next);
    return true;
  }
  if (found) {
    order.reply.has_more = defers || !is_tight || !found->batches.empty(); // otherwise the fetch waits before a retry
    // Room that a batch did not fit into is not offered to each of the other partitions in turn.
    auto is_blocked = read.max_bytes < order.read.max_bytes || (defers && !is_tight && found->batches.empty());
    claim.settle(std::max(found->size_bytes, is_blocked && found->next < read.limit ? read.max_bytes : 0));
    order.reply.batches = std::move(found->batches);
    compact(order.reply.batches);
    order.reply.size_bytes = found->size_bytes;
    order.reply.from_disk = true;
    order.reply.aborted = order.aborted.overlapping(order.read.from, found->next);
    metrics_->segment_read_bytes.add(found->size_bytes);
    if (order.counters)
      order.counters->fetched_bytes.add(found->size_bytes);
  } else {
    order.reply.code = refuse(found.error());
    order.reply.message = found.error().message();
  }
  self_->send(order.reply_to, std::move(order.reply));
  return true;
}

void reader_state::resume_fetch(read_order& order, offset from) {
  auto& fetch = *order.fetch;
  fetch.from = from;
  fetch.last_epoch = no_leader_epoch; // already checked, against the original offset
  fetch.wake_below_bytes = 0;         // must not replace a newer fetch of this client that is waiting
  self_->send(order.owner, std::move(fetch));
}

void reader_state::search(search_order& order) {
  list_offset_reply reply;
  reply.tag = order.tag;
  auto found = segments_->find_by_time(order.search);
  tell_of_rot(order.partition);
  if (!found) {
    reply.code = refuse(found.error());
  } else if (found->batch.empty()) {
    self_->send(order.partition,
                search_missed{order.tag, order.search.timestamp, found->next, order.reply_to, order.search.limit});
    return;
  } else if (auto batch = record::batch_view::parse(found->batch.view())) {
    record::decompression_budget budget;
    auto position = record::find_by_time(*batch, order.search.timestamp, order.search.from, budget);
    if (position && !*position) { // it is young enough only because of records below `from`
      self_->send(order.partition, search_missed{order.tag, order.search.timestamp, batch->next_offset(),
                                                 order.reply_to, order.search.limit});
      return;
    }
    reply = reply_of(order.tag, *batch, position);
  }
  self_->send(order.reply_to, std::move(reply));
}

void reader_state::find_stamp(const stamp_order& order) {
  list_offset_reply reply;
  reply.tag = order.tag;
  auto found = segments_->read(order.read);
  tell_of_rot(order.partition);
  if (!found) {
    reply.code = refuse(found.error());
  } else if (!found->batches.empty()) {
    record::decompression_budget budget;
    if (auto batch = record::batch_view::parse(found->batches.front().view()))
      reply = reply_of(order.tag, *batch, record::find_max_timestamp(*batch, budget, order.read.from));
  }
  self_->send(order.reply_to, std::move(reply));
}

void reader_state::report() {
  self_->send(keeper_, order_done{});
  while (!has_waiting_messages(self_) && segments_->read_ahead()) {
  }
}

void reader_state::forget(const partitions_forgotten& message) {
  for (auto& partition : message.partitions)
    segments_->forget(partition);
}

reader_actor::behavior_type reader(reader_actor::stateful_pointer<reader_state> self, storage::file_system* files,
                                   storage::segment_reader_options options, reader_keeper_actor keeper,
                                   storage_metrics_ptr metrics) {
  auto* state = &self->state;
  // Without it nobody would ever end this one, who then does not read on for those who have ended as well.
  self->monitor<caf::message_priority::high>(keeper);
  self->set_down_handler([self](const caf::down_msg& down) { self->quit(down.reason); });
  state->start(*files, std::move(options), std::move(keeper), std::move(metrics));
  return {
      [state](read_order& m) {
        state->read(m);
        state->report();
      },
      [state](search_order& m) {
        state->search(m);
        state->report();
      },
      [state](const stamp_order& m) {
        state->find_stamp(m);
        state->report();
      },
      [state](const check_order& m) {
        state->verify(m);
        state->report();
      },
      [state](const partitions_forgotten& m) { state->forget(m); },
  };
}

} // namespace troupe
