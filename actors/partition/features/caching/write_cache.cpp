#include "actors/partition/features/caching/write_cache.hpp"

#include "actors/partition/features/caching/cached_topics.hpp"
#include "actors/partition/log/local_replica.hpp"

#include <utility>

#include <spdlog/fmt/fmt.h>

namespace troupe {

bool write_cache::acquire(const partition_context& context) {
  const auto& topics = context.environment.cached;
  return context.options.write_caching && topics && topics->acquire(context.name, context.self->address());
}

write_cache::write_cache(const partition_context& context, std::function<void()> sync)
    : context_(context), timer_(
                             context.self,
                             [this, sync = std::move(sync)] {
                               if (is_sync_due())
                                 sync();
                             },
                             [&context] { return context.now_ms(); }) {}

write_cache::~write_cache() {
  if (window_.accepted_end())
    context_.environment.cached->abandon(context_.name);
  else
    context_.environment.cached->release(context_.name);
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
bool write_cache::add(const storage::batch_facts& facts, std::size_t size_bytes,
                      std::optional<std::int64_t> exposed_ms) {
  auto is_transactional = facts.part != storage::transaction_part::none;
  window_.add(facts.base, facts.end(), size_bytes, is_transactional ? std::nullopt : exposed_ms, context_.now_ms());
  return is_sync_due();
}

bool write_cache::is_sync_due() {
  auto due_ms = window_.sync_due_ms();
  if (due_ms && *due_ms <= context_.now_ms())
    return true;
  timer_.set(due_ms);
  return false;
}

bool caching_feature::take_over(const partition_context& context, bool revived) {
  const auto& topics = context.environment.cached;
  if (!topics)
    return false;
  topics->release(context.name); // the permit of an earlier actor, whose records are durable by now
  return !revived && topics->was_left_unsynced(context.name.topic);
}

void caching_feature::review_cache(const partition_context& context, local_replica& replica) {
  if (!write_cache::acquire(context))
    return replica.stop_deferring();
  if (!replica.deferred())
    replica.deferred() = std::make_unique<write_cache>(context, [&replica] { replica.sync(); });
  replica.deferred()->open(replica.log());
}

void caching_feature::on_assignment(bool /*is_new_role*/) {
  const auto& context = parts_.context;
  const auto& state = context.role.state;
  if (!lost_cache_ || std::ranges::count(state.isr, context.environment.self) == 0)
    return;
  lost_cache_ = false;
  if (state.leader == context.environment.self && state.leader_epoch > leader_epoch{0})
    context.log_event(partition_event::led_unsynced,
                      fmt::format("leading after an unclean stop with write.caching; acknowledged records from offset "
                                  "{} on may be lost",
                                  parts_.replica.log().log_end().value()));
}

} // namespace troupe
