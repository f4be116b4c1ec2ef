// A delivery queue with batches in it, and what a test says to it in the place of a node.
#pragma once

#include "runtime/client/delivery_queue.hpp"
#include "runtime/record/batch_view.hpp"
#include "runtime/record/builder.hpp"

#include "caf/test/unit_test.hpp"

#include <optional>
#include <string>

namespace troupe::client {

constexpr std::int64_t deadline_ms = 1000;
constexpr std::int64_t never_ms = 1'000'000'000;

inline bytes batch_of(std::uint64_t first, std::uint32_t count) {
  record::batch_builder builder;
  for (std::uint32_t i = 0; i < count; ++i)
    CAF_REQUIRE(builder.add(timestamp_ms{7}, std::nullopt, std::to_string(first + i)));
  return builder.build();
}

inline record::batch_view view_of(const bytes& data) {
  auto view = record::batch_view::parse(data.view());
  CAF_REQUIRE(view.has_value());
  return *view;
}

/// A queue with `batches` batches of `records` each, numbered through.
struct queue_story {
  explicit queue_story(int batches = 3, std::uint32_t records = 10, bool is_idempotent = true)
      : queue(rules(is_idempotent)) {
    for (int i = 0; i < batches; ++i)
      add(records);
    if (is_idempotent)
      queue.set_identity(producer_id{100}, producer_epoch{0});
  }

  static delivery_rules rules(bool is_idempotent) {
    delivery_rules made;
    made.is_idempotent = is_idempotent;
    made.backoff_first_ms = 50;
    return made;
  }

  void add(std::uint32_t records, std::int64_t deadline = deadline_ms) {
    outgoing_batch batch;
    batch.data = batch_of(next, records);
    batch.record_count = records;
    batch.runs = {{no_sender, next, records, account::open, batch.data.size()}};
    batch.deadline_ms = deadline;
    queue.add(std::move(batch));
    next += records;
  }

  delivery_queue::order expect_order(std::int64_t now = 0) {
    auto order = queue.next(now);
    CAF_REQUIRE(order.has_value());
    return *order;
  }

  void succeeded(std::uint64_t number, std::int64_t base, std::int64_t now = 0) {
    answered(number, {}, offset{base}, now);
  }
  void failed(std::uint64_t number, errc code, std::int64_t now = 0, std::string said = {}) {
    answered(number, {code, std::move(said)}, no_offset, now);
  }
  void answered(std::uint64_t number, error what, offset base, std::int64_t now) {
    delivery_queue::answer answer;
    answer.number = number;
    answer.what = std::move(what);
    answer.base = base;
    queue.answered(std::move(answer), now);
  }
  void lost(std::int64_t now) {
    queue.lost();
    queue.back_off(now);
  }

  /// Lets the first batch succeed, after which several may be under way.
  void confirm() {
    auto order = expect_order();
    succeeded(order.number, 0);
    queue.take_outcomes();
  }

  bool is_quiet(std::int64_t now = 0) { return !queue.next(now).has_value(); }

  delivery_queue queue;
  std::uint64_t next = 0;
};

} // namespace troupe::client
