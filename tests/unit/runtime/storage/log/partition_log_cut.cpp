#define CAF_SUITE partition_log_cut
#include "caf/test/unit_test.hpp"

#include "runtime/storage/journal/journal_replay.hpp"
#include "tests/unit/runtime/storage/log/partition_log_workshop.hpp"

using namespace troupe;
using namespace troupe::test;

namespace {

/// Ten batches of two records, in two epochs: 0 up to 10, 3 from there on; those below `flushed` are in segments.
struct cut_fixture : log_fixture {
  explicit cut_fixture(int flushed = 0) {
    log.settle(offset{4});
    for (int i = 0; i < 10; ++i) {
      append({.count = 2, .epoch = i < 5 ? 0 : 3, .producer = 9, .producer_epoch = 0, .sequence = 2 * i});
      if (2 * i + 2 == flushed)
        flush();
    }
  }

  bool knows(int sequence) {
    auto known = log.check_producer(
        facts({.base = sequence, .count = 2, .epoch = 0, .producer = 9, .producer_epoch = 0, .sequence = sequence}));
    return known && *known && (*known)->base == offset{sequence};
  }
};

} // namespace

CAF_TEST(what is in memory is cut at once) {
  cut_fixture f;
  CAF_CHECK(!f.log.truncate(offset{12}));
  CAF_CHECK_EQUAL(f.log.log_end().value(), 12);
  CAF_CHECK_EQUAL(f.log.durable_end().value(), 12);
  CAF_CHECK_EQUAL(f.log.last_record_epoch().value(), 3);
  CAF_CHECK_EQUAL(f.bases(8), "8 10");
  CAF_CHECK(!f.log.truncate(offset{9})); // in a batch: all of it goes
  CAF_CHECK_EQUAL(f.log.log_end().value(), 8);
  CAF_CHECK_EQUAL(f.log.last_epoch().value(), 0);
  CAF_CHECK_EQUAL(f.log.last_record_epoch().value(), 0);
  CAF_CHECK_EQUAL(f.log.unflushed_bytes(), 4 * batch_bytes);
  f.append({.epoch = 4});
  CAF_CHECK_EQUAL(f.bases(6), "6 8");
  CAF_CHECK_EQUAL(f.log.epoch_at(offset{8}).value(), 4);
  CAF_CHECK(!f.log.truncate(offset{0}));
  CAF_CHECK_EQUAL(f.log.log_end().value(), 0);
  CAF_CHECK_EQUAL(f.log.last_record_epoch().value(), -1);
  CAF_CHECK_EQUAL(f.log.unflushed_bytes(), 0u);
}

CAF_TEST(producers are remembered as if the rest had never been) {
  cut_fixture f;
  CAF_CHECK(f.knows(18));
  f.log.truncate(offset{6});
  CAF_CHECK(!f.knows(6));
  CAF_CHECK(f.knows(4)); // above what is settled, and one of those below
  CAF_CHECK(f.knows(0));
  auto next = f.log.check_producer(facts({.base = 6, .count = 1, .producer = 9, .producer_epoch = 0, .sequence = 6}));
  CAF_CHECK(next && !*next);
  f.log.truncate(offset{0});
  CAF_CHECK_EQUAL(f.log.producers().size(), 0u);
}

CAF_TEST(what is not settled is not flushed unless it must be) {
  cut_fixture f;
  auto order = f.flush(false);
  CAF_CHECK(!order);
  f.now = timestamp_ms{1'000'000};
  order = f.flush(false);
  CAF_REQUIRE(order);
  CAF_CHECK_EQUAL(order->checkpoint.flushed_end.value(), 4);
  CAF_CHECK(!f.flush(false));
  order = f.flush(true);
  CAF_REQUIRE(order);
  CAF_CHECK_EQUAL(order->checkpoint.flushed_end.value(), 20);
}

CAF_TEST(what is in segments is cut by an order) {
  cut_fixture f{16};
  auto order = f.log.truncate(offset{7});
  CAF_REQUIRE(order);
  CAF_CHECK_EQUAL(order->end.value(), 7);
  CAF_CHECK_EQUAL(order->checkpoint.flushed_end.value(), 16);
  CAF_CHECK_EQUAL(order->checkpoint.segments.size(), 1u);
  CAF_CHECK(f.log.flush_outstanding());
  CAF_CHECK(!f.flush());
  auto segment = order->checkpoint.segments.front();
  segment.size_bytes = 3 * batch_bytes;
  f.log.on_cut(segment_cut_result{order->partition, offset{6}, {segment}});
  CAF_CHECK(!f.log.flush_outstanding());
  CAF_CHECK_EQUAL(f.log.log_end().value(), 6);
  CAF_CHECK_EQUAL(f.log.flushed_end().value(), 6);
  CAF_CHECK_EQUAL(f.log.size_bytes(), 3 * batch_bytes);
  f.append({.epoch = 5});
  CAF_CHECK_EQUAL(f.bases(6), "6");
  CAF_CHECK_EQUAL(f.bases(2), "segment 0");
  auto next = f.flush();
  CAF_REQUIRE(next);
  CAF_CHECK_EQUAL(next->position, 3 * batch_bytes);
}

CAF_TEST(a cut that failed is ordered again) {
  cut_fixture f{16};
  auto order = f.log.truncate(offset{7});
  CAF_REQUIRE(order);
  f.log.on_cut(fail(errc::no_space));
  CAF_CHECK_EQUAL(f.log.flushed_end().value(), 16);
}

CAF_TEST(a log that begins anew is empty at another place) {
  cut_fixture f{16};
  auto order = f.log.begin_at(offset{50});
  CAF_CHECK_EQUAL(f.log.log_start().value(), 50);
  CAF_CHECK_EQUAL(f.log.log_end().value(), 50);
  CAF_CHECK_EQUAL(f.log.last_record_epoch().value(), -1);
  CAF_CHECK_EQUAL(f.log.producers().size(), 0u);
  CAF_REQUIRE_EQUAL(order.removed.size(), 1u);
  CAF_CHECK(order.moves_log_start && order.creates_segment);
  CAF_CHECK_EQUAL(order.checkpoint.log_start.value(), 50);
  CAF_REQUIRE_EQUAL(order.checkpoint.segments.size(), 1u);
  CAF_CHECK_EQUAL(order.checkpoint.segments[0].base.value(), 50);
  f.log.on_flushed(flush_result{order.partition, order.checkpoint.flushed_end});
  f.append({.epoch = 7});
  CAF_CHECK_EQUAL(f.bases(50), "50");
  CAF_CHECK_EQUAL(f.log.epoch_at(offset{50}).value(), 7);
}

CAF_TEST(a log that begins anew takes no place that the checkpoint still needs) {
  cut_fixture f{16};
  auto order = f.log.begin_at(offset{0});
  CAF_CHECK(!order.creates_segment && order.checkpoint.segments.empty());
  CAF_REQUIRE_EQUAL(order.removed.size(), 1u);
  CAF_CHECK_EQUAL(order.removed[0].base.value(), 0);
  f.log.on_flushed(flush_result{order.partition, order.checkpoint.flushed_end});
  f.append({.epoch = 7});
  auto next = f.flush();
  CAF_REQUIRE(next);
  CAF_CHECK(next->creates_segment && next->removed.empty());
  CAF_CHECK_EQUAL(next->segment.base.value(), 0);
}

CAF_TEST(the epoch of the last record is known when that has expired) {
  cut_fixture f{20};
  f.delete_before(20);
  CAF_CHECK_EQUAL(f.log.log_start().value(), 20);
  CAF_CHECK_EQUAL(f.log.last_record_epoch().value(), 3);
  auto order = f.log.begin_at(offset{20}, f.log.last_record_epoch());
  f.log.on_flushed(flush_result{order.partition, order.checkpoint.flushed_end});
  CAF_CHECK_EQUAL(f.log.last_record_epoch().value(), 3);
  CAF_CHECK(order.checkpoint.epochs == (std::vector<epoch_start>{{leader_epoch{3}, offset{19}}}));
}

CAF_TEST(a log that begins within a batch takes all of it) {
  for (auto start : {0, 16}) {
    cut_fixture f{start};
    auto order = f.log.begin_at(offset{53});
    f.log.on_flushed(flush_result{order.partition, order.checkpoint.flushed_end});
    auto batch = make_batch({.base = 50, .count = 5, .epoch = 7});
    f.log.append(batch.data, batch.facts, f.now);
    f.append({.epoch = 7});
    CAF_CHECK_EQUAL(f.log.log_start().value(), 53);
    CAF_CHECK_EQUAL(f.log.epoch_at(offset{53}).value(), 7);
    CAF_CHECK_EQUAL(f.bases(53), "50 55");
    CAF_CHECK_EQUAL(f.bases(52), "offset_out_of_range");
    // Its segment takes the place of the one that was made when nobody knew where the batch begins.
    auto flushed = f.flush();
    CAF_REQUIRE(flushed);
    CAF_CHECK(flushed->creates_segment && !flushed->finished);
    CAF_CHECK_EQUAL(flushed->segment.base.value(), 50);
    CAF_REQUIRE_EQUAL(flushed->removed.size(), 1u);
    CAF_CHECK_EQUAL(flushed->removed[0].base.value(), 53);
    CAF_REQUIRE_EQUAL(flushed->checkpoint.segments.size(), 1u);
    CAF_CHECK_EQUAL(flushed->checkpoint.log_start.value(), 53);
    CAF_CHECK_EQUAL(flushed->checkpoint.flushed_end.value(), 56);
    f.log.evict(f.log.cached_bytes());
    CAF_CHECK_EQUAL(f.bases(53), "segment 50");
  }
}

CAF_TEST(a log that begins within a batch has it after a restart) {
  for (auto start : {53, 54}) { // which may have moved before anything was flushed
    recovered_partition found{{offset{start}, offset{53}, offset{53}, {{offset{53}, 0, no_timestamp, {}}}, {}, {}, {}},
                              {}};
    journal_tail tail;
    auto add = [&](const tail_batch& what) {
      journal_entry entry;
      entry.base_offset = what.facts.base;
      entry.next_offset = what.facts.end();
      entry.batch = what.data;
      CAF_CHECK(tail.add(entry, found.checkpoint.flushed_end));
    };
    // Of the log that was here before, and cut off to within it.
    add(make_batch({.base = 51, .count = 9, .epoch = 5}));
    CAF_CHECK(tail.add({log_partition(0), offset{52}, offset{52}, {}, {}}, found.checkpoint.flushed_end));
    CAF_CHECK(tail.batches().empty());
    add(make_batch({.base = 50, .count = 5, .epoch = 7}));
    CAF_CHECK(!tail.complete(log_partition(0), found));
    CAF_CHECK(!found.begins_at);
    partition_log log{log_partition(0), {}, std::move(found)};
    CAF_CHECK_EQUAL(log.log_start().value(), start);
    CAF_CHECK_EQUAL(log.log_end().value(), 55);
  }
}

CAF_TEST(an epoch without records is forgotten by whoever follows) {
  cut_fixture f;
  f.log.start_epoch(leader_epoch{8});
  CAF_CHECK_EQUAL(f.log.last_epoch().value(), 8);
  CAF_CHECK_EQUAL(f.log.last_record_epoch().value(), 3);
  f.log.stop_leading();
  f.append({.epoch = 7}); // of a leader between
  CAF_CHECK_EQUAL(f.log.epoch_at(offset{20}).value(), 7);
}
