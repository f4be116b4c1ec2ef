#include "actors/partition/segment_repair.hpp"

#include "actors/partition/replica_read.hpp"
#include "actors/partition/replicated_batches.hpp"

#include <algorithm>
#include <chrono>

#include <spdlog/spdlog.h>

namespace troupe {

/// The leader first: it has everything. Then who is in sync.
std::vector<node_id> segment_repair::who_may_have_it() const {
  std::vector<node_id> nodes;
  auto add = [&](node_id node) {
    if (node != context_.environment.self && context_.is_connected(node)
        && std::find(nodes.begin(), nodes.end(), node) == nodes.end())
      nodes.push_back(node);
  };
  add(context_.role.state.leader);
  for (auto& some : {context_.role.state.isr, context_.role.state.replicas})
    for (auto node : some)
      add(node);
  return nodes;
}

void segment_repair::on_corruption(const rot_found& message) {
  auto& where = message.where;
  if (!context_.environment.gate || where.end <= log().log_start() || where.end > log().flushed_end())
    return;
  auto needs_whole_copy = log().transactions().is_used() && where.from < log().compacted_end();
  auto question =
      core_.found({where.from, where.end, where.size_bytes, needs_whole_copy}, who_may_have_it(), context_.now_ms());
  if (!question)
    return;
  rot_ = where;
  spdlog::warn("partition {}: offsets {} to {} are corrupt ({} bytes of segment {} at position {}); fetching them from "
               "another replica",
               context_.label(), where.from.value(), where.end.value(), where.size_bytes, where.segment.base.value(),
               where.position);
  ask_for_lost(question);
}

void segment_repair::ask_for_lost(const replication::repair_core::question& question) {
  if (!question)
    return;
  auto& lost = core_.range();
  replication::repair_fetch fetch;
  fetch.partition = context_.name;
  fetch.epoch = std::max(context_.role.state.leader_epoch, leader_epoch{0});
  fetch.round = question->round;
  fetch.from = lost.from;
  fetch.end = lost.end;
  fetch.max_bytes =
      static_cast<std::uint32_t>(std::min<std::uint64_t>(lost.size_bytes, replication::records_max_bytes));
  context_.send_to_replica(question->to, fetch);
  context_.self->delayed_send(context_.self, std::chrono::milliseconds{core_.timeout_ms()},
                              repair_late{question->round});
}

/// Another replica asks. Any one may answer: who asked compares epochs.
void segment_repair::serve(const repair_asked& message, bool truncating) const {
  auto& fetch = message.fetch;
  replication::repair_records answer{context_.name, fetch.epoch, fetch.round, replication::replica_code::none, 0, 0};
  std::vector<bytes> records;
  auto from = std::max(fetch.from, log().log_start());
  auto end = std::min(fetch.end, log().durable_end());
  auto plan = from < end && !truncating ? log().read(from, end, fetch.max_bytes, true)
                                        : result<storage::read_plan>{storage::read_plan{}};
  if (plan && plan->segment) {
    context_.self->spawn(replica_read, context_.environment, std::move(*plan->segment), message.from, answer, false,
                         partition_internal{context_.self}, context_.label());
    return;
  }
  if (plan && !plan->batches.empty()) {
    records = std::move(plan->batches);
    answer.batches = static_cast<std::uint32_t>(records.size());
    answer.size_bytes = static_cast<std::uint32_t>(plan->size_bytes);
  } else {
    answer.code = replication::replica_code::failed;
  }
  context_.send_to_replica(message.from, answer, std::move(records));
}

void segment_repair::on_response(const repair_answered& message) {
  if (!core_.expects(message.from, message.answer.round))
    return;
  auto batches = split_replicated(message.body, message.answer.batches);
  auto extents = extents_of(batches.value_or(std::vector<storage::tail_batch>{}));
  auto start = log().log_start();
  auto place =
      core_.place(extents, message.body.size(), [&](offset at) { return log().epoch_at(std::max(at, start)); });
  if (!place) {
    spdlog::warn("partition {}: broker {} cannot supply offsets {} to {} for repair", context_.label(),
                 message.from.value(), rot_.from.value(), rot_.end.value());
    ask_for_lost(core_.refused(context_.now_ms()));
    return;
  }
  auto where = rot_;
  where.position += *place;
  where.size_bytes -= *place;
  core_.patching();
  context_.self->send(context_.environment.flusher, patch_order{{where, {message.body}}, core_.round(), context_.self});
}

void segment_repair::on_patch(const patch_done& message) {
  core_.patched(message.round, message.outcome.has_value(), context_.now_ms());
  if (message.outcome)
    spdlog::info("partition {}: repaired a corrupt segment from another replica", context_.label());
  else
    spdlog::error("partition {}: failed to repair a corrupt segment: {}", context_.label(),
                  message.outcome.error().message());
}

} // namespace troupe
