// A position in a fetched batch.
#pragma once

#include "runtime/worker/intake/input_slice.hpp"

#include <troupe/group_types.hpp>
#include <troupe/message.hpp>
#include <troupe/share_types.hpp>

namespace troupe::worker {

class batch_cursor {
public:
  explicit batch_cursor(client::record_batch records)
      : input_{records.topic(), records.partition()}, end_{records.next_offset(), records.last_epoch()} {
    auto batch = std::make_shared<const client::record_batch>(std::move(records));
    at_ = batch->begin();
    message_.topic_ = batch->topic();
    message_.partition_ = batch->partition().value();
    message_.batch_ = std::move(batch);
  }
  /// Only current() is acquired.
  explicit batch_cursor(const client::acquired_record& acquired) : batch_cursor(acquired.batch) {
    at_ = acquired.record;
    message_.delivery_count_ = acquired.attempt();
  }
  explicit batch_cursor(const input_slice& slice) : batch_cursor(slice.records) {
    at_ = slice.first;
    if (slice.next != end_.next)
      end_ = {slice.next};
  }
  /// No records, only progress: past transaction markers, for example.
  batch_cursor(client::named_partition input, offset next) : input_(std::move(input)), end_{next} {}

  const client::named_partition& input() const noexcept { return input_; }
  bool is_at_end() const noexcept { return at_ == client::record_batch::iterator{} || at_->offset >= end_.next; }
  /// Where to resume if everything before the cursor is handled.
  client::group_offset position() const { return is_at_end() ? end_ : client::group_offset{at_->offset}; }
  /// Of the first record that is not part of it.
  std::int64_t end_offset() const noexcept { return end_.next.value(); }

  const message& current() {
    message_.offset_ = at_->offset.value();
    message_.timestamp_ = at_->timestamp.value();
    message_.record_ = at_->raw;
    return message_;
  }
  /// `topic` must live as long as the message's batch.
  static message with_topic(message input, std::string_view topic) {
    input.topic_ = topic;
    return input;
  }
  /// `key` must live as long as the message is used.
  static message with_key(message input, std::string_view key) {
    input.record_.key = key;
    return input;
  }
  /// For a forwarded record, whose last header has this position. The header is left out.
  static message with_position(message input, std::int32_t partition, std::int64_t record_offset) {
    input.partition_ = partition;
    input.offset_ = record_offset;
    --input.record_.header_count;
    return input;
  }
  static message without_last_header(message input) {
    --input.record_.header_count;
    return input;
  }
  static const record::record_view& record_of(const message& input) { return input.record_; }
  void use_schemas(const troupe::detail::schema_access& schemas) { message_.schemas_ = schemas; }
  void advance() { ++at_; }

private:
  client::named_partition input_;
  client::group_offset end_;
  client::record_batch::iterator at_;
  message message_;
};

} // namespace troupe::worker
