#include "runtime/storage/log/packed_producer.hpp"

namespace troupe::storage {

namespace {

constexpr std::size_t packed_batch_min_bytes = 5;

// Differences wrap around, because a client chooses its timestamps.
void put_difference(write_cursor& out, std::int64_t value, std::int64_t from) {
  out.varlong(static_cast<std::int64_t>(static_cast<std::uint64_t>(value) - static_cast<std::uint64_t>(from)));
}

std::int64_t add_difference(read_cursor& in, std::int64_t from) {
  return static_cast<std::int64_t>(static_cast<std::uint64_t>(from) + static_cast<std::uint64_t>(in.varlong()));
}

remembered_batch before_first_batch(timestamp_ms last_used) { return {offset{0}, offset{0}, 0, 0, last_used}; }

} // namespace

std::string pack_producer(const producer_memory& producer) {
  std::vector<char> raw;
  raw.reserve(32 + 16 * producer.batches.size());
  write_cursor out{raw};
  out.varlong(producer.last_used.value());
  out.varint(producer.epoch.value());
  out.varint(producer.coordinator_epoch);
  out.uvarint(static_cast<std::uint32_t>(producer.batches.size()));
  auto previous = before_first_batch(producer.last_used);
  for (const auto& batch : producer.batches) {
    put_difference(out, batch.base.value(), previous.last.value());
    put_difference(out, batch.last.value(), batch.base.value());
    put_difference(out, batch.base_sequence, previous.last_sequence);
    put_difference(out, batch.last_sequence, batch.base_sequence);
    put_difference(out, batch.timestamp.value(), previous.timestamp.value());
    previous = batch;
  }
  return {raw.begin(), raw.end()};
}

bool unpack_producer(std::string_view packed, producer_memory& into) {
  read_cursor in{packed};
  into.last_used = timestamp_ms{in.varlong()};
  into.epoch = producer_epoch{static_cast<std::int16_t>(in.varint())};
  into.coordinator_epoch = in.varint();
  auto count = in.uvarint();
  if (count > in.remaining() / packed_batch_min_bytes)
    return false;
  into.batches.reserve(into.batches.size() + count + 1); // an append usually follows
  for (auto batch = before_first_batch(into.last_used); count > 0; --count) {
    batch.base = offset{add_difference(in, batch.last.value())};
    batch.last = offset{add_difference(in, batch.base.value())};
    batch.base_sequence = static_cast<std::int32_t>(add_difference(in, batch.last_sequence));
    batch.last_sequence = static_cast<std::int32_t>(add_difference(in, batch.base_sequence));
    batch.timestamp = timestamp_ms{add_difference(in, batch.timestamp.value())};
    into.batches.push_back(batch);
  }
  return in.ok() && in.remaining() == 0;
}

timestamp_ms last_use_of(std::string_view packed) { return timestamp_ms{read_cursor{packed}.varlong()}; }

void producer_row::append_to(std::vector<char>& rows) const {
  write_cursor out{rows};
  out.varlong(id.value());
  out.uvarint(kept);
  out.uvarint(static_cast<std::uint32_t>(packed.size()));
  out.put(packed);
}

producer_row producer_row::read(read_cursor& in) {
  return {producer_id{in.varlong()}, in.uvarint(), in.take(in.uvarint())};
}

} // namespace troupe::storage
