#define CAF_SUITE client_delivery_queue

#include "tests/unit/actors/client/queue_story.hpp"

#include "runtime/record/record_view.hpp"

using namespace troupe;
using namespace troupe::client;

CAF_TEST(batches are numbered through and sent in order) {
  queue_story f{4};
  f.confirm();
  for (int i = 1; i < 4; ++i) {
    auto batch = view_of(f.expect_order().data);
    CAF_CHECK_EQUAL(batch.base_sequence(), i * 10);
    CAF_CHECK_EQUAL(batch.producer_id().value(), 100);
    CAF_CHECK(batch.crc_ok());
  }
  CAF_CHECK(f.is_quiet());
}

CAF_TEST(only one batch is under way before the node knows the producer) {
  queue_story f{3};
  auto first = f.expect_order();
  CAF_CHECK(f.is_quiet());
  f.succeeded(first.number, 0);
  f.expect_order();
  f.expect_order();
}

CAF_TEST(at most five are under way) {
  queue_story f{8};
  f.confirm();
  for (int i = 0; i < 5; ++i)
    f.expect_order();
  CAF_CHECK(f.is_quiet());
  CAF_CHECK_EQUAL(f.queue.in_flight(), 5u);
}

CAF_TEST(nothing goes without an identity) {
  queue_story f{0, 1, false};
  f.queue = delivery_queue{queue_story::rules(true)};
  CAF_CHECK(!f.queue.needs_identity());
  f.add(1);
  CAF_CHECK(f.queue.needs_identity());
  CAF_CHECK(f.is_quiet());
  f.queue.set_identity(producer_id{1}, producer_epoch{0});
  CAF_CHECK(!f.queue.needs_identity());
  f.expect_order();
}

CAF_TEST(without idempotence no identity is asked for) {
  queue_story f{1, 1, false};
  CAF_CHECK(!f.queue.needs_identity());
  CAF_CHECK_EQUAL(view_of(f.expect_order().data).base_sequence(), -1);
}

CAF_TEST(outcomes say where the records are) {
  queue_story f{1, 10};
  f.succeeded(f.expect_order().number, 4711);
  auto outcomes = f.queue.take_outcomes();
  CAF_REQUIRE_EQUAL(outcomes.size(), 1u);
  CAF_CHECK_EQUAL(outcomes[0].runs.at(0).first_id, 0u);
  CAF_CHECK_EQUAL(outcomes[0].record_count, 10u);
  CAF_CHECK(outcomes[0].what.code == errc::none);
  CAF_CHECK_EQUAL(outcomes[0].base.value(), 4711);
  CAF_CHECK(f.queue.empty());
}

CAF_TEST(after a passing error everything goes again in the old order) {
  queue_story f{4};
  f.confirm();
  auto b = f.expect_order();
  auto c = f.expect_order();
  auto d = f.expect_order();
  f.failed(b.number, errc::io_error, 100);
  CAF_CHECK(f.is_quiet(149));
  CAF_CHECK(f.queue.due_at_ms() == 150);
  // The later ones are still under way.
  CAF_CHECK(f.is_quiet(150));
  f.failed(c.number, errc::out_of_order_sequence, 150);
  f.failed(d.number, errc::out_of_order_sequence, 150);
  CAF_CHECK(f.queue.take_outcomes().empty());
  // What came too early comes again when the one before it is there.
  for (int i = 1; i <= 3; ++i) {
    auto order = f.expect_order(150);
    CAF_CHECK_EQUAL(view_of(order.data).base_sequence(), i * 10);
    CAF_CHECK(f.is_quiet(150));
    f.succeeded(order.number, i * 10, 150);
  }
  CAF_CHECK(f.queue.empty());
}

CAF_TEST(the pauses between tries grow up to their limit) {
  queue_story f{0};
  f.add(1, never_ms);
  std::int64_t now = 0;
  for (std::int64_t pause : {50, 100, 200, 400, 800, 1000, 1000}) {
    auto order = f.expect_order(now);
    f.failed(order.number, errc::io_error, now);
    CAF_CHECK(f.queue.due_at_ms() == now + pause);
    now += pause;
  }
}

CAF_TEST(a lost connection sends everything again with the same numbers) {
  queue_story f{3};
  f.confirm();
  auto b = f.expect_order();
  f.expect_order();
  f.lost(0);
  CAF_CHECK_EQUAL(f.queue.in_flight(), 0u);
  // An answer that comes too late is not for anybody.
  f.succeeded(b.number, 1);
  CAF_CHECK(f.queue.take_outcomes().empty());
  auto again = f.expect_order(50);
  CAF_CHECK_EQUAL(view_of(again.data).base_sequence(), 10);
  CAF_CHECK_EQUAL(view_of(f.expect_order(50).data).base_sequence(), 20);
  f.succeeded(again.number, 10);
  CAF_CHECK_EQUAL(f.queue.take_outcomes().size(), 1u);
}

CAF_TEST(a refused batch fails and the others get a new producer) {
  queue_story f{4};
  f.confirm();
  auto b = f.expect_order();
  auto c = f.expect_order();
  f.failed(b.number, errc::invalid_record, 0, "no key");
  auto outcomes = f.queue.take_outcomes();
  CAF_REQUIRE_EQUAL(outcomes.size(), 1u);
  CAF_CHECK(outcomes[0].what.code == errc::invalid_record);
  CAF_CHECK_EQUAL(outcomes[0].runs.at(0).first_id, 10u);
  CAF_CHECK_EQUAL(outcomes[0].what.detail, "no key");
  CAF_CHECK(!outcomes[0].may_be_written);
  // One is still under way under the old identity.
  CAF_CHECK(!f.queue.needs_identity());
  CAF_CHECK(f.is_quiet());
  f.failed(c.number, errc::out_of_order_sequence, 0);
  CAF_CHECK(f.queue.take_outcomes().empty());
  CAF_CHECK(f.queue.needs_identity());
  f.queue.set_identity(producer_id{200}, producer_epoch{3});
  auto again = view_of(f.expect_order().data);
  CAF_CHECK_EQUAL(again.producer_id().value(), 200);
  CAF_CHECK_EQUAL(again.producer_epoch().value(), 3);
  CAF_CHECK_EQUAL(again.base_sequence(), 0);
  CAF_CHECK(again.crc_ok());
}

CAF_TEST(what may be written is asked for under the old producer first) {
  queue_story f{4};
  f.confirm();
  f.expect_order();
  f.expect_order();
  f.expect_order();
  f.lost(0);
  auto b = f.expect_order(50);
  f.failed(b.number, errc::invalid_timestamp, 50);
  CAF_CHECK_EQUAL(f.queue.take_outcomes().size(), 1u);
  CAF_CHECK(!f.queue.needs_identity());
  // One at a time: the node has the first of them, and not the second.
  auto c = f.expect_order(50);
  CAF_CHECK_EQUAL(view_of(c.data).base_sequence(), 20);
  CAF_CHECK_EQUAL(view_of(c.data).producer_id().value(), 100);
  CAF_CHECK(f.is_quiet(50));
  f.succeeded(c.number, 20);
  auto d = f.expect_order(50);
  CAF_CHECK_EQUAL(view_of(d.data).base_sequence(), 30);
  f.failed(d.number, errc::out_of_order_sequence, 50);
  CAF_CHECK(f.queue.needs_identity());
  f.queue.set_identity(producer_id{200}, producer_epoch{0});
  CAF_CHECK_EQUAL(view_of(f.expect_order(50).data).base_sequence(), 0);
}

CAF_TEST(an unknown producer is replaced and nothing is lost) {
  queue_story f{2};
  auto a = f.expect_order();
  f.failed(a.number, errc::invalid_producer_epoch, 0);
  CAF_CHECK(f.queue.take_outcomes().empty());
  CAF_CHECK(f.queue.needs_identity());
}

CAF_TEST(an out of order answer without a reason fails the batch) {
  queue_story f{1};
  auto a = f.expect_order();
  f.failed(a.number, errc::out_of_order_sequence, 0);
  CAF_CHECK_EQUAL(f.queue.take_outcomes().size(), 1u);
  CAF_CHECK(f.queue.empty());
}

CAF_TEST(what was sent behind another one is not yet refused for good) {
  queue_story f{3};
  f.confirm();
  auto b = f.expect_order();
  auto c = f.expect_order();
  f.succeeded(b.number, 10);
  f.failed(c.number, errc::out_of_order_sequence, 0); // it may have arrived before b
  CAF_CHECK_EQUAL(f.queue.take_outcomes().size(), 1u);
  auto again = f.expect_order();
  CAF_CHECK_EQUAL(view_of(again.data).base_sequence(), 20);
  f.failed(again.number, errc::out_of_order_sequence, 0);
  CAF_CHECK_EQUAL(f.queue.take_outcomes().size(), 1u);
  CAF_CHECK(f.queue.empty());
}

CAF_TEST(what waits too long is given up) {
  queue_story f{2};
  f.confirm();
  f.expect_order();
  f.lost(900);
  f.queue.expire(999);
  CAF_CHECK(f.queue.take_outcomes().empty());
  f.queue.expire(1000);
  auto outcomes = f.queue.take_outcomes();
  CAF_REQUIRE_EQUAL(outcomes.size(), 1u);
  CAF_CHECK(outcomes[0].what.code == errc::timed_out);
  CAF_CHECK(outcomes[0].may_be_written);
  CAF_CHECK(f.queue.empty());
}

CAF_TEST(what was never sent cannot be written) {
  queue_story f{1};
  f.queue.expire(deadline_ms);
  auto outcomes = f.queue.take_outcomes();
  CAF_REQUIRE_EQUAL(outcomes.size(), 1u);
  CAF_CHECK(outcomes[0].what.code == errc::timed_out);
  CAF_CHECK(!outcomes[0].may_be_written);
}

CAF_TEST(what is under way beyond its deadline may be written) {
  queue_story f{1};
  auto order = f.expect_order();
  f.queue.expire(deadline_ms - 1);
  CAF_CHECK(f.queue.take_outcomes().empty());
  f.queue.expire(deadline_ms);
  auto outcomes = f.queue.take_outcomes();
  CAF_REQUIRE_EQUAL(outcomes.size(), 1u);
  CAF_CHECK(outcomes[0].what.code == errc::timed_out);
  CAF_CHECK(outcomes[0].may_be_written);
  // An answer that comes too late is not for anybody.
  f.succeeded(order.number, 0);
  CAF_CHECK(f.queue.take_outcomes().empty());
}

CAF_TEST(only what is refused before the append is surely not written) {
  auto may_be_written = [](errc code) {
    queue_story f{1};
    f.failed(f.expect_order().number, code);
    f.queue.expire(deadline_ms);
    auto outcomes = f.queue.take_outcomes();
    CAF_REQUIRE_EQUAL(outcomes.size(), 1u);
    return outcomes[0].may_be_written;
  };
  for (auto code : {errc::unknown_topic_or_partition, errc::fenced_leader_epoch, errc::not_enough_replicas, errc::busy,
                    errc::checksum_mismatch, errc::invalid_record, errc::out_of_order_sequence})
    CAF_CHECK(!may_be_written(code));
  // invalid_request stands for every code that is not known here.
  for (auto code : {errc::not_leader, errc::timed_out, errc::io_error, errc::no_space, errc::shutting_down,
                    errc::not_enough_replicas_after_append, errc::invalid_request, errc::in_use})
    CAF_CHECK(may_be_written(code));
}

CAF_TEST(a batch that was damaged on its way is sent again) {
  queue_story f{1};
  f.failed(f.expect_order().number, errc::checksum_mismatch);
  auto again = f.expect_order(50);
  CAF_CHECK(view_of(again.data).crc_ok());
  f.succeeded(again.number, 0, 50);
  CAF_CHECK(f.queue.empty());
}

namespace {

void expect_halves(errc code) {
  queue_story f{2, 5};
  f.confirm();
  f.failed(f.expect_order().number, code);
  CAF_CHECK(f.queue.take_outcomes().empty());
  auto first = f.expect_order();
  auto second = f.expect_order();
  CAF_CHECK_EQUAL(view_of(first.data).base_sequence(), 5);
  CAF_CHECK_EQUAL(view_of(first.data).record_count(), 2);
  CAF_CHECK_EQUAL(view_of(second.data).base_sequence(), 7);
  CAF_CHECK_EQUAL(view_of(second.data).record_count(), 3);
  CAF_CHECK(view_of(second.data).crc_ok());
  f.succeeded(first.number, 5);
  f.succeeded(second.number, 7);
  auto outcomes = f.queue.take_outcomes();
  CAF_REQUIRE_EQUAL(outcomes.size(), 2u);
  CAF_CHECK_EQUAL(outcomes[1].runs.at(0).first_id, 7u);
  CAF_CHECK_EQUAL(outcomes[1].record_count, 3u);
  CAF_CHECK(f.queue.empty());
}

} // namespace

CAF_TEST(a batch that is too large for the topic or its segments goes in halves with the same numbers) {
  for (auto code : {errc::too_large, errc::batch_beyond_segment})
    expect_halves(code);
}

CAF_TEST(a single record that is too large fails) {
  queue_story f{1, 1};
  auto a = f.expect_order();
  f.failed(a.number, errc::too_large, 0);
  auto outcomes = f.queue.take_outcomes();
  CAF_REQUIRE_EQUAL(outcomes.size(), 1u);
  CAF_CHECK(outcomes[0].what.code == errc::too_large);
}
