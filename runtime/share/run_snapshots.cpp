#include "runtime/share/run_snapshots.hpp"

#include "runtime/share/run_codec.hpp"

namespace troupe::share {

namespace {

constexpr std::size_t snapshot_min_runs = 32;

/// A delivery that is in flight does not count after a failover.
stored_status stored_form_of(const run_status& status) {
  if (status.state == record_state::acquired)
    return {record_state::available, static_cast<std::int16_t>(status.deliveries - 1), status.retries};
  if (status.state == record_state::delayed)
    return {record_state::available, status.deliveries, status.retries};
  return {status.state, status.deliveries, status.retries};
}

/// A record that has failed waits for the rest of its back-off, or for all of it if the time of its failure is unknown.
run_status restored_form_of(const stored_status& stored, const window_context& context) {
  run_status status{.state = stored.state,
                    .deliveries = stored.deliveries,
                    .retries = stored.retries,
                    .is_in_snapshot = stored.is_as_in_snapshot};
  if (status.state == record_state::available && (status.deliveries > 0 || status.was_postponed())) {
    const auto has_times = std::min(status.retries.last, context.wall) > no_timestamp;
    const auto passed_ms = has_times ? context.wall.value() - status.retries.last.value() : 0;
    const auto pause_ms = status.pause_ms(context.config);
    status.state = record_state::delayed;
    status.delayed_at_ms = context.now_ms - std::clamp<std::int64_t>(passed_ms, 0, pause_ms);
    status.due_ms = status.delayed_at_ms + pause_ms;
  }
  return status;
}

/// With n runs and a snapshot after every √n changes, a write has about √n runs on average.
bool is_snapshot_due(const run_table& table) {
  const auto changes = table.index().changed.size() - table.index().dead.size();
  return changes >= snapshot_min_runs && changes * changes >= table.runs().size();
}

} // namespace

result<void> run_snapshots::restore(run_table& into, read_cursor runs, const std::optional<std::string>& snapshot,
                                    const window_context& context) {
  CHECK(into.runs().empty());
  has_snapshot_ = snapshot.has_value();
  auto decoded = decode_runs(runs, into.start(), [&](offset, offset end, const stored_status& stored) {
    into.append(end, restored_form_of(stored, context));
  });
  if (!decoded || !snapshot)
    return decoded;
  return decode_snapshot(*snapshot, [&](offset first, offset end, const stored_status& stored) {
    auto restored = restored_form_of(stored, context);
    restored.is_in_snapshot = !restored.is_dead();
    into.change(first, end, [&](run_status& status, std::uint64_t) {
      if (status.is_in_snapshot)
        status = restored;
    });
  });
}

std::optional<std::string> run_snapshots::take_snapshot(run_table& table) {
  const auto& changed = table.index().changed;
  if (!is_snapshot_due(table)) {
    const auto is_obsolete = has_snapshot_ && changed.size() == table.runs().size();
    if (!is_obsolete)
      return std::nullopt;
    has_snapshot_ = false;
    return std::string{};
  }
  // A change can merge a later run of this list into its successor.
  for (const auto end : std::vector(changed.begin(), changed.end()))
    if (const auto found = table.runs().find(end); found != table.runs().end())
      table.change(found->second.first, end,
                   [](run_status& status, std::uint64_t) { status.is_in_snapshot = !status.is_dead(); });
  has_snapshot_ = true;
  run_encoder encoder{table.start()};
  for (const auto& [end, run] : table.runs())
    encoder.extend(end, stored_form_of(run.status));
  return encoder.encode_snapshot();
}

std::string run_snapshots::encode_changes(const run_table& table) {
  const stored_status unchanged{.is_as_in_snapshot = true};
  run_encoder encoder{table.start()};
  for (const auto end : table.index().changed) {
    const auto& run = table.runs().at(end);
    encoder.extend(run.first, unchanged);
    encoder.extend(end, stored_form_of(run.status));
  }
  encoder.extend(table.end(), unchanged);
  return encoder.encode();
}

} // namespace troupe::share
