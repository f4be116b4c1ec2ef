#define CAF_SUITE client_start_time
#include "caf/test/unit_test.hpp"

#include "runtime/base/list_offset.hpp"
#include "runtime/client/partition_reader.hpp"

#include <algorithm>

using namespace troupe;
using namespace troupe::client;

namespace {

constexpr std::int64_t start_ms = 1'000;

/// A reader that starts at `start_ms`, and the timestamps of the log that it reads.
struct fixture {
  fixture() { reader.leader_changed(true); }

  /// Answers the reader's ListOffsets request, if it has one.
  bool answer_lookup() {
    if (reader.next_question(0) != partition_reader::question::offset)
      return false;
    auto wanted = reader.ask_offset(++number, 0);
    auto found = offset{std::ssize(log)};
    if (wanted != list_offset::latest) {
      auto first = std::ranges::find_if(log, [&](auto timestamp) { return timestamp >= wanted; });
      found = first == log.end() ? no_offset : offset{first - log.begin()};
    }
    reader.take(partition_reader::offset_answer{number, {}, found}, 0);
    return true;
  }

  std::int64_t first_fetched_offset() {
    while (answer_lookup())
      CAF_REQUIRE_LESS(number, 100u);
    CAF_REQUIRE(reader.next_question(0) == partition_reader::question::records);
    return reader.ask_records(++number, 0).from.value();
  }

  consumer_options options;
  partition_reader reader{"t", partition_id{0}, start_point::at(timestamp_ms{start_ms}), options};
  std::vector<std::int64_t> log{10, 20, 30};
  std::uint64_t number = 0;
};

} // namespace

CAF_TEST(a record that is written during the lookup is not skipped) {
  for (int lookups_before = 0; lookups_before < 4; ++lookups_before) {
    fixture one;
    for (int i = 0; i < lookups_before; ++i)
      one.answer_lookup();
    one.log.push_back(start_ms);
    CAF_CHECK_EQUAL(one.first_fetched_offset(), 3);
  }
}

CAF_TEST_FIXTURE_SCOPE(client_start_time_tests, fixture)

CAF_TEST(reading starts at the end if all records are older) { CAF_CHECK_EQUAL(first_fetched_offset(), 3); }

CAF_TEST(a seek does not use the end that an earlier lookup found) {
  CAF_CHECK_EQUAL(first_fetched_offset(), 3);
  log.push_back(40);
  reader.seek(start_point::at(timestamp_ms{start_ms}));
  CAF_CHECK_EQUAL(first_fetched_offset(), 4);
}

CAF_TEST(a recreated topic does not use the end of the deleted one) {
  answer_lookup();
  log.clear();
  reader.topic_changed();
  CAF_CHECK_EQUAL(first_fetched_offset(), 0);
}

CAF_TEST_FIXTURE_SCOPE_END()
