#include "actors/storage/disk.hpp"

#include "actors/interface/threads.hpp"
#include "actors/scheduler/actor_callback.hpp"
#include "actors/scheduler/blocking_section.hpp"
#include "actors/scheduler/loop_jobs.hpp"
#include "runtime/storage/journal/journal_format.hpp"
#include "runtime/storage/journal/journal_volume.hpp"
#include "runtime/storage/log/partition_recovery.hpp"
#include "runtime/storage/segment/segment_store.hpp"

#include <algorithm>
#include <chrono>

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

using namespace std::chrono_literals;

constexpr auto idle_after = 100ms;
constexpr auto retry_when_full = 100ms;
/// The flusher may only be behind: producers wait for so long before they are refused.
constexpr auto refuse_when_full_for = 1s;
/// What is written by whoever hands it over: so small, if the last write was as short as that, and if its group was a
/// single batch or such a pause has passed.
constexpr std::size_t small_bytes = 32 * limits::kib;
constexpr auto idle_for = 500us;
constexpr auto soon = 1ms;
/// A start reads whatever the journal holds. So a file is left when it holds so much, or is full to this part, but not
/// sooner than this after the last one, as each partition has to flush for it; and flushed once all that it holds is
/// committed.
constexpr std::uint64_t left_at_bytes = 4 * limits::mib;
constexpr std::uint64_t left_at_part = 8;
constexpr auto left_after = 1s;
constexpr auto left_after_for_each_partition = 5ms;
constexpr auto committed_after = 100ms;
/// A file is also left when the checkpoint has to list so many removed partitions because of it.
constexpr std::uint64_t left_at_removals = 256;
/// Filling ahead writes the journal's blocks twice. Among large groups it serves too few writes to pay for that.
constexpr int fill_after_small_groups = 16;
/// How many of the newest entries of a group are looked through for one of the same partition.
constexpr std::size_t lookback = 8;
/// Any record may be deleted at any time, so all that the journal has held is erased. docs/erasing.md states the times.
constexpr std::int64_t erase_after_write_ms = 600'000;
constexpr std::int64_t erase_after_start_ms = 60'000;
constexpr std::int64_t erase_after_removal_ms = 10'000;
constexpr std::int64_t erase_step_pause_ms = 25;
constexpr std::int64_t erase_wait_ms = 1'000;

/// Replicas write the same records, and each record waits for all of them. So that they do not leave their files at the
/// same one, with all the work that follows, what is enough differs between nodes by up to a quarter.
std::uint64_t enough_bytes(const storage::journal_options& options) {
  auto least = std::min(left_at_bytes, options.file_size_bytes / left_at_part);
  return least + least / 1024 * options.directory_id.back();
}

std::int64_t nanoseconds_of(caf::actor_clock::time_point time) {
  return std::chrono::nanoseconds{time.time_since_epoch()}.count();
}

std::size_t body_size_bytes(const journal_append& message) {
  return message.flushed ? storage::journal_flushed_size_bytes : message.batch.size();
}

} // namespace

void disk_state::start(std::shared_ptr<storage::journal> journal, storage::file_system* files, std::string directory,
                       storage_metrics_ptr metrics) {
  journal_ = std::move(journal);
  files_ = files;
  directory_ = std::move(directory);
  metrics_ = std::move(metrics);
  last_removal_ = storage::segment_store::first_removal;
  metrics_->journal_files_limit.set(static_cast<std::int64_t>(journal_->options().files_max));
  metrics_->journal_file_bytes.set(static_cast<std::int64_t>(journal_->options().file_size_bytes));
  count_files();
  erasure_timer_.emplace(self_, [this] { erase(); });
  plan_erasure(erase_after_start_ms);
}

void disk_state::append(journal_append& message) {
  auto& member = members_[message.partition];
  if (member.actor != message.reply_to)
    member = {message.reply_to};
  if (message.is_cut())
    add_cut(message);
  else if (full_ || !waiting_.empty() || !journal_->fits(body_size_bytes(message)))
    waiting_.push_back(std::move(message));
  else
    add_to_group(message);
  if (refusing_)
    say_full(member);
  else if (!full_ && !commit_armed_ && !has_waiting_messages(self_))
    commit_when_due();
  else if (!full_)
    arm();
}

// What a partition gives up may be just what holds the journal's files: a full journal takes it all the same.
void disk_state::add_cut(journal_append& message) {
  std::erase_if(waiting_, [&](const journal_append& one) { return one.partition == message.partition; });
  if (journal_->has_pending(message.partition))
    journal_->withdraw(message.partition, offset{0}, offset{0});
  std::erase_if(group_, [&](const durable_end& one) { return one.partition == message.reply_to; });
  cuts_.push_back(std::move(message));
}

/// That is not written yet.
bool disk_state::has_some_of(const topic_partition& partition) const {
  return journal_->has_pending(partition)
         || std::any_of(waiting_.begin(), waiting_.end(),
                        [&](const journal_append& one) { return one.partition == partition; });
}

result<void> disk_state::write_cuts() {
  if (cuts_.empty())
    return {};
  std::vector<std::pair<topic_partition, offset>> ends;
  for (auto& cut : cuts_)
    ends.emplace_back(cut.partition, cut.base_offset);
  if (auto written = journal_->cut(ends); !written)
    return written;
  for (auto& cut : std::exchange(cuts_, {}))
    self_->send(cut.reply_to, journal_durable{cut.next_offset});
  return {};
}

// A partition that was recovered has entries in the journal that nobody else flushes.
void disk_state::add_member(journal_member& message) {
  members_[message.partition] = {std::move(message.reply_to)};
  wake_when_idle();
}

// Where more is waiting, the message to itself lands behind every append that is queued by then: groups form by
// themselves.
void disk_state::arm() {
  if (!commit_armed_) {
    commit_armed_ = true;
    self_->send(self_, commit_group{});
  }
}

void disk_state::add_to_group(journal_append& message) {
  if (message.flushed)
    journal_->flushed(message.partition, message.base_offset, message.next_offset, *message.flushed);
  else
    journal_->append(message.partition, message.base_offset, message.next_offset, message.batch.view());
  delay_.entry_added();
  remember_acknowledgement(message);
}

void disk_state::remember_acknowledgement(journal_append& message) {
  auto last = group_.rbegin();
  for (std::size_t i = 0; i < lookback && last != group_.rend(); ++i, ++last)
    if (last->partition == message.reply_to) {
      last->end = message.next_offset;
      return;
    }
  group_.push_back({std::move(message.reply_to), message.next_offset});
}

template <class Work>
auto disk_state::wait_for_disk(Work work) {
  blocking_section waiting{self_->context()};
  return work();
}

// The timer of a delay that ended early still fires, and may find nothing to write.
void disk_state::commit_when_due() {
  commit_armed_ = false;
  if (full_ || !waiting_.empty() || !cuts_.empty() || (!group_.empty() && !delays_commit()))
    commit();
}

bool disk_state::delays_commit() {
  auto now_ns = nanoseconds_of(self_->clock().now());
  auto has_timer = delay_.is_waiting();
  auto until_ns = delay_.wait_until_ns(now_ns, journal_->pending_entries());
  if (until_ns && !has_timer)
    self_->delayed_send(self_, std::chrono::nanoseconds{*until_ns - now_ns}, commit_group{});
  return until_ns.has_value();
}

void disk_state::commit() {
  commit_armed_ = false;
  auto entries = journal_->pending_entries();
  auto size_bytes = entries > 0 ? journal_->pending_bytes() : 0;
  auto begin = self_->clock().now();
  auto batch_bytes = journal_->pending_batch_bytes();
  metrics_->scheduler->journal_write_planned(batch_bytes > 0 ? group_.size() : 0);
  metrics_->scheduler->journal_write_started();
  auto done = wait_for_disk([this] { return write_cuts().and_then([this] { return journal_->commit(); }); });
  metrics_->scheduler->journal_write_finished(done ? batch_bytes : 0);
  if (!done) {
    if (storage::may_pass(done.error()))
      out_of_room();
    else
      die(done.error());
    return;
  }
  auto end = self_->clock().now();
  pace_.last_write_ns.store((end - begin).count(), std::memory_order_relaxed);
  pace_.idle_since_ns.store(end.time_since_epoch().count(), std::memory_order_relaxed);
  pace_.last_was_alone.store(entries <= 1, std::memory_order_relaxed);
  if (size_bytes > 0) {
    if (erase_at_ms_ == INT64_MAX)
      plan_erasure(erase_after_write_ms);
    metrics_->journal_writes.add_alone();
    metrics_->journal_bytes.add_alone(size_bytes);
    metrics_->journal_write_duration.observe(std::chrono::nanoseconds{end - begin}.count());
    count_files();
    // The call lands behind what arrived during the write, and ahead of all that the acknowledgements cause.
    if (delay_.written(nanoseconds_of(begin), nanoseconds_of(end), entries))
      actor_callback{self_, caf::behavior{[this](caf::tick_atom) { delay_.acknowledged(); }}}.call(caf::tick_atom_v);
  }
  acknowledge();
  if (full_)
    room_again();
  active_ = true;
  wake_when_idle();
  if (journal_->pressure())
    ask_for_flushes();
  release_removals();
  keep_starts_short(end);
  fill_next_group();
  groups_until_fill_ = size_bytes > small_bytes ? fill_after_small_groups : std::max(groups_until_fill_ - 1, 0);
  if (!commit_armed_ && groups_until_fill_ == 0 && !journal_->has_block_ready())
    prepare_for_small_groups();
}

// Nobody waits for this group any more, and by all appearances the next one is not here yet.
void disk_state::prepare_for_small_groups() {
  if (auto filled = wait_for_disk([this] { return journal_->fill_ahead(); });
      !filled && !storage::may_pass(filled.error()))
    die(filled.error());
}

// Only while flushing keeps up: a file that is left early is room that the journal may need.
void disk_state::keep_starts_short(caf::actor_clock::time_point now) {
  auto& options = journal_->options();
  auto holds_enough = journal_->newest_file_bytes() >= enough_bytes(options)
                      || last_removal_ - metrics_->released_removal > left_at_removals;
  if (now < leave_at_ || !holds_enough || journal_->ledger().files() * 4 > options.files_max)
    return;
  leave_at_ = now + std::max<caf::timespan>(left_after, members_.size() * left_after_for_each_partition);
  if (auto left = wait_for_disk([this] { return journal_->begin_next_file(); });
      !left && !storage::may_pass(left.error()))
    die(left.error());
  else
    self_->delayed_send(self_, committed_after, older_files_due{});
}

void disk_state::flush_older_files() { request_flushes(1, {.spares_unsettled = true}); }

void disk_state::request_flushes(std::size_t spared_files, flush_now how) {
  for (auto& partition : journal_->ledger().partitions_holding(spared_files))
    if (auto member = members_.find(partition); member != members_.end())
      self_->send(member->second.actor, how);
}

void disk_state::plan_erasure(std::int64_t delay_ms) {
  erase_at_ms_ = std::min(erase_at_ms_, erasure_timer_->now_ms() + delay_ms);
  erasure_timer_->set(erase_at_ms_);
}

void disk_state::erase() {
  using enum storage::journal::erasure_progress;
  if (!std::exchange(is_erasing_, true)) {
    erase_at_ms_ = INT64_MAX;
    journal_->begin_erasure();
  }
  auto step = wait_for_disk([this] { return journal_->erase_some(); });
  if (!step && !storage::may_pass(step.error()))
    return die(step.error());
  auto progress = step.value_or(waiting);
  if (progress == waiting) {
    request_flushes(1, {});
    release();
  }
  is_erasing_ = progress != done;
  auto pause_ms = progress == working ? erase_step_pause_ms : erase_wait_ms;
  erasure_timer_->set(is_erasing_ ? erasure_timer_->now_ms() + pause_ms : erase_at_ms_);
}

void disk_state::count_files() {
  metrics_->journal_files.set(static_cast<std::int64_t>(journal_->ledger().files()));
  metrics_->scheduler->set_journal_filling(journal_->pressure());
}

void disk_state::wake_when_idle() {
  if (!std::exchange(idle_armed_, true))
    self_->delayed_send(self_, idle_after, idle_check{});
}

void disk_state::say_full(member& to) {
  if (!std::exchange(to.knows_full, true))
    self_->send(to.actor, journal_room{false});
}

void disk_state::acknowledge() {
  const wakeup_batch together;
  for (auto& to : group_)
    self_->send(to.partition, journal_durable{to.end});
  group_.clear();
}

void disk_state::fill_next_group() {
  while (!waiting_.empty() && journal_->fits(body_size_bytes(waiting_.front()))) {
    add_to_group(waiting_.front());
    waiting_.pop_front();
  }
  if (!group_.empty())
    arm();
}

// Nothing was written and nothing is lost: the group stays pending, and the partitions refuse what comes next.
void disk_state::out_of_room() {
  metrics_->journal_full.add_alone();
  auto now = self_->clock().now();
  if (!std::exchange(full_, true)) {
    full_since_ = now;
    metrics_->wait->full_since_ns.store(now.time_since_epoch().count(), std::memory_order_relaxed);
  }
  if (!refusing_ && now - full_since_ >= refuse_when_full_for) {
    refusing_ = true;
    spdlog::warn("disk: the journal is full; produce requests are rejected until space is freed");
    for (auto& [partition, member] : members_)
      say_full(member);
  }
  ask_for_flushes();
  if (!commit_armed_) {
    commit_armed_ = true;
    self_->delayed_send(self_, retry_when_full, commit_group{});
  }
  // A log that was cut and written anew may have left a file that nobody needs: no flush would tell of it.
  release();
}

void disk_state::room_again() {
  full_ = false;
  metrics_->wait->full_since_ns.store(0, std::memory_order_relaxed);
  if (!std::exchange(refusing_, false))
    return;
  spdlog::info("disk: the journal has free space again; accepting produce requests");
  for (auto& [partition, member] : members_)
    if (std::exchange(member.knows_full, false))
      self_->send(member.actor, journal_room{true});
}

void disk_state::synced(const segments_synced& message) {
  for (auto& [partition, end] : message.ends)
    journal_->checkpointed(partition, end);
  release();
}

void disk_state::forget(const partitions_forgotten& message) {
  for (auto& partition : message.partitions) {
    drop_waiting(partition);
    journal_->forget(partition);
    members_.erase(partition);
  }
  last_removal_ = std::max(last_removal_, message.removal);
  if (!message.partitions.empty())
    plan_erasure(erase_after_removal_ms);
  release();
}

// The checkpoint lists a removed partition for as long as a start could find entries of it in the journal.
void disk_state::release_removals() {
  if (held_removal_ && journal_->has_released(held_removal_->second)
      && wait_for_disk([this] { return files_->sync_directory(journal_->options().directory); }))
    metrics_->released_removal = std::exchange(held_removal_, std::nullopt)->first;
  auto newest = journal_->ledger().newest();
  if (last_removal_ > metrics_->released_removal && journal_->pending_entries() == 0
      && (!held_removal_ || held_removal_->second == newest))
    held_removal_ = {last_removal_, newest};
}

void disk_state::drop_waiting(const topic_partition& partition) {
  auto is_its = [&](const journal_append& one) { return one.partition == partition; };
  std::erase_if(waiting_, is_its);
  std::erase_if(cuts_, is_its);
}

void disk_state::release() {
  auto recycled = wait_for_disk([this] { return journal_->release(); });
  count_files();
  if (!recycled) {
    if (!storage::may_pass(recycled.error()))
      die(recycled.error());
    return;
  }
  release_removals();
  if (*recycled > 0 && full_)
    commit();
  else if (*recycled > 0 && journal_->pressure())
    ask_for_flushes();
}

void disk_state::ask_for_flushes() {
  auto oldest = journal_->ledger().oldest();
  if (asked_for_ == oldest && !full_)
    return;
  asked_for_ = oldest;
  // All older files at once: a partition flushes once for all that it has in them.
  request_flushes(journal_->options().files_max / 2, {});
}

void disk_state::idle() {
  idle_armed_ = false;
  if (journal_->pressure())
    ask_for_flushes();
  if (std::exchange(active_, false)) {
    wake_when_idle();
    return;
  }
  if (auto sealed = wait_for_disk([this] { return journal_->seal(); }); !sealed) {
    if (!storage::may_pass(sealed.error()))
      die(sealed.error());
    return;
  }
  auto more = wait_for_disk([this] { return journal_->prepare_next_file(); });
  if (!more && !storage::may_pass(more.error()))
    die(more.error());
  else if (more && *more)
    wake_when_idle(); // a piece at a time: others may need the disk
}

// What the dead actor handed over is written first: other replicas may have it already. If there is no room for it, it
// was not acknowledged and is withdrawn, because the next actor reuses its offsets.
void disk_state::recall(const recall_partition& message) {
  do
    commit();
  while (!full_ && !is_broken_ && has_some_of(message.partition));
  auto lost_some = has_some_of(message.partition);
  drop_waiting(message.partition);
  auto found = storage::recover_partition(*files_, directory_, journal_->options(), message.partition,
                                          [](const std::string& damage) { spdlog::error("disk: {}", damage); });
  if (found) {
    auto flushed_end = found->checkpoint.flushed_end;
    if (lost_some) // a failed write may have left batches that recovery has read: those must still be committed
      journal_->withdraw(message.partition, flushed_end,
                         found->tail.empty() ? flushed_end : found->tail.back().facts.end());
    journal_->checkpointed(message.partition, flushed_end);
  }
  self_->send(message.reply_to, partition_recalled{message.partition, std::move(found), lost_some});
}

// What partitions have handed over becomes durable, though nobody is left to tell.
void disk_state::stop(const caf::error& reason) {
  auto done = write_cuts().and_then([this] { return journal_->commit(); });
  if (done)
    if (auto sealed = journal_->seal(); !sealed)
      done = std::unexpected<error>(std::move(sealed.error()));
  if (!done)
    spdlog::error("disk: failed to write the journal during shutdown: {}", done.error().message());
  if (const auto& options = journal_->options(); options.anchor && (done || storage::may_pass(done.error()))) {
    if (auto left = storage::leave_journal_volume(*files_, options))
      spdlog::info("disk: the journal is back in {}; its volume is no longer needed", directory_);
    else
      spdlog::error("disk: the next start needs the journal {}: {}", options.directory, left.error().message());
  }
  self_->quit(reason);
}

// What else this step tries may fail for the same reason.
void disk_state::die(const error& why) {
  if (std::exchange(is_broken_, true))
    return;
  spdlog::critical("disk: fatal error writing the journal: {}", why.message());
  metrics_->on_fatal_error(why);
  self_->quit(caf::exit_reason::unhandled_exception);
}

disk_actor::behavior_type disk(disk_actor::stateful_pointer<disk_state> self, std::shared_ptr<storage::journal> journal,
                               storage::file_system* files, std::string directory, storage_metrics_ptr metrics) {
  auto* state = &self->state;
  state->start(std::move(journal), files, std::move(directory), std::move(metrics));
  self->set_exit_handler([state](caf::exit_msg& message) { state->stop(message.reason); });
  // CAF tries one after the other: what comes with each batch stands first.
  return {
      [state](journal_append& m) { state->append(m); },
      [state](commit_group) { state->commit_when_due(); },
      [state](journal_member& m) { state->add_member(m); },
      [state](const segments_synced& m) { state->synced(m); },
      [state](const partitions_forgotten& m) { state->forget(m); },
      [state](const recall_partition& m) { state->recall(m); },
      [state](idle_check) { state->idle(); },
      [state](older_files_due) { state->flush_older_files(); },
  };
}

// --- the actor with a thread of its own ---

threaded_disk::threaded_disk(caf::actor_config& config, std::shared_ptr<storage::journal> journal,
                             storage::file_system* files, std::string directory, storage_metrics_ptr metrics)
    : super(config), begin_([this, journal = std::move(journal), files, directory = std::move(directory),
                             metrics = std::move(metrics)] { return disk(this, journal, files, directory, metrics); }) {
}

threaded_disk::behavior_type threaded_disk::make_behavior() {
  name_thread(name());
  return std::exchange(begin_, {})();
}

/// A partition hands over a small batch, and nothing has been written for a moment.
bool threaded_disk::runs_on_worker(const caf::type_erased_tuple& content) const {
  if (!content.match_elements<journal_append>())
    return false;
  auto& message = content.get_as<journal_append>(0);
  if (message.flushed || message.batch.size() > small_bytes)
    return false;
  auto& pace = state.pace();
  if (pace.last_write_ns.load(std::memory_order_relaxed) > std::chrono::nanoseconds{soon}.count())
    return false;
  if (pace.last_was_alone.load(std::memory_order_relaxed))
    return true;
  auto now = home_system().clock().now().time_since_epoch().count();
  return now - pace.idle_since_ns.load(std::memory_order_relaxed) >= std::chrono::nanoseconds{idle_for}.count();
}

} // namespace troupe
