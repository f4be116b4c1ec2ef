#include "actors/client/consumer_group.hpp"

#include "runtime/base/option_check.hpp"

#include <spdlog/spdlog.h>

namespace troupe::client {

namespace {

/// For the last commit, even if the handler has used up close_consumer's timeout.
constexpr std::int64_t last_commit_min_ms = 2'000;

} // namespace

consumer_group::consumer_group(caf::scheduled_actor* self, consumer_core& core, group_consumer_options options,
                               bool handles_notices, consumer_group_hooks hooks)
    : self_(self), core_(core), options_(std::move(options)), handles_notices_(handles_notices),
      hooks_(std::move(hooks)), timer_(self, hooks_.step) {}

// --- partitions ---

void consumer_group::add(const named_partition& partition, const offset_map& committed) {
  auto reset = options_.consumer.auto_offset_reset;
  auto from = reset == offset_reset::latest ? start_point::end() : start_point::beginning();
  auto& added = owned_[partition];
  if (auto known = committed.find(partition); known != committed.end()) {
    added.committed = known->second;
    from = start_point::at(known->second.next, known->second.last_epoch);
  }
  added.lane = hooks_.add_partition(partition, from);
  core_.hold(added.lane, true);
  if (added.committed.next == no_offset && reset == offset_reset::none)
    core_.stop(added.lane, {errc::offset_out_of_range, "no offset is committed, and auto_offset_reset is none"});
  unannounced_.insert(partition);
}

void consumer_group::remove(const partition_set& partitions) {
  for (auto& partition : partitions) {
    if (auto gone = owned_.extract(partition))
      core_.remove(gone.mapped().lane);
    unannounced_.erase(partition);
    announcing_.erase(partition);
  }
}

partition_set consumer_group::owned() const {
  partition_set all;
  for (auto& [partition, state] : owned_)
    all.insert(all.end(), partition);
  return all;
}

void consumer_group::handed(const record_batch& batch) {
  if (auto found = owned_.find({batch.topic(), batch.partition()}); found != owned_.end())
    found->second.handed = {batch.next_offset(), batch.last_epoch()};
}

std::optional<group_offset> consumer_group::position_of(const owned_partition& partition) const {
  auto next = core_.answered(partition.lane);
  if (next == no_offset)
    return std::nullopt;
  if (next == partition.committed.next)
    return partition.committed;
  return next == partition.handed.next ? partition.handed : group_offset{next};
}

offset_map consumer_group::take_uncommitted(const partition_set& partitions) {
  offset_map offsets;
  if (options_.commit == commit_mode::after_handling)
    for (auto& [partition, state] : owned_)
      if (auto at = position_of(state);
          at && (*at != state.committed || is_committing_) && partitions.contains(partition))
        offsets[partition] = state.committed = *at;
  return offsets;
}

void consumer_group::commit_positions() {
  commit_at_ms_ = timer_.now_ms() + options_.auto_commit_interval_ms;
  auto offsets = is_committing_ ? offset_map{} : take_uncommitted(owned());
  if (offsets.empty())
    return;
  is_committing_ = true;
  hooks_.commit(std::move(offsets), [this](const error& what) {
    is_committing_ = false;
    auto is_new = std::exchange(commit_error_, what.code) != what.code;
    if (what == errc::none)
      return;
    if (is_new)
      spdlog::warn("group {}: cannot commit offsets: {}", options_.group.group_id, what.message());
    for (auto& [partition, state] : owned_)
      state.committed = {};
  });
}

// --- inputs ---

void consumer_group::on_assigned(partitions_assigned notice) {
  if (phase_ != phase::open)
    return;
  if (revocation_) // the member has stopped waiting for it
    finish_revocation({});
  for (auto& partition : notice.added)
    add(partition, notice.committed);
  latest_ = std::move(notice);
  must_announce_ = true;
}

void consumer_group::on_revoked(partitions_revoked notice) {
  if (notice.lost)
    remove(notice.partitions);
  if (phase_ >= phase::revoking_all)
    return;
  if (revocation_)
    finish_revocation({});
  for (auto& partition : notice.partitions)
    if (auto found = owned_.find(partition); found != owned_.end())
      core_.hold(found->second.lane, true);
  latest_.identity = notice.identity;
  revocation_ = std::move(notice);
}

void consumer_group::on_failed(const group_failed& notice) {
  failure_ = notice;
  if (!handles_notices_)
    spdlog::error("group {}: the consumer has stopped: {}", options_.group.group_id, notice.why.message());
  else if (handler_)
    caf::anon_send(handler_, notice);
}

void consumer_group::on_done(rebalance_done answer) {
  if (answer.id == last_notice_ && awaiting_ == awaiting::assignment)
    finish_assignment(answer.starts);
  else if (answer.id == last_notice_ && awaiting_ == awaiting::revocation)
    finish_revocation(std::move(answer.offsets));
}

void consumer_group::handler_started(const batch_handler& handler) {
  handler_ = caf::actor_cast<group_listener>(handler);
  is_handler_new_ = true;
  if (failure_ && handles_notices_)
    caf::anon_send(handler_, *failure_);
}

void consumer_group::handler_ended() {
  handler_ = nullptr;
  awaiting_ = awaiting::nothing;
  must_announce_ = latest_.id != 0 && !failure_;
}

void consumer_group::close(std::int64_t timeout_ms) {
  if (phase_ != phase::open)
    return;
  phase_ = phase::closing;
  close_by_ms_ = timer_.now_ms() + std::clamp<std::int64_t>(timeout_ms, 0, day_ms);
}

// --- notices ---

template <class Notice>
void consumer_group::tell(Notice notice, awaiting what) {
  notice.id = ++last_notice_;
  notice.from = caf::actor_cast<group_control>(self_);
  awaiting_ = what;
  answer_by_ms_ = timer_.now_ms() + options_.consumer.max_poll_interval_ms;
  if (handles_notices_)
    caf::anon_send(handler_, std::move(notice));
  else
    on_done({last_notice_});
}

void consumer_group::announce() {
  must_announce_ = false;
  auto notice = latest_;
  notice.owned = owned();
  notice.added = announcing_ = is_handler_new_ ? notice.owned : unannounced_;
  notice.committed.clear();
  for (auto& partition : notice.added)
    if (auto at = position_of(owned_.at(partition)))
      notice.committed[partition] = *at;
  tell(std::move(notice), awaiting::assignment);
}

void consumer_group::finish_assignment(const std::map<named_partition, start_point>& starts) {
  awaiting_ = awaiting::nothing;
  for (auto& partition : announcing_) {
    auto lane = owned_.at(partition).lane;
    if (auto start = starts.find(partition); start != starts.end())
      core_.seek(lane, start->second);
    core_.hold(lane, revocation_ && revocation_->partitions.contains(partition));
    unannounced_.erase(partition);
  }
  if (std::exchange(is_handler_new_, false))
    core_.handler_started(timer_.now_ms());
  if (!must_announce_)
    caf::anon_send(latest_.from, rebalance_done{latest_.id});
}

void consumer_group::finish_revocation(offset_map offsets) {
  auto notice = *std::exchange(revocation_, std::nullopt);
  if (awaiting_ == awaiting::revocation)
    awaiting_ = awaiting::nothing;
  offsets.merge(take_uncommitted(notice.partitions));
  remove(notice.partitions);
  if (phase_ != phase::revoking_all)
    return caf::anon_send(notice.from, rebalance_done{notice.id, std::move(offsets)});
  phase_ = phase::closed;
  hooks_.close({std::move(offsets), std::max(close_by_ms_ - timer_.now_ms(), last_commit_min_ms)});
}

/// False: the handler or the member has to act next.
bool consumer_group::take_step() {
  if (phase_ == phase::closing && !revocation_) {
    phase_ = phase::revoking_all;
    revocation_ = partitions_revoked{0, owned(), false, latest_.identity};
  }
  auto is_late = phase_ != phase::open && close_by_ms_ <= timer_.now_ms();
  auto is_unknown_to_handler = !handler_ || (is_handler_new_ && awaiting_ == awaiting::nothing);
  if (revocation_ && (is_late || is_unknown_to_handler || revocation_->partitions.empty())) {
    finish_revocation({});
    return true;
  }
  if (!handler_ || awaiting_ != awaiting::nothing || phase_ == phase::closed)
    return false;
  if (must_announce_) {
    announce();
    return true;
  }
  auto is_being_handled = [this](auto& partition) {
    auto found = owned_.find(partition);
    return found != owned_.end() && core_.has_unanswered(found->second.lane);
  };
  if (!revocation_ || std::ranges::any_of(revocation_->partitions, is_being_handled))
    return false;
  tell(*revocation_, awaiting::revocation);
  return true;
}

void consumer_group::advance() {
  auto now = timer_.now_ms();
  if (awaiting_ != awaiting::nothing && answer_by_ms_ <= now)
    hooks_.kill_handler("no rebalance_done within max_poll_interval_ms");
  while (take_step()) {
  }
  if (phase_ == phase::closed)
    return;
  if (options_.commit == commit_mode::after_handling) {
    if (commit_at_ms_ <= now)
      commit_positions();
    timer_.set(commit_at_ms_);
  }
  if (awaiting_ != awaiting::nothing)
    timer_.set(answer_by_ms_);
  if (phase_ != phase::open)
    timer_.set(close_by_ms_);
}

} // namespace troupe::client
