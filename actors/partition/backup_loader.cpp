#include "actors/partition/backup_loader.hpp"

#include "actors/partition/replicated_batches.hpp"
#include "runtime/tier/restored_batches.hpp"

namespace troupe {

namespace {

constexpr std::uint32_t load_step_bytes = 4 * limits::mib;
constexpr std::int64_t load_pause_ms = 1'000;

} // namespace

// Every transaction that begins in a backup had ended when that was written, so a complete log has their markers.
bool backup_loader::is_needed(const partition_context& context, const local_replica& replica) {
  const auto& tier = context.tier();
  const auto& log = replica.log();
  if (tier.kind != metadata::tier_kind::backup || context.wanted_tier() != tier.kind || !tier.has_records())
    return false;
  auto began_in_backup = [&](const auto& open) { return open.second.first < tier.end; };
  return log.log_end() < tier.end
         || (log.epoch_at(tier.end - 1) == tier.last_epoch && !log.transactions().gap()
             && std::ranges::any_of(log.transactions().open(), began_in_backup));
}

backup_loader::backup_loader(const partition_context& context, local_replica& replica)
    : context_(context), replica_(replica),
      phase_(log().log_end() > context.tier().start && log().log_end() < context.tier().end ? phase::comparing
                                                                                            : phase::copying),
      round_(static_cast<std::uint64_t>(context.now_ns())) {
  context_.log_event(partition_event::resumed_from_store, "loading offsets up to "
                                                              + std::to_string(context_.tier().end.value())
                                                              + " from the backup in the object store");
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
  if (phase_ == phase::done || !is_needed(context_, replica_))
    return true;
  if (!replica_.has_room() || context_.now_ms() < retry_at_ms_)
    return false;
  if (log().log_end() >= end)
    phase_ = phase::closing;
  if (!context_.environment.tier)
    report("this broker has no object_store");
  else if (phase_ == phase::copying)
    request(log().log_end(), load_step_bytes);
  else
    request(std::min(log().log_end(), end) - 1, 0);
  return false;
}

void backup_loader::request(offset from, std::uint32_t max_bytes) {
  const request_tag tag{++round_, static_cast<std::uint32_t>(own_read::backup)};
  fetch_request read{tag, from, no_leader_epoch, max_bytes, true, 0, caf::actor_cast<partition_client>(context_.self)};
  read.read_committed = read.awaits_download = true;
  fetch_reply reply;
  reply.tag = tag;
  is_reading_ = true;
  context_.self->send(context_.environment.tier->reader,
                      remote_read_order{context_.name, replica_.remote(), context_.tier().end, std::move(read),
                                        std::move(reply), false});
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
    auto epoch = record::batch_view::parse(reply.batches.front().view())->partition_leader_epoch();
    phase_ = epoch == log().last_record_epoch() ? phase::copying : phase::done;
  } else if (phase_ == phase::copying) {
    append(reply.batches);
  } else {
    close_transactions(reply.aborted);
    phase_ = phase::done;
  }
  replica_.write_out();
  replica_.flush_if_due();
  report({});
}

bool backup_loader::is_restored() const {
  return !context_.tier().manifest.starts_with(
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

/// Each gets the outcome that it had in the log that was backed up.
void backup_loader::close_transactions(const std::vector<record::aborted_transaction>& aborted) {
  auto is_foreign = is_restored();
  for (const auto& [producer, open] : std::map{log().transactions().open()}) {
    if (open.first >= context_.tier().end)
      continue;
    auto commits = std::ranges::none_of(aborted, [&, id = producer](const record::aborted_transaction& one) {
      return (is_foreign ? tier::restored_producer(one.producer) : one.producer) == id;
    });
    auto marker = record::build_marker({producer, open.epoch, commits, 0}, context_.wall());
    record::assign_offsets(marker, log().log_end(), context_.role.state.leader_epoch);
    auto facts = storage::facts_of(*record::batch_view::parse(marker.view()));
    replica_.append_exposed(std::move(marker), facts, context_.wall(), std::nullopt);
  }
  replica_.sync();
}

void backup_loader::report(const std::string& problem) {
  if (!std::exchange(has_problem_, !problem.empty()) && has_problem_)
    context_.log_event(partition_event::tier_failed,
                       "cannot load the backup, and serves no client until it can or remote.log.copy.disable is set: "
                           + problem);
  if (const auto& service = context_.environment.tier)
    service->resources->board->set(context_.name, {.topic = context_.topic_name,
                                                   .local_start = log().log_start(),
                                                   .stable_end = log().log_end(),
                                                   .is_loading = true,
                                                   .problem = problem});
}

} // namespace troupe
