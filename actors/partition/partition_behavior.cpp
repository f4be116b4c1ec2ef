// The partition actor's message handlers, and the threads on which they run.
#include "actors/partition/partition.hpp"
#include "actors/scheduler/migrating_actor.hpp"
#include "actors/supervision/monitor.hpp"

namespace troupe {

partition_internal::behavior_type partition(partition_internal::stateful_pointer<partition_state> self,
                                            partition_environment environment, std::shared_ptr<partition_start> from) {
  auto* state = &self->state;
  supervision::monitor_address(self, from->manager);
  self->set_down_handler([state](caf::down_msg& down) { state->on_down(down); });
  state->start(std::move(environment), std::move(*from));
  self->set_exit_handler([state](caf::exit_msg& message) { state->stop(message.reason); });
  // CAF tries one after the other: what comes with each batch stands first.
  return {
      [state](append_request& m) { state->append(m); },
      [state](const journal_durable& m) { state->durable(m); },
      [state](const fetch_request& m) { state->fetch(m); },
      [state](const replica_asked& m) { state->on_fetch(m); },
      [state](const replica_answered& m) { state->on_answer(m); },
      [state](const transaction_reply& m) { state->on_verified(m); },
      [state](mirror_request& m) { state->append_mirrored(m); },
      [state](const list_offset_request& m) { state->list_offset(m); },
      [state](const epoch_end_request& m) { state->epoch_end(m); },
      [state](const delete_records_request& m) { state->delete_records(m); },
      [state](const partition_size_request& m) { state->tell_size(m); },
      [state](const active_producers_request& m) { state->tell_producers(m); },
      [state](const journal_room& m) { state->room(m); },
      [state](flush_done& m) { state->flushed(m); },
      [state](const search_missed& m) { state->search_missed_on(m); },
      [state](const max_timestamp_known& m) { state->find_max_timestamp(m); },
      [state](flush_now m) { state->flush_wanted(m); },
      [state](const housekeep& m) { state->keep_house(m); },
      [state](const partition_role& m) { state->play(m); },
      [state](const options_changed& m) { state->change(m); },
      [state](const give_back_memory& m) { state->give_back(m); },
      [state](const replica_connection& m) { state->on_connection(m); },
      [state](const isr_answered& m) { state->on_proposal(m); },
      [state](const cut_done& m) { state->on_cut(m); },
      [state](const rot_found& m) { state->on_rot(m); },
      [state](fetch_reply& m) { state->on_own_read(m); },
      [](const posted_job& m) { m.run(); },
      [state](const repair_asked& m) { state->on_repair_fetch(m); },
      [state](const repair_answered& m) { state->on_repair(m); },
      [state](const repair_late& m) { state->on_late_repair(m); },
      [state](const patch_done& m) { state->on_patch(m); },
      [state](const scan_step& m) { state->on_scan(m); },
      [state](const check_done& m) { state->on_checked(m); },
      [state](segment_compacted& m) { state->on_compacted(m); },
      [state](const late_append_asked& m) { state->on_late_append(m); },
      [state](const late_append_answered& m) { state->on_late_answer(m.answer); },
      [state](late_append_overdue m) { state->on_late_overdue(m); },
      [state](const replicated_end_told& m) { state->on_replicated_end(m.what); },
      [state](replication::remembered_producers& m) { state->on_remembered_producers(m); },
      [state](const replication::producer_pressure& m) { state->on_producer_pressure(m); },
      [state](const replication::eviction_request& m) { state->on_eviction_request(m); },
      [state](const refill_order& m) { state->refill(m); },
  };
}

namespace {

/// Up to these sizes, checking the batches takes about as long as waking a worker. A follower never decompresses.
constexpr std::size_t small_append_bytes = 32 * limits::kib;
constexpr std::size_t small_replicated_bytes = 128 * limits::kib;

struct partition_wake_policy {
  static wake_on of(const caf::type_erased_tuple& content) {
    if (content.match_elements<journal_durable>())
      return wake_on::home_loop;
    return is_small_request(content) ? wake_on::sending_loop : wake_on::scheduler;
  }

  static bool is_small_request(const caf::type_erased_tuple& content) {
    if (content.match_elements<append_request>())
      return content.get_as<append_request>(0).batch.size() <= small_append_bytes;
    if (content.match_elements<replica_answered>())
      return content.get_as<replica_answered>(0).body.size() <= small_replicated_bytes;
    return content.match_elements<fetch_request>() || content.match_elements<replica_asked>();
  }
};

} // namespace

partition_internal spawn_partition(caf::actor_system& system, partition_environment environment,
                                   std::shared_ptr<partition_start> from) {
  using actor = migrating_actor<partition_internal::stateful_base<partition_state>, partition_wake_policy>;
  return system.spawn([environment = std::move(environment), from = std::move(from)](actor* self) {
    return partition(self, environment, from);
  });
}

} // namespace troupe
