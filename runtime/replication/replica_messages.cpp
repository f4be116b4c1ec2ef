#include "runtime/replication/replica_messages.hpp"

#include "runtime/base/cursor.hpp"

#include <algorithm>
#include <array>

namespace troupe::replication {

namespace {

constexpr std::uint8_t messages_version = 1;
constexpr std::uint8_t fetch_kind = 1;
constexpr std::uint8_t records_kind = 2;
constexpr std::uint8_t repair_fetch_kind = 3;
constexpr std::uint8_t repair_records_kind = 4;
constexpr std::uint8_t late_append_kind = 5;
constexpr std::uint8_t late_appended_kind = 6;
constexpr std::uint8_t replicated_end_kind = 7;
constexpr std::array<std::uint8_t, 3> fetch_kinds{fetch_kind, 8, 9}; ///< by fetch_mode
constexpr std::uint8_t continued_records_kind = 10;
constexpr std::uint8_t remembered_producers_kind = 11;
constexpr std::uint8_t producer_pressure_kind = 12;
constexpr std::uint8_t eviction_request_kind = 13;
constexpr std::size_t message_max_bytes = 128;

constexpr std::array<std::string_view, static_cast<std::size_t>(replica_code::last_code) + 1> code_names{
    "none",
    "diverged",
    "offset_out_of_range",
    "fenced_leader_epoch",
    "unknown_leader_epoch",
    "stale_broker_epoch",
    "not_leader",
    "unknown_partition",
    "failed",
    "malformed",
    "ask_again",
    "marks"};
static_assert(!code_names.back().empty(), "every code needs its name");

class message_writer {
public:
  message_writer(std::uint8_t kind, const topic_partition& partition, leader_epoch epoch, std::uint64_t round) {
    out_.reserve(message_max_bytes);
    cursor_.number(messages_version);
    cursor_.number(kind);
    cursor_.put({reinterpret_cast<const char*>(partition.topic.bytes.data()), partition.topic.bytes.size()});
    put(partition.partition, epoch);
    cursor_.number(round);
  }

  template <class... Ts>
  void put(Ts... values) {
    (cursor_.number(values.value()), ...);
  }
  template <class T>
  void number(T value) {
    cursor_.number(value);
  }
  void varlong(std::int64_t value) { cursor_.varlong(value); }
  bytes finish() const { return bytes::copy_of({out_.data(), out_.size()}); }

private:
  std::vector<char> out_;
  write_cursor cursor_{out_};
};

template <class T>
T take(read_cursor& in) {
  return T{in.number<typename T::rep>()};
}

struct common_part {
  topic_partition partition;
  leader_epoch epoch;
  std::uint64_t round = 0;
};

common_part read_common(read_cursor& in) {
  common_part common;
  auto id = in.take(common.partition.topic.bytes.size());
  if (in.ok())
    std::copy(id.begin(), id.end(), common.partition.topic.bytes.begin());
  common.partition.partition = take<partition_id>(in);
  common.epoch = take<leader_epoch>(in);
  common.round = in.number<std::uint64_t>();
  return common;
}

std::unexpected<error> malformed(std::string what) { return fail(errc::malformed, "replication: " + what); }

result<replica_message> finish(const read_cursor& in, const common_part& common, replica_message message) {
  if (!in.ok())
    return fail(errc::end_of_input, "replication message");
  if (in.remaining() != 0)
    return malformed("trailing bytes");
  if (common.partition.partition < partition_id{0} || common.epoch < leader_epoch{0})
    return malformed("a negative partition or leader epoch");
  return message;
}

result<replica_message> read_fetch(read_cursor& in, const common_part& common, std::size_t body_size, fetch_mode mode) {
  replica_fetch m{common.partition, common.epoch, common.round, {}, {}, {}, {}, {}, {}, {}, mode};
  m.follower = take<node_id>(in);
  m.broker_epoch = take<broker_epoch>(in);
  m.from = take<offset>(in);
  m.last_epoch = take<leader_epoch>(in);
  m.durable_end = take<offset>(in);
  m.high_watermark = take<offset>(in);
  m.log_start = take<offset>(in);
  if (in.ok() && (m.round == 0 || body_size != 0))
    return malformed("a fetch without a round, or with a body");
  if (m.durable_end < offset{0} || m.durable_end > m.from || m.log_start < offset{0} || m.log_start > m.from
      || m.high_watermark < offset{0} || m.last_epoch < no_leader_epoch)
    return malformed("a fetch with inconsistent offsets");
  return finish(in, common, m);
}

/// What must hold of all that carries batches.
result<replica_code> check_records(std::uint8_t code, std::uint32_t batches, std::uint32_t size, std::size_t body_size,
                                   bool complete) {
  if (code > static_cast<std::uint8_t>(replica_code::last_code))
    return malformed("an unknown code");
  if (complete && size != body_size)
    return malformed("body length mismatch");
  auto has_origin = code == static_cast<std::uint8_t>(replica_code::offset_out_of_range);
  if (batches > size / limits::batch_header_size_bytes || (batches == 0 && size > 0 && !has_origin))
    return malformed("the batch count does not fit the body size");
  auto checked = static_cast<replica_code>(code);
  if (batches > 0 && checked != replica_code::none)
    return malformed("batches in an error response");
  return checked;
}

result<replica_message> read_repair_fetch(read_cursor& in, const common_part& common, std::size_t body_size) {
  repair_fetch m{common.partition, common.epoch, common.round, {}, {}, 0};
  m.from = take<offset>(in);
  m.end = take<offset>(in);
  m.max_bytes = in.number<std::uint32_t>();
  if (in.ok() && (m.round == 0 || body_size != 0))
    return malformed("a fetch without a round, or with a body");
  if (in.ok() && (m.from < offset{0} || m.end <= m.from))
    return malformed("a fetch with inconsistent offsets");
  return finish(in, common, m);
}

result<replica_message> read_repair_records(read_cursor& in, const common_part& common, std::size_t body_size) {
  repair_records m{common.partition, common.epoch, common.round, {}, 0, 0};
  auto code = in.number<std::uint8_t>();
  m.batches = in.number<std::uint32_t>();
  m.size_bytes = in.number<std::uint32_t>();
  auto checked = check_records(code, m.batches, m.size_bytes, body_size, in.ok());
  if (!checked)
    return fail(std::move(checked));
  m.code = *checked;
  return finish(in, common, m);
}

result<replica_message> read_records(read_cursor& in, const common_part& common, std::size_t body_size,
                                     bool continues) {
  replica_records m{common.partition, common.epoch, common.round, {}, {}, {}, {}, 0, 0, continues};
  auto code = in.number<std::uint8_t>();
  m.high_watermark = take<offset>(in);
  m.log_start = take<offset>(in);
  m.diverging.epoch = take<leader_epoch>(in);
  m.diverging.end = take<offset>(in);
  m.batches = in.number<std::uint32_t>();
  m.size_bytes = in.number<std::uint32_t>();
  auto checked = check_records(code, m.batches, m.size_bytes, body_size, in.ok());
  if (!checked)
    return fail(std::move(checked));
  m.code = *checked;
  if (m.high_watermark < no_offset || m.log_start < no_offset || m.diverging.end < no_offset
      || m.diverging.epoch < no_leader_epoch)
    return malformed("a negative offset or epoch");
  return finish(in, common, m);
}

result<replica_message> read_late_append(read_cursor& in, const common_part& common, std::size_t body_size) {
  late_append m{common.partition, common.epoch, common.round};
  m.acks = in.number<std::int16_t>();
  auto zstd = in.number<std::uint8_t>();
  m.zstd_allowed = zstd != 0;
  if (in.ok() && (m.round == 0 || body_size == 0))
    return malformed("a late append without a round, or without a batch");
  if (in.ok() && ((m.acks != -1 && m.acks != 1) || zstd > 1))
    return malformed("a late append with invalid acks or flags");
  return finish(in, common, m);
}

result<replica_message> read_late_appended(read_cursor& in, const common_part& common, std::size_t body_size) {
  late_appended m{common.partition, common.epoch, common.round};
  auto code = in.number<std::uint8_t>();
  m.base_offset = take<offset>(in);
  m.append_time = take<timestamp_ms>(in);
  m.log_start = take<offset>(in);
  auto checked = check_records(code, 0, 0, body_size, in.ok());
  if (!checked)
    return fail(std::move(checked));
  m.code = *checked;
  if (in.ok() && (m.base_offset < no_offset || m.log_start < no_offset))
    return malformed("a negative offset");
  return finish(in, common, m);
}

result<replica_message> read_replicated_end(read_cursor& in, const common_part& common, std::size_t body_size) {
  replicated_end m{common.partition, common.epoch, take<offset>(in)};
  if (in.ok() && (common.round != 0 || body_size != 0 || m.end < offset{0}))
    return malformed("a replicated end with a round, a body or a negative offset");
  return finish(in, common, m);
}

result<replica_message> read_remembered(read_cursor& in, const common_part& common, std::size_t body_size) {
  remembered_producers m{common.partition, common.epoch, common.round, take<offset>(in), {}};
  for (std::uint64_t id = 0; in.ok() && in.remaining() > 0;) {
    id += static_cast<std::uint64_t>(in.varlong());
    m.ids.emplace_back(static_cast<std::int64_t>(id));
  }
  if (in.ok() && (body_size != 0 || m.end < offset{0} || !std::is_sorted(m.ids.begin(), m.ids.end())))
    return malformed("remembered producers with a body, a negative offset or unsorted ids");
  return finish(in, common, std::move(m));
}

result<replica_message> read_pressure(read_cursor& in, const common_part& common, std::size_t body_size) {
  producer_pressure m{common.partition, common.epoch, in.number<std::int64_t>()};
  if (in.ok() && (common.round != 0 || body_size != 0 || m.idle_limit_ms <= 0))
    return malformed("producer pressure with a round, a body or no idle limit");
  return finish(in, common, m);
}

result<replica_message> read_eviction(read_cursor& in, const common_part& common, std::size_t body_size) {
  eviction_request m{common.partition, common.epoch, offset{in.number<std::int64_t>()}};
  if (in.ok() && (common.round != 0 || body_size != 0 || m.end < offset{0}))
    return malformed("an eviction request with a round, a body or a negative offset");
  return finish(in, common, m);
}

} // namespace

std::string_view name(replica_code code) noexcept { return code_names[static_cast<std::size_t>(code)]; }

bytes encode(const replica_fetch& m) {
  message_writer out{fetch_kinds[static_cast<std::size_t>(m.mode)], m.partition, m.epoch, m.round};
  out.put(m.follower, m.broker_epoch, m.from, m.last_epoch, m.durable_end, m.high_watermark, m.log_start);
  return out.finish();
}

bytes encode(const replica_records& m) {
  message_writer out{m.continues ? continued_records_kind : records_kind, m.partition, m.epoch, m.round};
  out.number(static_cast<std::uint8_t>(m.code));
  out.put(m.high_watermark, m.log_start, m.diverging.epoch, m.diverging.end);
  out.number(m.batches);
  out.number(m.size_bytes);
  return out.finish();
}

bytes encode(const repair_fetch& m) {
  message_writer out{repair_fetch_kind, m.partition, m.epoch, m.round};
  out.put(m.from, m.end);
  out.number(m.max_bytes);
  return out.finish();
}

bytes encode(const repair_records& m) {
  message_writer out{repair_records_kind, m.partition, m.epoch, m.round};
  out.number(static_cast<std::uint8_t>(m.code));
  out.number(m.batches);
  out.number(m.size_bytes);
  return out.finish();
}

bytes encode(const late_append& m) {
  message_writer out{late_append_kind, m.partition, m.epoch, m.round};
  out.number(m.acks);
  out.number(static_cast<std::uint8_t>(m.zstd_allowed));
  return out.finish();
}

bytes encode(const late_appended& m) {
  message_writer out{late_appended_kind, m.partition, m.epoch, m.round};
  out.number(static_cast<std::uint8_t>(m.code));
  out.put(m.base_offset, m.append_time, m.log_start);
  return out.finish();
}

bytes encode(const replicated_end& m) {
  message_writer out{replicated_end_kind, m.partition, m.epoch, 0};
  out.put(m.end);
  return out.finish();
}

bytes encode(const remembered_producers& m) {
  message_writer out{remembered_producers_kind, m.partition, m.epoch, m.round};
  out.put(m.end);
  std::uint64_t previous = 0; // differences wrap around, because a client can send any id
  for (auto id : m.ids) {
    out.varlong(static_cast<std::int64_t>(static_cast<std::uint64_t>(id.value()) - previous));
    previous = static_cast<std::uint64_t>(id.value());
  }
  return out.finish();
}

bytes encode(const producer_pressure& m) {
  message_writer out{producer_pressure_kind, m.partition, m.epoch, 0};
  out.number(m.idle_limit_ms);
  return out.finish();
}

bytes encode(const eviction_request& m) {
  message_writer out{eviction_request_kind, m.partition, m.epoch, 0};
  out.number(m.end.value());
  return out.finish();
}

result<replica_message> decode(std::string_view head, std::size_t body_size) {
  read_cursor in{head};
  auto version = in.number<std::uint8_t>();
  auto kind = in.number<std::uint8_t>();
  if (!in.ok())
    return fail(errc::end_of_input, "replication message");
  if (version != messages_version)
    return fail(errc::unsupported_version, "replication: version " + std::to_string(version));
  auto common = read_common(in);
  if (const auto* found = std::ranges::find(fetch_kinds, kind); found != fetch_kinds.end())
    return read_fetch(in, common, body_size, static_cast<fetch_mode>(found - fetch_kinds.begin()));
  if (kind == records_kind || kind == continued_records_kind)
    return read_records(in, common, body_size, kind == continued_records_kind);
  if (kind == repair_fetch_kind)
    return read_repair_fetch(in, common, body_size);
  if (kind == repair_records_kind)
    return read_repair_records(in, common, body_size);
  if (kind == late_append_kind)
    return read_late_append(in, common, body_size);
  if (kind == late_appended_kind)
    return read_late_appended(in, common, body_size);
  if (kind == replicated_end_kind)
    return read_replicated_end(in, common, body_size);
  if (kind == remembered_producers_kind)
    return read_remembered(in, common, body_size);
  if (kind == producer_pressure_kind)
    return read_pressure(in, common, body_size);
  if (kind == eviction_request_kind)
    return read_eviction(in, common, body_size);
  return malformed("unknown message type");
}

topic_partition partition_of_head(std::string_view head) {
  read_cursor in{head};
  in.take(sizeof messages_version + sizeof fetch_kind);
  return read_common(in).partition;
}

} // namespace troupe::replication
