// Records as a handler receives and sends them.
#pragma once

#include <troupe/codec.hpp>
#include <troupe/messages.hpp>

#include "runtime/record/record_view.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

namespace troupe {

namespace worker {
class batch_cursor;
}

/// A `key` and an optional `value`, both views.
using message_header = record::header_view;

/// A record to send. The views need to be valid only during the call; std::nullopt is Kafka's null.
struct outgoing_message {
  std::optional<std::string_view> key{};
  std::optional<std::string_view> value{};
  std::vector<message_header> headers{};
  std::int64_t timestamp = -1; ///< milliseconds since 1970; -1: now
  std::int32_t partition = -1; ///< -1: by the hash of the key, as in Kafka's Java client
};

/// A received record. Its views are valid as long as the message or a copy of it, which pins the whole fetched batch.
class message {
public:
  std::string_view topic() const noexcept { return topic_; }
  std::int32_t partition() const noexcept { return partition_; }
  std::int64_t offset() const noexcept { return offset_; }
  /// Milliseconds since 1970.
  std::int64_t timestamp() const noexcept { return timestamp_; }
  /// In a queue, how often the record has been delivered, including this time. Otherwise 0.
  std::int32_t delivery_count() const noexcept { return delivery_count_; }

  /// False for Kafka's null, which key() and value() return as empty text.
  bool has_key() const noexcept { return record_.key.has_value(); }
  bool has_value() const noexcept { return record_.value.has_value(); }
  std::string_view key() const noexcept { return record_.key.value_or(""); }
  std::string_view value() const noexcept { return record_.value.value_or(""); }

  /// These throw decode_error, and a codec that uses the schema registry also schema_unavailable.
  template <class T>
  T key() const {
    return detail::decoded_from<T>(key(), [this] { return site(true); });
  }
  template <class T>
  T value() const {
    return detail::decoded_from<T>(value(), [this] { return site(false); });
  }

  std::vector<message_header> headers() const { return record_.headers(); }
  /// The value of the last header with this name.
  std::optional<std::string_view> header(std::string_view name) const;

  /// The same key, value, headers and timestamp, to send to another topic. It leaves out the record's cause, the header
  /// that makes it an ask, and the idempotency key with its caller, or a second copy would be taken for a retry.
  outgoing_message forwarded() const {
    outgoing_message copy{record_.key, record_.value, headers(), timestamp_};
    std::erase_if(copy.headers, [](const message_header& one) {
      return one.key == idempotency_header || one.key == caller_header || one.key == detail::ask_header
             || one.key == cause_header;
    });
    return copy;
  }

private:
  friend class worker::batch_cursor;

  detail::record_site site(bool is_key) const {
    return {schemas_, topic_, is_key, header(is_key ? "__key_schema_id" : "__value_schema_id")};
  }

  std::shared_ptr<const void> batch_;
  std::string_view topic_;
  std::int32_t partition_ = 0;
  std::int64_t offset_ = 0;
  std::int64_t timestamp_ = 0;
  record::record_view record_;
  std::int32_t delivery_count_ = 0;
  detail::schema_access schemas_;
};

} // namespace troupe
