#include "runtime/record/builder.hpp"

#include "runtime/record/batch_parts.hpp"
#include "runtime/record/compression.hpp"
#include "runtime/record/varint.hpp"
#include <troupe/check.hpp>

#include <algorithm>
#include <bit>
#include <cstring>
#include <limits>

namespace troupe::record {

namespace {

constexpr std::size_t varint_max_bytes = 5;
constexpr std::size_t varlong_max_bytes = 10;
/// Length, attributes, both deltas, and the sizes of key, value and headers.
constexpr std::size_t record_overhead_max_bytes = 5 * varint_max_bytes + 1 + varlong_max_bytes;
constexpr std::size_t header_overhead_max_bytes = 2 * varint_max_bytes;
constexpr std::size_t batch_max_bytes = std::numeric_limits<std::int32_t>::max();
/// A smaller batch is copied out of the builder's memory, which then serves the next one.
constexpr std::size_t large_bytes = 64 * limits::kib;
constexpr std::size_t slack_part = 16;

char* write_nullable(char* to, std::optional<std::string_view> text) noexcept {
  if (!text)
    return detail::write_varint(to, -1);
  to = detail::write_varint(to, static_cast<std::int32_t>(text->size()));
  return std::copy(text->begin(), text->end(), to);
}

std::size_t size_of(std::optional<std::string_view> text) noexcept { return text ? text->size() : 0; }

/// What write_varint and write_varlong make of it.
std::size_t number_size(std::int64_t value) noexcept {
  auto raw = static_cast<std::uint64_t>(value) << 1 ^ static_cast<std::uint64_t>(value >> 63);
  return (static_cast<std::size_t>(std::bit_width(raw | 1)) + 6) / 7;
}

std::size_t encoded_size_of(std::optional<std::string_view> text) noexcept {
  return text ? number_size(static_cast<std::int64_t>(text->size())) + text->size() : number_size(-1);
}

} // namespace

batch_builder::batch_builder(batch_options options) : options_(options) {}

std::size_t batch_builder::size_bound(std::optional<std::string_view> key, std::optional<std::string_view> value,
                                      std::span<const header_view> headers) noexcept {
  auto size = record_overhead_max_bytes + size_of(key) + size_of(value);
  for (auto& header : headers)
    size += header_overhead_max_bytes + header.key.size() + size_of(header.value);
  return size;
}

result<void> batch_builder::add(timestamp_ms time, std::optional<std::string_view> key,
                                std::optional<std::string_view> value, std::span<const header_view> headers) {
  auto bound = size_bound(key, value, headers);
  if (bound > batch_max_bytes || used_ + bound > batch_max_bytes)
    return fail(errc::too_large,
                "a record of up to " + std::to_string(bound) + " bytes in a batch of " + std::to_string(used_));
  if (buffer_.size() < used_ + bound)
    make_room(used_ + bound);
  std::int64_t delta = 0;
  if (count_ > 0 && __builtin_sub_overflow(time.value(), base_timestamp_, &delta))
    return fail(errc::invalid_timestamp, "the timestamp is too far from that of the batch's first record");
  if (count_ == 0) {
    base_timestamp_ = max_timestamp_ = time.value();
    known_ = {.earliest = time};
  }
  if (time.value() > max_timestamp_) {
    max_timestamp_ = time.value();
    known_.latest_index = count_;
  }
  known_.earliest = std::min(known_.earliest, time);
  known_.all_have_keys = known_.all_have_keys && key.has_value();

  auto length = 1 + number_size(delta) + number_size(count_) + encoded_size_of(key) + encoded_size_of(value)
                + number_size(static_cast<std::int64_t>(headers.size()));
  for (auto& header : headers)
    length += encoded_size_of(header.key) + encoded_size_of(header.value);
  auto* to = detail::write_varint(buffer_.mutable_data() + used_, static_cast<std::int32_t>(length));
  *to++ = 0; // attributes
  to = detail::write_varlong(to, delta);
  to = detail::write_varint(to, count_);
  to = write_nullable(to, key);
  to = write_nullable(to, value);
  to = detail::write_varint(to, static_cast<std::int32_t>(headers.size()));
  for (auto& header : headers) {
    to = write_nullable(to, header.key);
    to = write_nullable(to, header.value);
  }
  used_ = static_cast<std::size_t>(to - buffer_.data());
  ++count_;
  return {};
}

void batch_builder::make_room(std::size_t size) {
  auto larger = bytes::allocate(std::max(size, buffer_.size() * 2));
  if (count_ > 0)
    std::memcpy(larger.mutable_data(), buffer_.data(), used_);
  buffer_ = std::move(larger);
}

/// A large batch leaves with the memory that it was built in, unless that is much larger. The next batch is expected to
/// be as large.
bytes batch_builder::take_plain() {
  if (used_ < large_bytes)
    return bytes::copy_of({buffer_.data(), used_});
  auto whole = std::exchange(buffer_, bytes::allocate(used_ + used_ / slack_part));
  return whole.size() - used_ <= used_ / slack_part * 2 ? whole.slice(0, used_) : bytes::copy_of({whole.data(), used_});
}

void batch_builder::write_header(char* batch, std::size_t size) const noexcept {
  auto attributes = static_cast<std::int16_t>(options_.compression);
  if (options_.timestamps == timestamp_type::log_append_time)
    attributes |= attribute::log_append_time;
  if (options_.is_transactional)
    attributes |= attribute::transactional;
  if (options_.is_control)
    attributes |= attribute::control;
  store_be(batch + position::base_offset, options_.base_offset.value());
  store_be(batch + position::length, static_cast<std::int32_t>(size - length_prefix_bytes));
  store_be(batch + position::leader_epoch, options_.epoch.value());
  store_be(batch + position::magic, magic_v2);
  store_be(batch + position::attributes, attributes);
  store_be(batch + position::last_offset_delta, count_ - 1);
  store_be(batch + position::base_timestamp, base_timestamp_);
  store_be(batch + position::max_timestamp, max_timestamp_);
  store_be(batch + position::producer_id, options_.producer_id.value());
  store_be(batch + position::producer_epoch, options_.producer_epoch.value());
  store_be(batch + position::base_sequence, options_.base_sequence);
  store_be(batch + position::record_count, count_);
  store_crc(batch, size);
}

bytes batch_builder::build(batch_warrant* warrant) {
  CHECK(!empty());
  bytes batch;
  if (options_.compression == compression::none) {
    batch = take_plain();
  } else {
    std::vector<char> packed(position::records);
    compress(options_.compression, buffer_.view().substr(position::records, used_ - position::records), packed,
             options_.compression_level);
    batch = bytes::copy_of({packed.data(), packed.size()});
  }
  write_header(batch.mutable_data(), batch.size());
  if (warrant) {
    known_.size_bytes = used_ - position::records;
    *warrant = {load_be<std::uint32_t>(batch.data() + position::crc), known_};
  }
  used_ = position::records;
  count_ = 0;
  return batch;
}

} // namespace troupe::record
