#include "actors/partition/repair/segment_repair.hpp"

#include "actors/partition/log/replica_read.hpp"
#include "actors/partition/log/replicated_batches.hpp"

#include <algorithm>
#include <chrono>

#include <spdlog/spdlog.h>

namespace troupe {

// --- verification ---

segment_repair::~segment_repair() {
  if (is_listed_)
    context_.environment.corruption->set(context_.name, std::nullopt);
}

storage::log_verifier& segment_repair::verifier() {
  if (!verifier_)
    verifier_ = std::make_unique<storage::log_verifier>(log());
  return *verifier_;
}

void segment_repair::on_corruption(const rot_found& message) {
  verifier().suspect(message.where.from, message.where.end);
}

void segment_repair::on_flush_failure(const error& why) {
  if (why == errc::corrupt || why == errc::not_found)
    verifier().suspect(log().flushed_end() - 1, log().flushed_end());
}

void segment_repair::on_scan(const scan_step& step) {
  scan_round_ = step.round;
  scanner_ = step.reply_to;
  if (step.corrupt_from < step.corrupt_end)
    verifier().recheck(step.corrupt_from, step.corrupt_end);
  verifier().scan(step.range);
}

void segment_repair::on_replica_connected() {
  if (verifier_)
    verifier_->retry_soon();
}

void segment_repair::cancel() {
  core_.forget();
  if (verifier_)
    verifier_->invalidate();
}

void segment_repair::advance() {
  if (is_suspended_ || !verifier_ || !core_.is_idle())
    return;
  if (auto check = verifier_->next(context_.now_ms()))
    context_.self->send(context_.environment.reader, check_order{std::move(*check), context_.self});
  publish();
}

void segment_repair::on_checked(const check_done& message) {
  auto report = verifier().on_checked(message.outcome, context_.now_ms());
  announce(report);
  publish();
  if (report.scanned)
    context_.self->send(std::exchange(scanner_, nullptr), scan_step_done{scan_round_, *report.scanned});
  if (!report.scanned && message.outcome && !message.outcome->rot) // the reader may still hold a bad copy
    context_.self->send(context_.environment.reader, partitions_forgotten{{context_.name}});
  if (!report.to_repair)
    return;
  if (report.to_repair->end == log().flushed_end())
    replica_.seal(report.to_repair->segment);
  begin(*report.to_repair);
}

void segment_repair::announce(const storage::verifier_report& report) const {
  auto& table = *context_.environment.corruption;
  for (auto& range : report.repaired) {
    table.repaired.add();
    spdlog::info("partition {}: repaired a corrupt segment, and verified it up to offset {}", context_.label(),
                 range.end.value() - 1);
  }
  if (auto& range = report.found) {
    table.found.add();
    spdlog::warn("partition {}: offsets {} to {} are corrupt: {}", context_.label(), range->from.value(),
                 range->end.value() - 1, range->cause);
  }
  if (!report.rebuilt_index.empty()) {
    table.rebuilt_indexes.add();
    spdlog::warn("partition {}: rebuilt an index: {}", context_.label(), report.rebuilt_index);
  }
  if (report.failure)
    spdlog::warn("partition {}: cannot verify a segment: {}", context_.label(), report.failure->message());
}

void segment_repair::publish() {
  auto& ranges = verifier_->corrupt();
  std::optional<metrics::corrupt_replica> entry;
  if (!ranges.empty())
    entry = {context_.topic_name, ranges.begin()->first, ranges.rbegin()->second.end, ranges.size(),
             ranges.begin()->second.cause};
  if (std::exchange(is_listed_, entry.has_value()) || is_listed_)
    context_.environment.corruption->set(context_.name, std::move(entry));
}

// --- repair ---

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

void segment_repair::begin(const storage::segment_rot& where) {
  auto is_compacted = where.from < log().compacted_end();
  replication::lost_range lost{where.from,
                               where.end,
                               where.size_bytes,
                               is_compacted && log().transactions().is_used(),
                               is_compacted || context_.options.cleanup_compact,
                               where.position};
  rot_ = where;
  has_patched_ = false;
  auto sources = context_.environment.gate ? who_may_have_it() : std::vector<node_id>{};
  auto has_sources = !sources.empty();
  if (auto question = core_.found(lost, std::move(sources), context_.now_ms()); question || !has_sources)
    ask_for_lost(question);
}

void segment_repair::ask_for_lost(const replication::repair_core::question& question) {
  if (!question)
    return finish();
  auto& lost = core_.range();
  replication::repair_fetch fetch;
  fetch.partition = context_.name;
  fetch.epoch = std::max(context_.role.state.leader_epoch, leader_epoch{0});
  fetch.round = question->round;
  fetch.from = core_.wanted_from();
  fetch.end = lost.end;
  fetch.max_bytes =
      static_cast<std::uint32_t>(std::min<std::uint64_t>(lost.size_bytes, replication::records_max_bytes));
  context_.send_to_replica(question->to, fetch);
  context_.self->delayed_send(context_.self, std::chrono::milliseconds{core_.timeout_ms()},
                              repair_late{question->round});
}

/// The check is wider than the repair: a bad block or a missing file may have lost more than was known.
void segment_repair::finish() {
  if (has_patched_)
    verifier().recheck(rot_.from - 1, rot_.end + 1);
  else if (verifier().holds(rot_) && replica_.whole() && replica_.whole()->evict_local(rot_.end))
    spdlog::warn("partition {}: removing the local records below offset {} if the object store still has them",
                 context_.label(), rot_.end.value());
  else if (std::exchange(last_unrepaired_, rot_.end) != rot_.end && verifier().holds(rot_))
    spdlog::error("partition {}: cannot repair offsets {} to {}: {}; the other records stay available",
                  context_.label(), rot_.from.value(), rot_.end.value() - 1,
                  context_.is_replicated() ? "no reachable replica has a matching copy, will retry"
                                           : "there is no other replica");
}

void segment_repair::on_timeout(const repair_late& message) {
  auto was_idle = core_.is_idle();
  if (auto question = core_.late(message.round, context_.now_ms()); question || core_.is_idle() != was_idle)
    ask_for_lost(question);
}

/// Another replica asks. Any one may answer: who asked compares epochs.
void segment_repair::serve(const repair_asked& message, bool truncating) const {
  auto& fetch = message.fetch;
  replication::repair_records answer{context_.name, fetch.epoch, fetch.round, replication::replica_code::none, 0, 0};
  std::vector<bytes> records;
  auto from = std::max(fetch.from, log().log_start());
  auto end = std::min(fetch.end, replica_.accepted_end());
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
  if (!verifier().holds(rot_)) { // the patch could bring back a file that is being removed
    core_.forget();
    return finish();
  }
  auto batches = split_replicated(message.body, message.answer.batches);
  auto extents = extents_of(batches.value_or(std::vector<storage::tail_batch>{}));
  auto epoch_at = [this](offset at) { return log().epoch_at(std::max(at, log().log_start())); };
  auto place = core_.place(extents, message.body.size(), epoch_at);
  if (!place) {
    auto question = core_.measure(extents, message.body.size(), epoch_at);
    if (!question)
      spdlog::warn("partition {}: broker {} cannot supply offsets {} to {} for repair", context_.label(),
                   message.from.value(), rot_.from.value(), rot_.end.value() - 1);
    return ask_for_lost(question ? question : core_.refused(context_.now_ms()));
  }
  auto where = rot_;
  where.position = core_.range().position + *place;
  where.size_bytes = core_.range().size_bytes - *place;
  core_.patching(extents.back().last + 1, message.body.size());
  context_.self->send(context_.environment.flusher,
                      patch_order{{where, {message.body}, true}, core_.round(), context_.self});
}

void segment_repair::on_patch(const patch_done& message) {
  if (core_.is_idle() || message.round != core_.round()) // cancelled by a truncation
    return;
  has_patched_ = has_patched_ || message.outcome.has_value();
  auto question = core_.patched(message.round, message.outcome.has_value(), context_.now_ms());
  if (!message.outcome) {
    last_unrepaired_ = rot_.end;
    spdlog::error("partition {}: failed to repair a corrupt segment: {}", context_.label(),
                  message.outcome.error().message());
  }
  ask_for_lost(question);
}

} // namespace troupe
