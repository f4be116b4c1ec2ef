#include "actors/partition/features/mirror/mirror_feature.hpp"

#include "actors/partition/leader/leader_role.hpp"
#include "actors/partition/log/log_truncation.hpp"
#include "actors/partition/repair/transaction_rescan.hpp"
#include "runtime/metadata/link_state.hpp"

#include <spdlog/fmt/fmt.h>

namespace troupe {

void mirror_feature::append(mirror_request& request) {
  const auto& context = parts_.context;
  auto& replica = parts_.replica;
  auto& leader = parts_.leader;
  if (!leader)
    return context.self->send(request.reply_to, mirror_reply{context.name, request.round, errc::not_leader});
  auto start = std::min(request.write.start, replica.high_watermark());
  if (request.epoch == context.role.state.leader_epoch && start > replica.log_start()
      && !parts_.features.any(&partition_feature::takes_deletion, delete_records_request{{}, start, {}})
      && replica.delete_before(start))
    replica.delete_if_due();
  if (!appends_)
    appends_.emplace(context, replica, leader->core());
  if (appends_->append(request))
    leader->on_appended();
}

// A log with a record of the cut's epoch was truncated before it got that record. No cut is made below what a tiered
// or compacted topic has uploaded, so one that would discard such records was made from outdated metadata.
void mirror_feature::apply_cuts() {
  const auto& context = parts_.context;
  auto& replica = parts_.replica;
  const auto& log = replica.log();
  auto at = log.log_end();
  auto last_epoch = log.last_record_epoch();
  const auto& tier = context.tier();
  const auto store_follows = tier.kind == metadata::tier_kind::backup && !context.options.cleanup_compact;
  for (const auto& cut : context.role.state.mirror->cuts) {
    const auto is_allowed = store_follows || tier.end <= cut.at || tier.last_epoch >= cut.epoch;
    if (last_epoch != no_leader_epoch && last_epoch < cut.epoch && is_allowed)
      at = std::min(at, cut.at);
  }
  if (at == log.log_end())
    return;
  context.log_event(partition_event::truncated, fmt::format("discarding offsets {} to {} for a cluster link",
                                                            at.value(), log.log_end().value() - 1));
  if (log.transactions().is_used() && at > log.log_start() && at < replica.high_watermark())
    replica.doubt_transactions();
  replica.set_high_watermark(std::min(at, replica.high_watermark()));
  replica.settle(replica.high_watermark());
  parts_.truncation.begin(at, at < log.log_start());
}

void mirror_feature::on_assignment(bool is_new_role) {
  if (is_new_role)
    apply_cuts();
}

void mirror_feature::on_options() {
  parts_.replica.name_deleter(is_read_only() ? "the link's source has deleted them"
                                             : local_replica::delete_records_cause);
}

void mirror_feature::on_truncated() {
  if (parts_.context.role.state.mirror)
    parts_.rescan.start_after_cut();
}

void mirror_feature::on_high_watermark() {
  if (appends_)
    appends_->on_high_watermark();
}

bool mirror_feature::refuses_append(const append_request& request) {
  if (is_read_only())
    refuse_on_mirror(parts_.context, request);
  return is_read_only();
}

bool mirror_feature::refuses_deletion(const delete_records_request& request) {
  if (is_read_only())
    parts_.context.self->send(request.reply_to, delete_records_reply{request.tag, errc::policy_violation});
  return is_read_only();
}

} // namespace troupe
