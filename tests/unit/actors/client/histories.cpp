#define CAF_SUITE client_histories
#include "tests/unit/actors/client/consumer_workshop.hpp"

#include <algorithm>

using namespace troupe;
using namespace troupe::client;

// Leaders change, and what one of them wrote the next one may lack (KIP-320).

CAF_TEST_FIXTURE_SCOPE(client_histories_tests, consumer_workshop)

CAF_TEST(a leader that was deposed and one that has not heard of its epoch are told apart) {
  cluster.create("t", 1);
  auto all = fill(0, 10);
  start();
  cluster.elect(); // nobody here has heard of it
  auto more = fill(10, 10);
  settle();
  CAF_CHECK_EQUAL(box->values, all); // fenced: what the metadata say is old
  cluster.publish();
  settle();
  all.insert(all.end(), more.begin(), more.end());
  CAF_CHECK_EQUAL(box->values, all);
  auto& log = cluster.log("t");
  auto newest = log.epoch;
  cluster.elect();
  std::swap(newest, log.epoch);
  cluster.publish();
  more = fill(20, 10);
  settle();
  pass(50);
  CAF_CHECK_EQUAL(box->values, all); // this one does not know yet that it leads
  log.epoch = newest;
  pass(100);
  all.insert(all.end(), more.begin(), more.end());
  CAF_CHECK_EQUAL(box->values, all);
  CAF_CHECK_EQUAL(box->count(partition_notice::kind::reset) + box->count(partition_notice::kind::stopped), 0u);
}

CAF_TEST(a truncated log is told and read from where it was cut) {
  cluster.create("t", 1);
  fill(0, 30);
  auto consumer = start();
  cluster.log("t").truncate(offset{20});
  cluster.elect();
  auto others = fill(100, 20); // up to offset 40: the old position is one of the log's
  box->values.clear();
  cluster.publish();
  settle();
  CAF_REQUIRE_EQUAL(box->count(partition_notice::kind::truncated), 1u);
  auto told = std::find_if(box->notices.begin(), box->notices.end(),
                           [](auto& one) { return one.what == partition_notice::kind::truncated; });
  CAF_CHECK_EQUAL(told->from.value(), 30);
  CAF_CHECK_EQUAL(told->next.value(), 20);
  CAF_CHECK_EQUAL(box->values, others);
  CAF_CHECK_EQUAL(position(consumer).answered.value(), 40);
}

CAF_TEST(a log that was truncated stops the partition if the policy is none) {
  cluster.create("t", 1);
  fill(0, 30);
  options.auto_offset_reset = offset_reset::none;
  auto consumer = start();
  cluster.log("t").truncate(offset{20});
  cluster.elect();
  auto others = fill(100, 5);
  box->values.clear();
  cluster.publish();
  settle();
  CAF_CHECK_EQUAL(box->count(partition_notice::kind::truncated), 1u);
  CAF_REQUIRE(box->notices.back().what == partition_notice::kind::stopped);
  CAF_CHECK(box->notices.back().why.code == errc::offset_out_of_range);
  CAF_CHECK_EQUAL(box->notices.back().from.value(), 20);
  CAF_CHECK(box->values.empty());
  anon_send(consumer, seek_partition{"t", partition_id{0}, start_point::at(offset{20})});
  settle();
  CAF_CHECK_EQUAL(box->values, others);
}

CAF_TEST(who goes on where its results end learns that they were truncated) {
  cluster.create("t", 1);
  fill(0, 30);
  auto kept = make_batch("t", partition_id{0}, offset{29}, {make_record("29")});
  CAF_CHECK(kept->last_epoch() == no_leader_epoch);
  box->answers = false;
  auto before = start();
  auto last = box->unanswered.back().records;
  CAF_CHECK_EQUAL(last.last_epoch().value(), 0);
  anon_send_exit(before, caf::exit_reason::user_shutdown);
  cluster.log("t").truncate(offset{20});
  cluster.elect();
  fill(100, 20);
  cluster.publish();
  settle();
  box->answers = true;
  options.assignments = {{"t", partition_id{0}, start_point::at(last.next_offset(), last.last_epoch())}};
  start();
  CAF_CHECK_EQUAL(box->count(partition_notice::kind::truncated), 1u);
  CAF_CHECK_EQUAL(box->values.back(), "119");
  CAF_CHECK_EQUAL(box->values[30], "100");
}

CAF_TEST(a batch has one leader epoch and a notice has that of its offset) {
  cluster.create("t", 1);
  fill(0, 10);
  cluster.elect();
  fill(10, 10);
  cluster.publish();
  options.max_unanswered_batches = 2;
  box->answers = false;
  start();
  CAF_REQUIRE_EQUAL(box->unanswered.size(), 2u);
  const auto& first = box->unanswered.front().records;
  CAF_CHECK(first.next_offset() == offset{10} && first.last_epoch() == leader_epoch{0});
  box->answers = true;
  start();
  CAF_CHECK(box->notices.back().next == offset{20} && box->notices.back().last_epoch == cluster.log("t").epoch);
}

CAF_TEST(records that were lost before anybody saw them are not handed out) {
  cluster.create("t", 1);
  fill(0, 20);
  options.max_partition_fetch_bytes = 200; // one stored batch at a time
  options.max_unanswered_batches = 1;
  box->answers = false;
  start();
  CAF_REQUIRE_EQUAL(box->values.size(), 10u);
  cluster.log("t").truncate(offset{10});
  cluster.elect();
  fill(100, 10);
  cluster.publish();
  settle();
  box->answers = true;
  anon_send(box->unanswered[0].from, batch_done{box->unanswered[0].id});
  settle();
  pass(1000);
  CAF_CHECK_EQUAL(box->count(partition_notice::kind::truncated), 0u);
  CAF_CHECK_EQUAL(box->values.size(), 20u);
  CAF_CHECK_EQUAL(box->values[10], "100");
}

CAF_TEST_FIXTURE_SCOPE_END()
