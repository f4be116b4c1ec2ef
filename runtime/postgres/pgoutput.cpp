#include "runtime/postgres/pgoutput.hpp"

#include "runtime/base/cursor.hpp"

#include <array>

namespace troupe::postgres {

namespace {

/// PostgreSQL counts microseconds from the year 2000.
constexpr std::int64_t postgres_epoch_ms = 946'684'800'000;

lsn read_lsn(read_cursor& in) { return lsn{in.number<std::uint64_t>()}; }

oid read_oid(read_cursor& in) { return oid{in.number<std::uint32_t>()}; }

std::string read_name(read_cursor& in) {
  std::string name;
  for (auto c = in.number<char>(); c != '\0'; c = in.number<char>())
    name += c;
  return name;
}

tuple read_tuple(read_cursor& in) {
  tuple cells(std::min<std::size_t>(in.number<std::uint16_t>(), in.remaining() + 1));
  for (auto& one : cells) {
    const auto kind = in.number<char>();
    if (kind == 't')
      one = {cell::kind::text, in.take(in.number<std::uint32_t>())};
    else if (kind == 'u')
      one.is = cell::kind::unchanged;
    else if (kind != 'n')
      in.fail();
  }
  return cells;
}

row_change read_row_change(read_cursor& in, operation what) {
  row_change change{.what = what, .table = read_oid(in)};
  auto part = in.number<char>();
  const auto has_old_row = part == 'K' || part == 'O';
  if (has_old_row ? what == operation::insert : what == operation::erase)
    in.fail();
  if (has_old_row)
    change.before = read_tuple(in);
  if (what == operation::erase)
    return change;
  if (has_old_row)
    part = in.number<char>();
  if (part != 'N')
    in.fail();
  change.after = read_tuple(in);
  return change;
}

relation read_relation(read_cursor& in) {
  relation described{.table = read_oid(in)};
  read_name(in); // the schema
  read_name(in); // the table
  described.identity = static_cast<replica_identity>(in.number<char>());
  for (auto left = in.number<std::uint16_t>(); left > 0 && in.ok(); --left) {
    auto& column = described.columns.emplace_back();
    column.is_in_identity = (in.number<std::uint8_t>() & 1) != 0;
    column.name = read_name(in);
    column.type = read_oid(in);
    in.number<std::int32_t>(); // the type's modifier
  }
  return described;
}

truncation read_truncation(read_cursor& in) {
  truncation truncated;
  auto left = in.number<std::uint32_t>();
  in.number<std::uint8_t>(); // CASCADE and RESTART IDENTITY
  for (; left > 0 && in.ok(); --left)
    truncated.tables.push_back(read_oid(in));
  return truncated;
}

transaction_begin read_begin(read_cursor& in) {
  transaction_begin begin{.commit = read_lsn(in)};
  begin.committed_ms = in.number<std::int64_t>() / 1'000 + postgres_epoch_ms;
  in.number<std::uint32_t>(); // the transaction's id
  return begin;
}

transaction_commit read_commit(read_cursor& in) {
  in.number<std::uint8_t>(); // flags
  read_lsn(in);              // as in the begin
  const transaction_commit commit{read_lsn(in)};
  in.number<std::int64_t>(); // likewise its time
  return commit;
}

stream_message read_wal_data(read_cursor& in) {
  constexpr std::size_t start_end_and_time_bytes = 24;
  in.take(start_end_and_time_bytes);
  switch (in.number<char>()) {
  case 'B':
    return read_begin(in);
  case 'C':
    return read_commit(in);
  case 'R':
    return read_relation(in);
  case 'I':
    return read_row_change(in, operation::insert);
  case 'U':
    return read_row_change(in, operation::update);
  case 'D':
    return read_row_change(in, operation::erase);
  case 'T':
    return read_truncation(in);
  case 'O':
  case 'Y':
    in.take(in.remaining());
    return annotation{};
  default:
    in.fail();
    return annotation{};
  }
}

keepalive read_keepalive(read_cursor& in) {
  const keepalive alive{.sent_until = read_lsn(in)};
  in.number<std::int64_t>(); // the server's clock
  in.number<std::uint8_t>(); // whether it wants a status, which it gets every second anyway
  return alive;
}

} // namespace

std::string_view name_of(operation what) {
  constexpr std::array<std::string_view, 4> names{"snapshot", "insert", "update", "delete"};
  return names.at(static_cast<std::size_t>(what));
}

result<stream_message> decode_stream_message(std::string_view data) {
  read_cursor in{data};
  const auto kind = in.number<char>();
  auto message = kind == 'k' ? stream_message{read_keepalive(in)} : read_wal_data(in);
  if ((kind != 'k' && kind != 'w') || !in.ok() || in.remaining() > 0)
    return fail(errc::malformed, "the server sent a replication message of " + std::to_string(data.size())
                                     + " bytes that is not in version 1 of pgoutput");
  return message;
}

std::string encode_status(lsn confirmed, std::int64_t now_ms) {
  std::vector<char> bytes;
  write_cursor out{bytes};
  out.number('r');
  out.number(confirmed.value()); // written
  out.number(confirmed.value()); // flushed
  out.number(confirmed.value()); // applied
  out.number((now_ms - postgres_epoch_ms) * 1'000);
  out.number('\0'); // it asks for no response
  return {bytes.begin(), bytes.end()};
}

} // namespace troupe::postgres
