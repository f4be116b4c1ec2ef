#include "actors/partition/features/tiering/tiered_log.hpp"

#include "actors/tier/actor_store.hpp"
#include "runtime/metadata/node_list.hpp"
#include "runtime/tier/presence_check.hpp"

#include <algorithm>
#include <utility>

namespace troupe {

namespace {

constexpr std::int64_t eviction_pause_ms = 600;
/// Every partition on a filling disk evicts at the same time, so each one frees no more before it is measured again.
constexpr std::uint64_t eviction_step_max_bytes = 256 * limits::mib;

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

/// The end of the segments whose upload is older than the local retention.
offset long_uploaded_end(const storage::partition_log& log, const tier::manifest& listed, timestamp_ms now) {
  const storage::retention_limits local{log.options().retention_ms};
  auto end = log.log_start();
  while (auto segment = log.segment_at(end)) {
    auto parts = tier::parts_from(listed.parts, segment->end - 1);
    if (parts.empty() || !local.expires(parts.front().uploaded_at, 0, 0, now))
      break;
    end = segment->end;
  }
  return end;
}

/// The end of the oldest segments below `limit` that make up for the shortage of disk space.
offset end_for_space(const storage::partition_log& log, std::uint64_t shortage_bytes, offset limit) {
  auto end = log.log_start();
  std::uint64_t freed_bytes = 0;
  while (auto segment = log.segment_at(end)) {
    auto is_too_much = freed_bytes > 0 && freed_bytes + segment->size_bytes > eviction_step_max_bytes;
    if (freed_bytes >= shortage_bytes || is_too_much || segment->end > limit)
      break;
    freed_bytes += segment->size_bytes;
    end = segment->end;
  }
  return end;
}

} // namespace

struct tiered_log::eviction {
  eviction(const partition_context& context, const tier_resources& shared)
      : store(*shared.store, context.self->address(),
              [this, self = context.self] {
                if (!check.is_running())
                  self->send(self, housekeep{});
              }),
        ports{store, *context.environment.clock, shared.options, *shared.board} {}

  actor_store store;
  tier::tier_ports ports;
  tier::presence_check check{ports};
  bool is_pending = false; ///< until the records are gone, or the pause after a failure is over
};

tiered_log& tiered_log::of(const partition_context& context, local_replica& replica) {
  if (!replica.whole())
    replica.set_whole(std::make_unique<tiered_log>(context, replica));
  return static_cast<tiered_log&>(*replica.whole());
}

// --- offsets and epochs ---

offset tiered_log::start() const {
  const auto& tier = context_.tier();
  if (tier.kind == metadata::tier_kind::none)
    return std::max(tier.start, local().log_start());
  return tier.is_tiered() ? tier.start : local().log_start();
}

std::optional<whole_log::remote_range> tiered_log::remote() const {
  const auto& tier = context_.tier();
  return tier.is_tiered() ? std::optional{remote_range{tier.start, tier.end, tier.last_epoch}} : std::nullopt;
}

bool tiered_log::knows_end_of(leader_epoch epoch) const {
  auto last_remote = local().log_start() - 1;
  return !is_remote(last_remote) || knows_remote_epochs() || epoch < leader_epoch{0}
         || epoch >= local().epoch_at(last_remote);
}

storage::epoch_end tiered_log::end_offset_for(leader_epoch epoch) const {
  if (knows_remote_epochs() && epoch < manifest_->epochs.back().epoch)
    return storage::epoch_cache{manifest_->epochs}.end_offset_for(epoch, context_.tier().end);
  return local().end_offset_for(epoch);
}

leader_epoch tiered_log::epoch_at(offset at) const {
  if (at < local().log_start() && knows_remote_epochs())
    return storage::epoch_cache{manifest_->epochs}.epoch_at(at);
  return local().epoch_at(at);
}

bool tiered_log::has_committed(producer_id producer, offset first) const {
  return manifest_ && manifest_->outcome_of(producer, first).value_or(false);
}

// --- removing local records ---

offset tiered_log::removable_end() const {
  auto high_watermark = replica_.high_watermark();
  if (!context_.is_tiered())
    return high_watermark;
  const auto& service = context_.environment.tier;
  auto is_uploaded = context_.tier().is_tiered() && service && service->resources->is_store_shared && !doubts_store_;
  // Older metadata may list objects that have been deleted since.
  const auto& history = context_.tier().history;
  is_uploaded = is_uploaded && service->resources->owns_store && history.is_checked()
                && history.writer() == service->resources->writer.load();
  return std::min(high_watermark, is_uploaded ? std::max(start(), std::min(context_.tier().end, head_end_)) : start());
}

std::string_view tiered_log::deletion_cause() const {
  return start() > local().log_start() ? "retention or DeleteRecords" : "they remain in the object store";
}

// A backup that has a key's value must get its tombstone too. A rewrite may copy the value and reach the tombstone much
// later, so the leader removes only those whose values were gone when the last complete rewrite began.
whole_log::compaction_bounds tiered_log::compactable() const {
  const auto& tier = context_.tier();
  if (tier.kind != metadata::tier_kind::backup || context_.wanted_tier() != tier.kind || !context_.environment.tier)
    return {};
  compaction_bounds bounds{.tombstones_end = tier.end};
  if (context_.role.state.leader != context_.environment.self)
    return bounds;
  bounds.tombstones_end = std::min(tier.end, manifest_ ? manifest_->compacted_end : offset{0});
  if (context_.now_ms() < compact_all_at_ms_)
    bounds.end = tier.end;
  return bounds;
}

bool tiered_log::evict_local(offset end) const {
  if (!context_.tier().is_tiered() || end > removable_end())
    return false;
  if (!is_elected())
    return raise_local_start(end); // the leader checks the store
  auto from = std::max({start(), local().log_start(), context_.role.state.local_start, checked_start_});
  if (end <= from)
    return raise_local_start(end);
  if (!eviction_)
    eviction_ = std::make_shared<eviction>(context_, *context_.environment.tier->resources);
  if (std::exchange(eviction_->is_pending, true) || local().is_deleting())
    return false;
  eviction_->check.begin(context_.tier(), from, end);
  return true;
}

/// A leader commits it, and a follower asks its leader to.
bool tiered_log::raise_local_start(offset end) const {
  const auto& state = context_.role.state;
  const auto& environment = context_.environment;
  if (end <= context_.local_start_max())
    return true;
  if (is_elected() && environment.tier) {
    checked_start_ = std::max(checked_start_, end);
    context_.self->send(
        environment.tier->commits,
        metadata::commit_local_starts::item{context_.name.topic, context_.name.partition, state.leader_epoch, end});
  } else if (!is_elected() && state.leader != metadata::no_leader && environment.gate) {
    context_.send_to_replica(state.leader, replication::eviction_request{context_.name, state.leader_epoch, end});
  }
  return state.leader != metadata::no_leader;
}

void tiered_log::on_eviction_request(offset end) {
  requested_start_ = std::max(requested_start_, end);
  if (const auto possible = std::min(end, removable_end()); possible > context_.local_start_max())
    evict_local(possible);
}

std::string tiered_log::gap_problem() const {
  const auto& tier = context_.tier();
  if (!tier.is_tiered() || local().log_start() <= tier.end)
    return {};
  return fmt::format("offsets {} to {} are neither in the object store nor on the leader, so reads and uploads stop "
                     "there; `troupe tier repair` says whether another replica has them",
                     tier.end.value(), local().log_start().value() - 1);
}

/// Removes what the store has just shown. Of a check that has not come to its end, only whole segments count.
void tiered_log::continue_eviction(bool leads) {
  auto& check = eviction_->check;
  auto end = std::min(check.take_shown_end(), removable_end());
  if (end > local().log_start() && end < check.wanted_end())
    end = local().segment_at(end).value_or(storage::segment_extent{}).base;
  if (end > local().log_start() && context_.tier().is_tiered() && raise_local_start(end))
    evict_at_ms_ = context_.now_ms() + eviction_pause_ms;
  if (check.may_begin() && !local().is_deleting() && std::exchange(eviction_->is_pending, false))
    replica_.check_retention(leads); // which repeats a failed check, and finds what has expired meanwhile
}

std::string tiered_log::eviction_problem() const { return eviction_ ? eviction_->check.problem() : ""; }

bool tiered_log::awaits_upload_for_space() const {
  auto oldest = context_.is_disk_filling() ? local().segment_at(local().log_start()) : std::nullopt;
  return oldest && context_.tier().is_tiered() && oldest->end > context_.tier().end
         && oldest->size_bytes >= std::min<std::uint64_t>(limits::mib, local().options().segment_bytes / 2);
}

/// A replica can start above the committed start after an upgrade or a recovery, or if its retention was ahead of the
/// leader's when tiering began. The others then follow it, as far as the store has the records.
void tiered_log::follow_local_start() {
  const auto& state = context_.role.state;
  // Any other follower first compares its log with the leader's, and sets aside what the store may lack.
  const auto may_trim = metadata::contains(state.isr, context_.environment.self) || context_.is_disk_filling();
  const auto awaits_retry = replica_.has_flush_failed() && local().is_deleting(); // which housekeeping makes
  if (const auto end = std::min(state.local_start, removable_end());
      may_trim && end > local().log_start() && !awaits_retry)
    replica_.evict_copy({end});
  const auto wanted = std::max(local().log_start(), checked_start_);
  raise_local_start(is_elected() ? std::min(wanted, removable_end()) : wanted);
}

void tiered_log::trim_local(bool leads) {
  if (!context_.role.state.tier)
    return;
  if (!context_.tier().is_tiered() || !is_elected())
    resign();
  if (eviction_)
    continue_eviction(leads);
  if (context_.tier().is_tiered())
    follow_local_start();
  if (context_.is_disk_filling() && context_.now_ms() >= evict_at_ms_)
    if (auto end = end_for_space(local(), context_.environment.watched->shortage_bytes(), removable_end());
        end > local().log_start() && evict_local(end))
      evict_at_ms_ = context_.now_ms() + eviction_pause_ms;
  // A timestamp in the future would keep its segment, and all later ones, on the disk.
  if (leads && manifest_ && context_.tier().max_timestamp > context_.wall() && !replica_.has_flush_failed())
    if (auto end = long_uploaded_end(local(), *manifest_, context_.wall()); end > local().log_start())
      evict_local(end);
  if (local().segment_count() == 1 && awaits_upload_for_space()) // or steady writes would keep its end above the upload
    replica_.seal(local().segments().front().name());
  if (start() > local().log_start() && replica_.delete_before(std::min(start(), replica_.high_watermark()))
      && !replica_.has_flush_failed())
    replica_.delete_if_due();
  if (auto end = std::min(context_.tier().end, head_end_);
      context_.tier().is_tiered() && std::exchange(tiered_end_, end) < end)
    replica_.check_retention(leads);
  replica_.publish_metrics();
}

// --- reading the store ---

void tiered_log::fetch_remote(const fetch_request& request, fetch_reply reply) const {
  const auto& service = context_.environment.tier;
  if (request.from >= context_.tier().end) { // a follower's metadata may lag behind the leader's
    reply.code = is_elected() ? errc::io_error : errc::offset_not_available;
    reply.message = gap_problem();
  } else if (!service) {
    reply.code = errc::io_error;
    reply.message = "the records are in the object store, but this broker has no object_store";
  } else {
    context_.self->send(service->reader,
                        remote_read_order{context_.name, stored(), local().log_start(), request, std::move(reply), true,
                                          request.is_counted ? context_.counters : nullptr, context_.self});
    return;
  }
  context_.self->send(request.reply_to, std::move(reply));
}

/// Whether the object store must be searched for a record that is at least that young.
bool tiered_log::may_be_remote(timestamp_ms timestamp) const {
  return start() < local().log_start() && context_.tier().has_records() && timestamp <= context_.tier().max_timestamp;
}

template <class Order>
void tiered_log::ask_store(Order order, request_tag tag, const partition_client& reply_to) const {
  if (const auto& service = context_.environment.tier)
    context_.self->send(service->reader, std::move(order));
  else
    context_.self->send(reply_to, list_offset_reply{tag, errc::io_error});
}

bool tiered_log::search_remote(const search_missed& search) const {
  if (!may_be_remote(search.timestamp))
    return false;
  ask_store(remote_search_order{stored(), search, context_.self}, search.tag, search.reply_to);
  return true;
}

bool tiered_log::resume_remote_search(const search_missed& search) const {
  if (!is_remote(search.next) || search.next >= context_.tier().end)
    return false;
  auto rest = search; // the local log has lost records to the store meanwhile
  rest.next = local().log_start();
  ask_store(remote_search_order{stored(), rest, context_.self}, search.tag, search.reply_to);
  return true;
}

partition_client tiered_log::search_remote_max_timestamp(const list_offset_request& request) const {
  auto known = local().max_timestamp(replica_.readable_end(request.read_committed), replica_.accepted_end()).known;
  if (!may_be_remote(known ? known->timestamp : no_timestamp))
    return request.reply_to;
  const partition_client both = context_.self->spawn(later_record, request.reply_to);
  ask_store(remote_max_timestamp_order{stored(), request.tag, both}, request.tag, both);
  return both;
}

} // namespace troupe
