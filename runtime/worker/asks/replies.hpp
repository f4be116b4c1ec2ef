// Asks and their replies. An ask is a record with a header that holds its id and the actor's name. Its reply is a row
// of a reserved table, so it becomes readable with the commit and survives a failover. Pure.
//
//     header troupe.ask = id ' ' actor        row = id -> expires at | 'R' or 'E' (the handler failed) | text
#pragma once

#include "runtime/worker/time/time_rows.hpp"

#include <troupe/messages.hpp>

namespace troupe::worker {

using troupe::detail::ask_header;
constexpr std::string_view reply_to_header = "reply-to";
/// Of a tell that follows a deferred reply: until this wall-clock time, its instance commits at once.
constexpr std::string_view awaited_header = "troupe.awaited";
/// Of a tell: the teller's first input, a space and its key.
constexpr std::string_view sender_header = "troupe.sender";
constexpr std::size_t ask_id_bytes = 24;
constexpr std::size_t reply_max_bytes = 900'000;
/// A caller that waits gets a reply at once, so this only has to cover a failover.
constexpr std::int64_t reply_retention_ms = 30'000;

struct stored_reply {
  std::string_view text;
  bool is_error = false;
};

inline std::string ask_header_value(std::string_view id, std::string_view actor) {
  return std::string{id}.append(" ").append(actor);
}

/// Nothing if the header is for another actor, which may have forwarded the record or read the same topic.
inline std::optional<std::string_view> ask_id_of(std::string_view header, std::string_view actor) {
  if (header.size() != ask_id_bytes + 1 + actor.size() || !header.ends_with(actor))
    return std::nullopt;
  return header.substr(0, ask_id_bytes);
}

/// The first reply to an id stays. Errors as state_table::set().
inline result<void> store_reply(state_store& stores, std::string_view id, stored_reply reply, std::int64_t wall_ms) {
  auto& table = stores.table(reply_table);
  if (table.find(id))
    return {};
  std::string row;
  append_time(row, wall_ms + reply_retention_ms);
  return table.set(id, row.append(1, reply.is_error ? 'E' : 'R').append(reply.text));
}

inline std::optional<stored_reply> find_reply(state_store& stores, std::string_view id) {
  const auto* row = stores.table(reply_table).find(id);
  if (!row || row->size() <= time_bytes)
    return std::nullopt;
  return stored_reply{std::string_view{*row}.substr(time_bytes + 1), (*row)[time_bytes] == 'E'};
}

} // namespace troupe::worker
