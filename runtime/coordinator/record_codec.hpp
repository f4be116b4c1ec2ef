// The field types of Kafka's coordinator records. group_records.hpp has their grammar.
#pragma once

#include "runtime/base/bytes.hpp"
#include "runtime/base/cursor.hpp"
#include "runtime/base/types.hpp"

#include <algorithm>
#include <optional>
#include <string>

namespace troupe::coordinator {

class record_writer {
public:
  explicit record_writer(std::int16_t version) : to_(out) { number(version); }

  template <class T>
  record_writer& number(T value) {
    to_.number(value);
    return *this;
  }
  record_writer& text(std::string_view value) {
    to_.number(static_cast<std::int16_t>(value.size()));
    to_.put(value);
    return *this;
  }
  record_writer& optional_text(const std::optional<std::string>& value) {
    return value ? text(*value) : number(std::int16_t{-1});
  }
  record_writer& short_text(std::string_view value) {
    return uvarint(static_cast<std::uint32_t>(value.size() + 1)).raw(value);
  }
  record_writer& uvarint(std::uint32_t value) {
    to_.uvarint(value);
    return *this;
  }
  record_writer& raw(std::string_view value) {
    to_.put(value);
    return *this;
  }
  record_writer& uuid(const topic_id& id) {
    return raw({reinterpret_cast<const char*>(id.bytes.data()), id.bytes.size()});
  }
  record_writer& blob(std::string_view value) {
    to_.number(static_cast<std::int32_t>(value.size()));
    to_.put(value);
    return *this;
  }

  std::vector<char> out;

private:
  write_cursor to_;
};

inline std::optional<std::string> read_optional_text(read_cursor& from) {
  auto size = from.number<std::int16_t>();
  if (size < 0)
    return std::nullopt;
  return std::string{from.take(static_cast<std::size_t>(size))};
}

inline std::string read_text(read_cursor& from) {
  auto text = read_optional_text(from);
  if (!text)
    from.fail();
  return text.value_or("");
}

inline bytes read_blob(read_cursor& from) {
  auto size = from.number<std::int32_t>();
  if (size < 0)
    from.fail();
  return bytes::copy_of(from.take(size < 0 ? 0 : static_cast<std::size_t>(size)));
}

inline std::string read_short_text(read_cursor& from) {
  auto size = from.uvarint();
  if (size == 0)
    from.fail();
  return std::string{from.take(size == 0 ? 0 : size - 1)};
}

inline topic_id read_uuid(read_cursor& from) {
  topic_id id;
  std::ranges::copy(from.take(id.bytes.size()), id.bytes.begin());
  return id;
}

/// Calls `read(tag, value)` for each tagged field.
template <class Read>
void read_tags(read_cursor& from, Read read) {
  for (auto left = from.uvarint(); left > 0 && from.ok(); --left) {
    auto tag = from.uvarint();
    read(tag, from.take(from.uvarint()));
  }
}

} // namespace troupe::coordinator
