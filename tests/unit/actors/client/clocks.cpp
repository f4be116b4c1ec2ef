#define CAF_SUITE client_clocks
#include "caf/test/unit_test.hpp"

#include "runtime/client/delivery_queue.hpp"
#include "runtime/client/partition_reader.hpp"
#include "runtime/record/builder.hpp"

using namespace troupe;
using namespace troupe::client;

namespace {

delivery_queue queue_of_one() {
  delivery_rules rules;
  rules.is_idempotent = false;
  rules.backoff_first_ms = 100;
  delivery_queue queue{rules};
  outgoing_batch batch;
  batch.data = bytes::copy_of(std::string(100, 'x'));
  batch.record_count = 1;
  batch.deadline_ms = 10'000;
  queue.add(std::move(batch));
  return queue;
}

} // namespace

// A clock may begin anywhere: 0 is a time like any other.

CAF_TEST(a reader that is to ask again at zero does so) {
  consumer_options options;
  options.retry_backoff_ms = 100;
  partition_reader reader{"t", partition_id{0}, start_point::at(offset{5}), options};
  reader.leader_changed(true);
  reader.ask_records(1, -100);
  reader.take(partition_reader::fetch_answer{1, {errc::busy, {}}}, -100);
  CAF_CHECK(reader.next_question(-1) == partition_reader::question::none);
  CAF_REQUIRE(reader.due_at_ms());
  CAF_CHECK_EQUAL(reader.due_at_ms().value_or(-1), 0);
  reader.expire(0);
  CAF_CHECK(reader.next_question(0) == partition_reader::question::records);
}

CAF_TEST(a reader whose patience ends at zero takes what there is) {
  consumer_options options;
  options.fetch_min_bytes = 1000;
  options.fetch_max_wait_ms = 500;
  partition_reader reader{"t", partition_id{0}, start_point::at(offset{5}), options};
  reader.leader_changed(true);
  CAF_CHECK_EQUAL(reader.ask_records(1, -500).wake_below_bytes, 1000u);
  reader.leader_changed(true);
  CAF_CHECK_EQUAL(reader.ask_records(2, 0).wake_below_bytes, 1u);
}

CAF_TEST(a reader takes less than fetch_min_bytes when more is there) {
  consumer_options options;
  options.fetch_min_bytes = options.max_partition_fetch_bytes = 1000;
  partition_reader reader{"t", partition_id{0}, start_point::at(offset{0}), options};
  reader.leader_changed(true);
  auto answer = [&](std::uint64_t number, std::int64_t end) {
    record::batch_builder builder{{}};
    CAF_REQUIRE(builder.add(timestamp_ms{0}, std::nullopt, "value", {}));
    partition_reader::fetch_answer given{number, {}, offset{end}};
    given.batches.push_back(builder.build());
    given.size_bytes = given.batches[0].size();
    reader.ask_records(number, 0);
    reader.take(std::move(given), 0);
    return reader.has_items();
  };
  CAF_CHECK(!answer(1, 1));
  reader.woken(1);
  CAF_CHECK(answer(2, 2));
}

CAF_TEST(a wakeup ends the pause after an empty response but not after an error) {
  consumer_options options;
  for (auto code : {errc::none, errc::busy}) {
    partition_reader reader{"t", partition_id{0}, start_point::at(offset{5}), options};
    reader.leader_changed(true);
    reader.ask_records(1, 0);
    reader.take(partition_reader::fetch_answer{1, {code, {}}, offset{9}}, 0);
    CAF_CHECK(!reader.has_items() && reader.next_question(0) == partition_reader::question::none);
    reader.woken(1);
    CAF_CHECK_EQUAL(reader.next_question(0) == partition_reader::question::records, code == errc::none);
  }
}

CAF_TEST(a batch that is to be sent again at zero is) {
  auto queue = queue_of_one();
  auto order = queue.next(-100);
  CAF_REQUIRE(order);
  queue.answered({order->number, {errc::io_error, {}}, no_offset, no_timestamp, {}}, -100);
  CAF_CHECK(!queue.next(-1));
  CAF_REQUIRE(queue.due_at_ms());
  CAF_CHECK_EQUAL(queue.due_at_ms().value_or(-1), 0);
  CAF_CHECK(queue.next(0).has_value());
}

using failures = std::vector<errc>;
using pauses = std::vector<std::int64_t>;

CAF_TEST(the wait grows with each failure but only a little while the leader changes or too few replicas are in sync) {
  auto waits = [](const failures& all) {
    auto queue = queue_of_one();
    pauses taken;
    std::int64_t now_ms = 0;
    for (auto why : all) {
      auto order = queue.next(now_ms);
      CAF_REQUIRE(order);
      queue.answered({order->number, {why, {}}, no_offset, no_timestamp, {}}, now_ms);
      taken.push_back(queue.due_at_ms().value_or(-1) - now_ms);
      now_ms = *queue.due_at_ms();
    }
    return taken;
  };
  CAF_CHECK(waits(failures(4, errc::io_error)) == (pauses{100, 200, 400, 800}));
  CAF_CHECK(waits(failures(6, errc::not_leader)) == (pauses{10, 20, 40, 80, 100, 100}));
  CAF_CHECK(waits(failures(6, errc::not_enough_replicas)) == (pauses{10, 20, 40, 80, 100, 100}));
  CAF_CHECK(waits({errc::not_leader, errc::io_error, errc::io_error, errc::not_leader}) == (pauses{10, 100, 200, 100}));
}

CAF_TEST(a reader waits as long as a producer does) {
  consumer_options options;
  options.retry_backoff_ms = 100;
  auto waits = [&](start_point from, const failures& all) {
    partition_reader reader{"t", partition_id{0}, from, options};
    reader.leader_changed(true);
    pauses taken;
    std::int64_t now_ms = 0;
    std::uint64_t number = 0;
    for (auto why : all) {
      ++number;
      if (reader.next_question(now_ms) == partition_reader::question::offset) {
        reader.ask_offset(number, now_ms);
        reader.take(partition_reader::offset_answer{number, {why, {}}}, now_ms);
      } else {
        reader.ask_records(number, now_ms);
        reader.take(partition_reader::fetch_answer{number, {why, {}}}, now_ms);
      }
      taken.push_back(reader.due_at_ms().value_or(-1) - now_ms);
      now_ms = *reader.due_at_ms();
    }
    return taken;
  };
  auto somewhere = start_point::at(offset{5});
  CAF_CHECK(waits(somewhere, failures(6, errc::io_error)) == (pauses{100, 200, 400, 800, 1000, 1000}));
  CAF_CHECK(waits(somewhere, failures(6, errc::not_leader)) == (pauses{10, 20, 40, 80, 100, 100}));
  CAF_CHECK(waits(somewhere, {errc::fenced_leader_epoch, errc::unknown_leader_epoch}) == (pauses{10, 20}));
  CAF_CHECK(waits(start_point::end(), {errc::not_leader, errc::offset_not_available}) == (pauses{10, 20}));
}

CAF_TEST(who leads next is not held to what failed before) {
  consumer_options options;
  partition_reader reader{"t", partition_id{0}, start_point::at(offset{5}), options};
  auto queue = queue_of_one();
  auto fail_both = [&](errc why) {
    reader.ask_records(1, 0);
    reader.take(partition_reader::fetch_answer{1, {why, {}}}, 0);
    auto order = queue.next(0);
    CAF_REQUIRE(order);
    queue.answered({order->number, {why, {}}, no_offset, no_timestamp, {}}, 0);
    return pauses{reader.due_at_ms().value_or(-1), queue.due_at_ms().value_or(-1)};
  };
  reader.leader_changed(true);
  CAF_CHECK(fail_both(errc::io_error) == (pauses{100, 100}));
  reader.leader_changed(true);
  queue.leader_changed();
  CAF_CHECK(fail_both(errc::not_leader) == (pauses{10, 10}));
}
