#include "runtime/postgres/slot_checks.hpp"

#include "runtime/base/strings.hpp"

#include <algorithm>

namespace troupe::postgres {

namespace {

constexpr std::int64_t gibibyte = std::int64_t{1} << 30;
constexpr auto reset_remedy = "; reset the actor to copy all tables again, which misses the deletes since its position";

/// A line of a history file has a former timeline, the LSN at which its successor has forked, and a reason.
std::optional<lsn> end_of_timeline(std::string_view history, std::uint32_t timeline) {
  for (const auto line : strings::split(history, '\n'))
    if (const auto fields = strings::split(line, '\t');
        fields.size() >= 2 && strings::to_number<std::uint32_t>(fields[0]) == timeline)
      return parse_lsn(fields[1]);
  return std::nullopt;
}

/// The records that were sent show the WAL up to there.
lsn end_of_sent_wal(const stream_position& position, const table_states& tables) {
  auto end = position.commit + (position.is_inside_transaction() ? 1 : 0);
  for (const auto& [topic, table] : tables)
    for (const auto& range : table.copied.ranges)
      end = std::max(end, range.snapshot);
  return end;
}

} // namespace

std::int64_t slot_description::retained_bytes(lsn wal_end) const {
  return retained_from == lsn{} ? 0 : bytes_between(retained_from, wal_end);
}

std::optional<std::string> check_server(const server_identity& server, const source_state& state,
                                        const table_states& tables) {
  if (server.system_id != state.system_id)
    return "the server has the system id " + server.system_id + ", but the source has read " + state.system_id
           + "; correct the URL, or drop the slot " + state.slot + " on the former server" + reset_remedy;
  const auto shared_until =
      server.timeline == state.timeline ? server.wal_end : end_of_timeline(server.history, state.timeline);
  if (!shared_until)
    return "the server's timeline " + std::to_string(server.timeline) + " does not descend from timeline "
           + std::to_string(state.timeline) + ", which the source has read" + reset_remedy;
  if (const auto sent_until = end_of_sent_wal(state.position.value(), tables); *shared_until < sent_until)
    return "the server has lost changes in a failover or a restore: it has timeline " + std::to_string(state.timeline)
           + " up to " + lsn_text(*shared_until) + ", and the source has read it up to " + lsn_text(sent_until)
           + reset_remedy;
  return std::nullopt;
}

std::optional<std::string> check_slot(const slot_description& slot, const stream_position& position) {
  const auto subject = "replication slot " + slot.name;
  if (!slot.exists)
    return subject + " is missing" + reset_remedy;
  if (!slot.is_for_this_database)
    return subject + " belongs to another database or plugin" + reset_remedy;
  if (slot.is_invalidated)
    return subject + " was invalidated, for example by max_slot_wal_keep_size" + reset_remedy;
  if (slot.confirmed > position.commit)
    return subject + " is at " + lsn_text(slot.confirmed) + ", beyond the source's position "
           + lsn_text(position.commit) + reset_remedy;
  return std::nullopt;
}

std::vector<std::string> slot_warnings(const slot_description& slot, lsn wal_end, bool is_retention_limited) {
  std::vector<std::string> warnings;
  if (const auto held = slot.retained_bytes(wal_end); held > gibibyte)
    warnings.push_back("replication slot " + slot.name + " holds more than " + std::to_string(held / gibibyte)
                       + " GiB of WAL, because the source is behind or a transaction is old");
  if (!is_retention_limited)
    warnings.push_back("replication slot " + slot.name + " can fill the database's disk while the source does not run; "
                       + "run: ALTER SYSTEM SET max_slot_wal_keep_size = '50GB'; SELECT pg_reload_conf()");
  return warnings;
}

std::int64_t bytes_between(lsn from, lsn to) { return from < to ? static_cast<std::int64_t>(to - from) : 0; }

} // namespace troupe::postgres
