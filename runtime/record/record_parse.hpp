// One record in memory: the parser that the cursor, the validator and the searches share. Inline, because a
// produced batch is walked over record by record.
#pragma once

#include "runtime/record/record_view.hpp"
#include "runtime/record/varint.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace troupe::record::detail {

/// Where the parts of a record lie. A size of -1 is "null".
struct record_layout {
  std::int64_t timestamp_delta;
  std::int32_t offset_delta;
  std::int32_t key_size;
  std::int32_t value_size;
  std::int32_t header_count;
  std::int8_t attributes;
  const char* key;
  const char* value;
  const char* headers;
};

/// A size of at least `least` (-1 or 0) and that many bytes.
inline bool read_sized(const char*& at, const char* end, std::int32_t least, std::int32_t& size) noexcept {
  if (!read_varint(at, end, size) || size < least)
    return false;
  if (size > 0) {
    if (size > end - at)
      return false;
    at += size;
  }
  return true;
}

inline bool read_headers(const char*& at, const char* end, std::int32_t count) noexcept {
  if (count < 0)
    return false;
  for (std::int32_t size; count > 0; --count)
    if (!read_sized(at, end, 0, size) || !read_sized(at, end, -1, size))
      return false;
  return true;
}

/// The record whose body is exactly [at, end).
inline bool read_body(const char* at, const char* end, record_layout& r) noexcept {
  if (at == end)
    return false;
  r.attributes = static_cast<std::int8_t>(*at++);
  if (!read_varlong(at, end, r.timestamp_delta) || !read_varint(at, end, r.offset_delta))
    return false;
  if (!read_sized(at, end, -1, r.key_size))
    return false;
  r.key = r.key_size > 0 ? at - r.key_size : at;
  if (!read_sized(at, end, -1, r.value_size))
    return false;
  r.value = r.value_size > 0 ? at - r.value_size : at;
  if (!read_varint(at, end, r.header_count))
    return false;
  r.headers = at;
  return read_headers(at, end, r.header_count) && at == end;
}

/// The record at `at`; gives where it ends, or null if it is damaged or does not end before `end`.
inline const char* read_record(const char* at, const char* end, record_layout& r) noexcept {
  std::int32_t length;
  if (!read_varint(at, end, length) || length < 0 || length > end - at)
    return nullptr;
  // Records are often alike: what a walk looks at next but a few is on its way from memory by then.
  __builtin_prefetch(at + std::min<std::ptrdiff_t>(end - at, std::ptrdiff_t{4} * length));
  return read_body(at, at + length, r) ? at + length : nullptr;
}

inline std::optional<std::string_view> nullable(const char* data, std::int32_t size) noexcept {
  if (size < 0)
    return std::nullopt;
  return std::string_view{data, static_cast<std::size_t>(size)};
}

/// Of the record [begin, end).
inline record_view view_of(const record_layout& r, const char* begin, const char* end) noexcept {
  record_view view;
  view.attributes = r.attributes;
  view.timestamp_delta = r.timestamp_delta;
  view.offset_delta = r.offset_delta;
  view.key = nullable(r.key, r.key_size);
  view.value = nullable(r.value, r.value_size);
  view.header_count = r.header_count;
  view.raw_headers = {r.headers, static_cast<std::size_t>(end - r.headers)};
  view.raw = {begin, static_cast<std::size_t>(end - begin)};
  return view;
}

} // namespace troupe::record::detail
