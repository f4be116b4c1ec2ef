#include "runtime/worker/instance/stream_status.hpp"

namespace troupe::worker {

std::optional<record_id> timer_id(std::int32_t instance, std::uint64_t timer) {
  return timer != 0 ? std::optional{record_id{"", instance, static_cast<std::int64_t>(timer)}} : std::nullopt;
}

std::string describe_input_gap(const client::partition_notice& notice) {
  auto from = std::to_string(notice.from.value());
  return client::named_partition{notice.topic, notice.partition}.to_string() + " no longer has offset " + from + ": "
         + (notice.next > notice.from
                ? "offsets " + from + " to " + std::to_string(notice.next.value() - 1) + " were deleted unread"
                : "the partition was truncated or created again");
}

void show_step(instance_status& status, std::int32_t instance, const handler_step& step) {
  if (!step.result.warning.empty())
    set_last_error(status, step.result.warning);
  if (!step.result.postponed.empty())
    set_last_error(status, handler_failure{step.result.postponed}.describe());
  if (step.request.what != step_kind::start && step.request.what != step_kind::assignment
      && (!status.blocked_at || status.blocked_at->topic.empty()))
    status.blocked_at = timer_id(instance, step.result.waiting_timer);
  status.handled += step.result.handled - step.result.dead_lettered - step.result.repartitioned;
  status.dead_letters += step.result.dead_lettered + step.result.timers_dead_lettered;
  status.is_retired |= step.result.is_retired;
  status.timers = step.result.stored_timers;
  status.late_records += step.result.late_records;
  status.dropped_late_records += step.result.dropped_late_records;
  status.waiting_keys = step.result.waiting_keys;
  status.waiting_since_ms = to_ms(step.result.waiting_since).value_or(-1);
  status.watermark_ms = to_ms(step.result.watermark).value_or(-1);
  status.store_bytes = step.result.store_bytes;
}

void show_commit(instance_status& status, const client::offset_map& positions) {
  if (const auto& at = status.blocked_at)
    if (auto now = positions.find({at->topic, partition_id{at->partition}});
        now != positions.end() && now->second.next.value() > at->offset)
      status.blocked_at.reset();
}

} // namespace troupe::worker
