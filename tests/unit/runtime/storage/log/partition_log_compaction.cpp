#define CAF_SUITE partition_log_compaction
#include "caf/test/unit_test.hpp"

#include "tests/unit/runtime/storage/log/partition_log_workshop.hpp"

using namespace troupe;
using namespace troupe::test;

namespace {

log_options compacting() {
  log_options options;
  options.segment_bytes = 3 * batch_bytes;
  options.compacts = true;
  return options;
}

/// A log with three batches in each segment, of one record each.
struct compacted_log : log_fixture {
  explicit compacted_log(log_options options = compacting()) : log_fixture{options} {}

  void fill(int batches) {
    for (int i = 0; i < batches; ++i)
      append({.timestamp = now.value()});
    while (flush())
      ;
  }

  /// What is to be compacted: "0 3 dirty from 0"; nothing if that is not worth it.
  std::string due(offset high_watermark = everything) {
    auto order = log.next_compaction(now, high_watermark);
    if (!order)
      return "";
    last = *order;
    std::string text;
    for (auto& segment : order->segments)
      text += std::to_string(segment.base.value()) + " ";
    return text + "dirty from " + std::to_string(order->dirty_from.value());
  }

  /// All that was ordered becomes one segment, which is to get its place.
  flush_request replace() {
    compacted_segment part{log.name(), last.round, {}, {last.segments.front().base, 100, now, {now, offset{0}}}, {}};
    for (auto& segment : last.segments)
      part.replaced.push_back(segment.name());
    part.segment.revision = last.segments.front().revision + 1;
    part.compacted_end = last.segments.back().end;
    log.add_compacted(part, now);
    auto order = log.next_replacement();
    CAF_REQUIRE(order);
    CAF_CHECK(order->removed == part.replaced && order->compacted == part.segment.name());
    return *order;
  }

  void compact() {
    auto order = replace();
    CAF_CHECK(log.on_flushed(flush_result{order.partition, order.checkpoint.flushed_end}));
  }

  compaction_order last;
};

} // namespace

CAF_TEST(all but the last segment below the high watermark is compacted) {
  compacted_log f;
  f.fill(3);
  CAF_CHECK_EQUAL(f.due(), "");
  f.fill(7); // 0 to 2, 3 to 5, 6 to 8, 9
  CAF_CHECK_EQUAL(f.due(offset{5}), "0 dirty from 0");
  CAF_CHECK_EQUAL(f.due(), ""); // one at a time
  f.log.compaction_failed(f.last.round, f.now);
  CAF_CHECK_EQUAL(f.due(), ""); // it may fail again
  f.now = f.now + 60'000;
  CAF_CHECK_EQUAL(f.due(), "0 3 6 dirty from 0");
  f.compact();
  CAF_CHECK_EQUAL(f.log.compacted_end().value(), 9);
  CAF_CHECK_EQUAL(f.log.segment_count(), 2u);
  CAF_CHECK_EQUAL(f.bases(0), "segment 0"); // the memory had what was removed
  CAF_CHECK_EQUAL(f.bases(9), "9");
}

CAF_TEST(a log is compacted when enough of it is new or something is too old) {
  auto options = compacting();
  options.dirty_ratio_min = 0.8;
  options.compaction_lag_max_ms = 5'000;
  compacted_log f{options};
  f.fill(4);
  CAF_CHECK_EQUAL(f.due(), "0 dirty from 0");
  f.compact();
  f.fill(3); // 303 bytes of 403
  CAF_CHECK_EQUAL(f.due(), "");
  f.now = f.now + 5'001;
  CAF_CHECK_EQUAL(f.due(), "0 3 dirty from 3");
}

CAF_TEST(what is too young is not compacted) {
  auto options = compacting();
  options.compaction_lag_min_ms = 1'000;
  compacted_log f{options};
  f.fill(3);
  f.now = f.now + 600;
  f.fill(4);
  CAF_CHECK_EQUAL(f.due(), "");
  f.now = f.now + 500;
  CAF_CHECK_EQUAL(f.due(), "0 dirty from 0");
}

CAF_TEST(tombstones go when they were compacted long enough ago) {
  auto options = compacting();
  options.dirty_ratio_min = 0;
  options.delete_retention_ms = 8'000;
  compacted_log f{options};
  for (int i = 0; i < 100; ++i) {
    f.fill(3);
    auto due = f.due();
    if (due.empty())
      continue;
    // 3 records each 300 ms: those of 8 to 9.4 seconds ago.
    auto age = (f.last.dirty_from - f.last.tombstones_end) / 3 * 300;
    CAF_CHECK(f.last.tombstones_end == offset{0} ? i <= 33 : age >= 7'700 && age <= 9'400);
    f.compact();
    f.now = f.now + 300;
  }
  CAF_CHECK(f.last.tombstones_end > offset{0});
}

CAF_TEST(a segment that does not get its place is made again after a while) {
  compacted_log f;
  f.fill(10);
  CAF_CHECK_EQUAL(f.due(), "0 3 6 dirty from 0");
  f.replace();
  CAF_CHECK(!f.log.on_flushed(fail(errc::no_space)));
  CAF_CHECK_EQUAL(f.log.segment_count(), 4u);
  CAF_CHECK_EQUAL(f.due(), "");
  f.now = f.now + 60'000;
  CAF_CHECK_EQUAL(f.due(), "0 3 6 dirty from 0");
}

CAF_TEST(what compaction wrote is not written on after a cut) {
  compacted_log f;
  f.fill(10);
  CAF_CHECK_EQUAL(f.due(), "0 3 6 dirty from 0");
  f.compact();
  CAF_REQUIRE(f.log.truncate(offset{4}));
  f.log.on_cut(segment_cut_result{f.log.name(), offset{4}, {{offset{0}, 50, f.now, {f.now, offset{0}}, 1}}});
  f.append({});
  auto next = f.flush();
  CAF_REQUIRE(next && next->finished);
  CAF_CHECK(next->segment == segment_name{offset{4}} && next->creates_segment);
  CAF_CHECK((next->finished->name == segment_name{offset{0}, 1}));
}

CAF_TEST(a log that was cut meanwhile takes nothing of what was there) {
  compacted_log f;
  f.fill(10);
  CAF_CHECK_EQUAL(f.due(), "0 3 6 dirty from 0");
  auto order = f.log.truncate(offset{4});
  CAF_REQUIRE(order);
  f.log.on_cut(
      segment_cut_result{f.log.name(),
                         offset{4},
                         {{offset{0}, 303, f.now, {f.now, offset{0}}}, {offset{3}, 101, f.now, {f.now, offset{3}}}}});
  f.log.add_compacted({f.log.name(), f.last.round, {offset{0}}, {offset{0}, 61, f.now, {}, 1}, offset{9}}, f.now);
  CAF_CHECK(!f.log.next_replacement());
  CAF_CHECK_EQUAL(f.log.compacted_end().value(), 0);
}

CAF_TEST(segments that retention removed meanwhile do not come back) {
  auto options = compacting();
  options.retention_ms = 1'000;
  compacted_log f{options};
  f.fill(10);
  CAF_CHECK_EQUAL(f.due(), "0 3 6 dirty from 0");
  f.now = f.now + 2'000;
  auto order = f.log.expire(f.now, offset{8});
  CAF_REQUIRE(order);
  f.log.on_flushed(flush_result{order->partition, order->checkpoint.flushed_end});
  CAF_CHECK_EQUAL(f.log.log_start().value(), 6);
  f.log.add_compacted({f.log.name(), f.last.round, {offset{0}}, {offset{0}, 61, f.now, {}, 1}, no_offset}, f.now);
  CAF_CHECK(!f.log.next_replacement());
  CAF_CHECK_EQUAL(f.due(), "6 dirty from 6");
}

CAF_TEST(records without a timestamp keep their append time through compaction) {
  auto options = compacting();
  options.retention_ms = 1'000;
  options.compaction_lag_min_ms = 500;
  compacted_log f{options};
  for (auto timestamp : {-1, -1, -1, 1})
    f.append({.timestamp = timestamp});
  f.fill(0);
  CAF_CHECK_EQUAL(f.due(), "");
  f.now = f.now + 500;
  CAF_CHECK_EQUAL(f.due(), "0 dirty from 0");
  f.log.add_compacted(
      {f.log.name(), f.last.round, {offset{0}}, {offset{0}, batch_bytes, no_timestamp, {}, 1}, offset{3}, true}, f.now);
  CAF_REQUIRE(f.log.next_replacement());
  f.log.on_flushed(flush_result{f.log.name(), offset{4}});
  CAF_CHECK(!f.log.expire(f.now + 500, everything));
  CAF_CHECK(f.log.expire(f.now + 501, everything));
}

CAF_TEST(a quiet log rolls and is compacted twice and only under a maximum lag) {
  auto options = compacting();
  options.delete_retention_ms = 90'000;
  compacted_log f{options};
  f.fill(2);
  f.log.settle(offset{2});
  f.now = f.now + 60'001;
  CAF_CHECK(!f.log.next_roll(f.now));
  options.compaction_lag_max_ms = 60'000;
  f.log.options(options);
  auto roll = f.log.next_roll(f.now);
  CAF_REQUIRE(roll);
  f.log.on_flushed(flush_result{roll->partition, roll->checkpoint.flushed_end});
  CAF_CHECK_EQUAL(f.due(), "0 dirty from 0");
  f.compact();
  CAF_CHECK(!f.log.next_compaction(f.now + 89'000, everything, {}, everything));
  f.now = f.now + 90'001;
  CAF_CHECK(!f.log.next_compaction(f.now, everything, {}, offset{1}));
  f.last = f.log.next_compaction(f.now, everything, {}, everything).value();
  CAF_CHECK(f.last.tombstones_end == offset{2});
  f.compact();
  CAF_CHECK(f.log.recompacted_at() == f.now);
  f.now = f.now + 900'000;
  CAF_CHECK(!f.log.next_roll(f.now) && !f.log.next_compaction(f.now, everything, {}, everything));
}
