#include "actors/partition/features/tiering/backup_loader.hpp"

#include "actors/partition/log/replicated_batches.hpp"
#include "runtime/tier/restored_batches.hpp"
#include "runtime/tier/succession.hpp"

namespace troupe {

namespace {

constexpr std::uint32_t load_step_bytes = 4 * limits::mib;
constexpr std::int64_t load_pause_ms = 1'000;

} // namespace

bool backup_loader::is_superseded(const partition_context& context) {
  const auto& tier = context.tier();
  if (tier.kind != metadata::tier_kind::backup || context.options.cleanup_compact)
    return false;
  return std::ranges::any_of(context.role.state.mirror->cuts, [&](const metadata::log_cut& cut) {
    return cut.at < tier.end && tier.last_epoch < cut.epoch;
  });
}

// Every transaction that begins in the store had ended when that was written, so a complete log has their markers. A
// mirror gets them from its source, which has other records at the offsets that they would take here.
bool backup_loader::is_needed(const partition_context& context, const local_replica& replica) {
  const auto& tier = context.tier();
  const auto& log = replica.log();
  if (context.wanted_tier() != tier.kind || !tier.has_records() || is_superseded(context))
    return false;
  // A log with a later epoch was led on after it had diverged, which 0.3.0 allowed.
  if (!tier::continues(log, tier))
    return log.log_end() < tier.end || log.last_record_epoch() <= tier.last_epoch;
  auto began_in_store = [&](const auto& open) { return open.second.first < tier.end; };
  return context.options.mirror_link.empty() && log.epoch_at(tier.end - 1) == tier.last_epoch
         && !log.transactions().gap() && std::ranges::any_of(log.transactions().open(), began_in_store);
}

backup_loader::backup_loader(const partition_context& context, local_replica& replica, const tiered_log& whole)
    : context_(context), replica_(replica), whole_(whole), phase_(phase::copying), verified_end_(context.tier().start),
      round_(static_cast<std::uint64_t>(context.now_ns())) {
  const auto& tier = context_.tier();
  if (tier::continues(log(), tier)) {
    context_.log_event(partition_event::resumed_from_store, "ending the transactions that are open at offset "
                                                                + std::to_string(tier.end.value())
                                                                + " as the object store records it");
  } else {
    context_.log_event(partition_event::resumed_from_store, "loading offsets up to " + std::to_string(tier.end.value())
                                                                + " from the backup in the object store");
    if (log().log_end() > tier.start && !(context_.environment.tier && is_restored()))
      phase_ = phase::comparing;
  }
  report({});
}

backup_loader::~backup_loader() {
  if (const auto& service = context_.environment.tier)
    service->resources->board->erase(context_.name);
}

bool backup_loader::advance() {
  const auto end = context_.tier().end;
  if (is_reading_ || log().durable_end() < log().log_end())
    return false;
  if (phase_ == phase::comparing && whole_.stored().known)
    compare();
  if (phase_ == phase::done || phase_ == phase::verified || !is_needed(context_, replica_))
    return true;
  if (!replica_.has_room() || context_.now_ms() < retry_at_ms_)
    return false;
  if (phase_ == phase::copying && log().log_end() >= end)
    phase_ = phase::closing;
  if (phase_ == phase::closing && knows_outcomes())
    close_transactions({});
  else if (!context_.environment.tier)
    report("this broker has no object_store");
  else if (phase_ == phase::copying || phase_ == phase::verifying)
    request(phase_ == phase::copying ? log().log_end() : verified_end_, load_step_bytes);
  else
    request(end - 1, 0); // while comparing, this only shows why the manifest is unknown
  return false;
}

/// The backup may lack tombstones for the keys in a log that ends below its compacted part.
void backup_loader::compare() {
  const auto& tier = context_.tier();
  const auto listed = whole_.stored().known;
  auto last = std::min(log().log_end(), tier.end) - 1;
  auto is_prefix = storage::epoch_cache{listed->epochs}.epoch_at(last) == log().epoch_at(last);
  if (!is_prefix && log().last_record_epoch() > tier.last_epoch)
    phase_ = phase::done;
  else
    phase_ = is_prefix && log().log_end() >= listed->compacted_end ? phase::copying : phase::verifying;
}

void backup_loader::request(offset from, std::uint32_t max_bytes) {
  const request_tag tag{++round_, static_cast<std::uint32_t>(own_read::backup)};
  fetch_request read{tag, from, no_leader_epoch, max_bytes, true, 0, caf::actor_cast<partition_client>(context_.self)};
  read.read_committed = read.awaits_download = true;
  fetch_reply reply;
  reply.tag = tag;
  is_reading_ = true;
  context_.self->send(
      context_.environment.tier->reader,
      remote_read_order{context_.name, whole_.stored(), context_.tier().end, std::move(read), std::move(reply), false});
}

void backup_loader::on_read(fetch_reply& reply) {
  if (reply.tag.request != round_ || !std::exchange(is_reading_, false))
    return;
  if (reply.code != errc::none) {
    retry_at_ms_ = context_.now_ms() + load_pause_ms;
    report(reply.message);
    return;
  }
  if (phase_ == phase::comparing) {
    retry_at_ms_ = context_.now_ms() + load_pause_ms;
  } else if (phase_ == phase::verifying) {
    for (record::batch_cursor cursor{reply.batches.back().view()}; auto batch = cursor.next();)
      verified_end_ = batch->next_offset();
    phase_ = verified_end_ < context_.tier().end ? phase::verifying : phase::verified;
  } else if (phase_ == phase::copying) {
    append(reply.batches);
  } else {
    close_transactions(reply.aborted);
  }
  replica_.write_out();
  replica_.flush_if_due();
  report({});
}

bool backup_loader::is_restored() const {
  return !context_.tier().is_tiered()
         && !context_.tier().manifest.starts_with(
             tier::partition_folder(context_.environment.tier->cluster_id, context_.name));
}

void backup_loader::append(const std::vector<bytes>& slices) {
  std::vector<storage::tail_batch> batches;
  auto is_foreign = is_restored();
  for (const auto& slice : slices)
    for (record::batch_cursor cursor{slice.view()}; auto batch = cursor.next();) {
      if (batch->base_offset() >= context_.tier().end) // a restore may take only the front of a backup
        break;
      auto data = is_foreign ? tier::restored_batch(*batch) : bytes::copy_of(batch->data());
      batches.push_back({data, storage::facts_of(*record::batch_view::parse(data.view()))});
    }
  take_rest_of_empty(batches, log().log_end());
  replica_.set_high_watermark(log().log_end());
  replica_.settle(log().log_end());
  for (auto& [data, facts] : batches)
    replica_.append_exposed(std::move(data), facts, context_.wall(), std::nullopt);
  replica_.sync();
}

std::optional<bool> backup_loader::outcome_of(producer_id producer, offset first) const {
  auto listed = whole_.stored().known;
  return listed ? listed->outcome_of(producer, first) : std::nullopt;
}

bool backup_loader::knows_outcomes() const {
  return std::ranges::all_of(log().transactions().open(), [this](const auto& open) {
    return open.second.first >= context_.tier().end || outcome_of(open.first, open.second.first);
  });
}

/// Each gets the outcome that it had in the log that was uploaded. The last object's footer has those that the manifest
/// does not.
void backup_loader::close_transactions(const std::vector<record::aborted_transaction>& aborted) {
  auto is_foreign = is_restored();
  for (const auto& [producer, open] : std::map{log().transactions().open()}) {
    if (open.first >= context_.tier().end)
      continue;
    auto commits = std::ranges::none_of(aborted, [&, id = producer](const record::aborted_transaction& one) {
      return (is_foreign ? tier::restored_producer(one.producer) : one.producer) == id;
    });
    auto marker = record::build_marker({producer, open.epoch, outcome_of(producer, open.first).value_or(commits), 0},
                                       context_.wall());
    record::assign_offsets(marker, log().log_end(), context_.role.state.leader_epoch);
    auto facts = storage::facts_of(*record::batch_view::parse(marker.view()));
    replica_.append_exposed(std::move(marker), facts, context_.wall(), std::nullopt);
  }
  replica_.sync();
  replica_.write_out();
  phase_ = phase::done;
}

void backup_loader::report(const std::string& problem) {
  if (!std::exchange(has_problem_, !problem.empty()) && has_problem_)
    context_.log_event(
        partition_event::tier_failed,
        (context_.tier().is_tiered()
             ? "cannot read how its open transactions ended, and serves no client until it can: "
             : "cannot load the backup, and serves no client until it can or remote.log.copy.disable is set: ")
            + problem);
  if (const auto& service = context_.environment.tier)
    service->resources->board->set(context_.name, {.topic = context_.topic_name,
                                                   .local_start = log().log_start(),
                                                   .stable_end = log().log_end(),
                                                   .is_loading = true,
                                                   .problem = problem});
}

} // namespace troupe
