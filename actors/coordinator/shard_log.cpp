#include "actors/coordinator/shard_log.hpp"

#include "runtime/record/batch_view.hpp"
#include "runtime/record/record_view.hpp"

#include <caf/send.hpp>

namespace troupe {

namespace {

constexpr std::uint32_t read_size_bytes = 1024 * 1024;

/// False: the bytes are no batches.
bool read_batches(const bytes& slice, offset& next, const shard_log::reader& read,
                  const shard_log::batch_observer& observe) {
  record::batch_cursor batches{slice.view()};
  while (auto batch = batches.next()) {
    if (observe)
      observe(*batch);
    record::decompression_budget budget;
    auto records = record::batch_records::open(*batch, budget);
    if (!records)
      return false;
    while (auto one = records->next())
      if (one->key && !batch->is_control() && records->offset_of(*one) >= next)
        read(*one->key, one->value);
    if (!records->ok())
      return false;
    next = batch->next_offset();
  }
  return batches.ok();
}

} // namespace

void shard_log::begin(partition_client self) {
  self_ = std::move(self);
  ++attempt_;
  next_ = offset{0};
  end_ = no_offset;
  // What an earlier coordinator of this node has sent either lies below the end or is refused.
  caf::anon_send(partition_, epoch_end_request{{0, attempt_}, epoch_, epoch_, self_, true});
}

shard_log::progress shard_log::on(const epoch_end_reply& reply) {
  if (!is_current(reply.tag))
    return progress::reads;
  if (reply.code != errc::none || reply.end_offset == no_offset)
    return progress::failed;
  end_ = reply.end_offset;
  fetch();
  return progress::reads;
}

// What is not committed yet is waited for: the leader before may have acknowledged it.
void shard_log::fetch() {
  caf::anon_send(partition_, fetch_request{{0, attempt_}, next_, epoch_, read_size_bytes, true, 1, self_});
}

shard_log::progress shard_log::on(const fetch_reply& reply, const reader& read, const batch_observer& observe) {
  if (!is_current(reply.tag))
    return progress::reads;
  if (reply.code == errc::offset_out_of_range && next_ < reply.log_start) {
    next_ = reply.log_start;
    fetch();
    return progress::reads;
  }
  if (reply.code != errc::none)
    return progress::failed;
  for (auto& slice : reply.batches)
    if (!read_batches(slice, next_, read, observe))
      return progress::failed;
  if (next_ >= end_ || (reply.batches.empty() && reply.high_watermark >= end_))
    return progress::loaded;
  if (!reply.batches.empty())
    fetch();
  return progress::reads;
}

void shard_log::on(const fetch_wakeup& wakeup) {
  if (is_current(wakeup.tag))
    fetch();
}

void shard_log::append(std::uint64_t number, bytes batch,
                       const std::optional<coordinator::offset_transaction>& transaction) {
  append_request request{{number, attempt_}, std::move(batch), -1, true, self_, epoch_};
  request.from_coordinator = true;
  if (transaction) {
    request.transactional_id = transaction->id;
    request.transaction_v2 = transaction->is_v2;
  }
  caf::anon_send(partition_, std::move(request));
}

void shard_log::refuse(std::uint64_t number, errc why) {
  append_reply reply;
  reply.tag = {number, attempt_};
  reply.code = why;
  caf::anon_send(self_, std::move(reply));
}

} // namespace troupe
