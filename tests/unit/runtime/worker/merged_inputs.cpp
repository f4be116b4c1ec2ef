#define CAF_SUITE merged_inputs
#include "caf/test/unit_test.hpp"

#include "tests/unit/runtime/worker/intake_fixture.hpp"

using namespace troupe;
using namespace troupe::worker;

const client::named_partition table{"table", partition_id{0}};
const client::named_partition stream{"stream", partition_id{0}};

client::record_batch batch_at(const client::named_partition& input, std::int64_t first, const std::vector<int>& times) {
  std::vector<client::new_record> records;
  for (auto time : times)
    (records.emplace_back() = client::make_record("")).timestamp = timestamp_ms{time};
  return client::make_batch(input.topic, input.partition, offset{first}, records).value();
}

/// "t5 " for a record of the table with the timestamp 5.
std::string drain(intake& merger, std::int64_t now_ms = 0) {
  std::string order;
  while (auto slice = merger.take(steady_instant{now_ms})) {
    auto letter = slice->input.topic.substr(0, 1);
    for (auto at = slice->first; at != slice->records.end() && at->offset < slice->next; ++at)
      order += letter + std::to_string(at->timestamp.value()) + " ";
    merger.handled(slice->lane, slice->next);
  }
  return order;
}

CAF_TEST(records go by timestamp and wait for an input that may have earlier ones) {
  intake merger{test::merging({table, stream})};
  merger.add(batch_at(stream, 0, {2, 3, 1, 9}));
  CAF_CHECK_EQUAL(drain(merger), "");
  merger.add(batch_at(table, 0, {1, 3, 4}));
  CAF_CHECK_EQUAL(drain(merger), "t1 s2 t3 s3 s1 t4 ");
  merger.add_end(table, offset{3});
  CAF_CHECK_EQUAL(drain(merger), "s9 ");
  merger.add(batch_at(stream, 4, {10}));
  merger.add_end(stream, offset{5});
  CAF_CHECK_EQUAL(drain(merger), "s10 ");
  CAF_CHECK(!merger.due_at());
}

CAF_TEST(a silent input is awaited without limit) {
  intake merger{test::merging({table, stream})};
  merger.add(batch_at(stream, 0, {1}));
  CAF_CHECK_EQUAL(drain(merger, 5), "");
  CAF_CHECK_EQUAL(drain(merger, 86'400'000), "");
  CAF_CHECK(!merger.due_at() && !merger.has_overdue());
}

CAF_TEST(with a limit a silent input is awaited once and only for a while) {
  constexpr std::int64_t max_wait_ms = 3'000;
  auto settings = test::merging({table, stream});
  settings.max_wait_ms = max_wait_ms;
  intake merger{settings};
  merger.add(batch_at(stream, 0, {1}));
  CAF_CHECK_EQUAL(drain(merger, 5), "");
  CAF_CHECK(merger.due_at() == steady_instant{5} + max_wait_ms);
  CAF_CHECK_EQUAL(drain(merger, 5 + max_wait_ms), "s1 ");
  CAF_CHECK(merger.take_overdue() == std::vector{table});
  merger.add(batch_at(stream, 1, {2}));
  CAF_CHECK_EQUAL(drain(merger, 6 + max_wait_ms), "s2 ");
}

CAF_TEST(an input that is ahead is paused) {
  intake merger{test::merging({table, stream})};
  merger.add(batch_at(stream, 0, {5}));
  CAF_CHECK(merger.regulate(steady_instant{0}).empty());
  merger.add(batch_at(stream, 1, std::vector(100'000, 6)));
  CAF_CHECK(merger.regulate(steady_instant{0}).at(0).is_paused);
  merger.add_end(table, offset{0});
  CAF_CHECK(drain(merger).starts_with("s5 s6 "));
  CAF_CHECK(!merger.regulate(steady_instant{0}).at(0).is_paused);
}
