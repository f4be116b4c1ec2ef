#include "actors/partition/features/caching/write_cache.hpp"

#include "actors/partition/features/caching/cached_topics.hpp"
#include "actors/partition/log/local_replica.hpp"

#include <atomic>
#include <utility>

#include <spdlog/fmt/fmt.h>

namespace troupe {

namespace {

storage::log_position position_of(const storage::partition_log& log) {
  return {log.log_end(), log.last_record_epoch()};
}

std::unique_ptr<write_cache> make_cache(const partition_context& context, local_replica& replica) {
  return std::make_unique<write_cache>(context, [&replica] { replica.sync(); });
}

} // namespace

bool write_cache::acquire(const partition_context& context) {
  const auto& topics = context.environment.cached;
  return context.options.write_caching && topics && topics->acquire(context.name, context.self->address());
}

struct write_cache::outcomes {
  explicit outcomes(caf::actor_addr partition) : owner(std::move(partition)) {}

  void add(bool has_succeeded) {
    if (!has_succeeded)
      last_failed = finished + 1;
    ++finished;
    if (auto alive = is_announced.exchange(true) ? partition_internal{} : caf::actor_cast<partition_internal>(owner))
      caf::anon_send(alive, journal_durable{no_offset});
  }

  const caf::actor_addr owner;
  std::atomic<std::uint64_t> finished{0};
  std::atomic<std::uint64_t> last_failed{0};
  std::atomic<bool> is_announced{false};
};

write_cache::write_cache(const partition_context& context, std::function<void()> sync)
    : context_(context), sync_(std::move(sync)), outcomes_(std::make_shared<outcomes>(context.self->address())),
      timer_(
          context.self,
          [this] {
            if (is_sync_due())
              sync_();
          },
          [&context] { return context.now_ms(); }) {}

write_cache::~write_cache() {
  if (window_.empty())
    context_.environment.cached->release(context_.name);
  else
    context_.environment.cached->abandon(context_.name);
}

void write_cache::open(const storage::partition_log& log) {
  const auto& topic = context_.options;
  window_.set_limits(
      {topic.flush_ms, topic.flush_bytes, topic.flush_messages, static_cast<std::int64_t>(log.options().flush_bytes)});
  // Batches that came while it was closed are acknowledged only when they are durable, and nothing overtakes them.
  if (!std::exchange(is_open_, true) && log.durable_end() < log.log_end()) {
    window_.add(log.durable_end(), log.log_end(), 0, std::nullopt, context_.now_ms());
    window_.sync_requested();
  }
}

// A transaction's records and markers are always synced: after a crash it must be complete in every partition.
bool write_cache::keep(const storage::partition_log& log, const bytes& batch, const storage::batch_facts& facts) {
  if (facts.part != storage::transaction_part::none)
    return false;
  auto& topics = *context_.environment.cached;
  auto added = topics.spool().submit(context_.name, position_of(log), batch, facts.end(),
                                     std::bind_front(&outcomes::add, outcomes_));
  if (added.is_kept)
    unkept_.push_back({facts.base, ++queued_});
  for (const auto& name : added.to_sync)
    if (auto holder = caf::actor_cast<partition_internal>(topics.holder_of(name)))
      context_.self->send(holder, housekeep{});
  return added.is_kept;
}

bool write_cache::take_kept() {
  outcomes_->is_announced = false;
  const auto finished = outcomes_->finished.load();
  const auto failed = outcomes_->last_failed.load();
  const auto before = unkept_.size();
  while (!unkept_.empty() && unkept_.front().number <= finished && unkept_.front().number > failed)
    unkept_.pop_front();
  if (std::exchange(failed_, failed) != failed)
    sync_();
  return unkept_.size() < before;
}

void write_cache::synced(offset end) {
  deferred_sync::synced(end);
  while (!unkept_.empty() && unkept_.front().base < end)
    unkept_.pop_front();
  if (failed_ > 0) // later batches may have waited behind it
    take_kept();
  context_.environment.cached->spool().release(context_.name, end);
}

bool write_cache::add(const storage::batch_facts& facts, std::size_t size_bytes,
                      std::optional<std::int64_t> exposed_ms) {
  window_.add(facts.base, facts.end(), size_bytes, exposed_ms, context_.now_ms());
  return is_sync_due();
}

bool write_cache::is_sync_due() {
  auto due_ms = window_.sync_due_ms();
  if (due_ms && *due_ms <= context_.now_ms())
    return true;
  timer_.set(due_ms);
  return false;
}

bool caching_feature::is_wanted(const partition_context& context) {
  return context.options.write_caching || !context.role.state.unsynced.empty() || !context.role.has_leader;
}

bool caching_feature::take_over(const partition_context& context, bool revived) {
  const auto& topics = context.environment.cached;
  return topics && !revived && topics->was_left_unsynced(context.name.topic);
}

bool caching_feature::resume(const partition_context& context, local_replica& replica) {
  const auto& topics = context.environment.cached;
  if (!topics)
    return false;
  auto batches = topics->resume(context.name, context.self->address(), position_of(replica.log()));
  if (batches.empty())
    return false;
  replica.deferred() = make_cache(context, replica);
  replica.restore_deferred(std::move(batches));
  return true;
}

void caching_feature::on_options() {
  const auto& context = parts_.context;
  auto& replica = parts_.replica;
  if (!write_cache::acquire(context))
    return replica.stop_deferring();
  if (!replica.deferred())
    replica.deferred() = make_cache(context, replica);
  replica.deferred()->open(replica.log());
}

void caching_feature::on_housekeeping(const housekeep& /*message*/) {
  on_options();
  if (parts_.replica.deferred() && parts_.context.environment.cached->spool().wants_sync(parts_.context.name))
    parts_.replica.sync();
}

void caching_feature::on_assignment(bool /*is_new_role*/) {
  const auto& context = parts_.context;
  const auto& state = context.role.state;
  if (const auto& topics = context.environment.cached; topics && state.leader == metadata::no_leader)
    topics->note_log(context.name, {state.leader_epoch, position_of(parts_.replica.log())});
  if (!lost_cache_ || std::ranges::count(state.isr, context.environment.self) == 0)
    return;
  lost_cache_ = false;
  if (state.leader == context.environment.self && state.leader_epoch > leader_epoch{0})
    context.log_event(
        partition_event::led_unsynced,
        fmt::format("leading after an unclean stop of the machine with write.caching; acknowledged records from offset "
                    "{} on may be lost",
                    parts_.replica.log().log_end().value()));
}

} // namespace troupe
