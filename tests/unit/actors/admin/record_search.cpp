#define CAF_SUITE admin_record_search

#include "caf/test/unit_test.hpp"

#include "actors/admin/console/record_search.hpp"
#include "runtime/base/random.hpp"

using namespace troupe;
using namespace troupe::admin;

namespace {

using offsets_found = std::map<std::int32_t, std::vector<std::int64_t>>;

/// Three partitions with gaps, as after compaction.
struct random_topic {
  random_topic(std::uint64_t seed, bool has_ordered_times) {
    random_source random{seed};
    auto rarity = 1 + random.below(12);
    for (std::int64_t i = 0; i < 120; ++i) {
      const partition_id partition{static_cast<std::int32_t>(random.below(3))};
      auto at = ranges[partition].to + (random.one_in(10) ? 5'000 : 0);
      auto is_match = random.one_in(rarity);
      auto record = client::make_record(is_match ? "yes" : "no");
      record.timestamp = timestamp_ms{has_ordered_times ? i : static_cast<std::int64_t>(random.below(50))};
      logs[partition].push_back(client::make_batch("t", partition, at, {record}).value());
      ranges[partition].to = at + 1;
      if (is_match)
        expected[partition.value()].push_back(at.value());
    }
    query.limit = 1 + random.below(20);
    query.newest_first = random.one_in(2);
    query.matches = [](const client::received_record& record) { return record.value == "yes"; };
    query.time_used = [] { return 0.0; };
    query.fetch = [this, per_fetch = 1 + random.below(6)](partition_id partition, offset from) {
      std::vector<client::record_batch> batches;
      for (const auto& batch : logs[partition])
        if (batch.next_offset() > from && batches.size() < per_fetch)
          batches.push_back(batch);
      return batches;
    };
  }

  /// All pages, oldest first.
  std::vector<shown_record> read_all() {
    std::vector<shown_record> all;
    while (!std::ranges::all_of(ranges, [](const auto& entry) { return entry.second.empty(); })) {
      auto page = search_records(query, ranges);
      CAF_REQUIRE(page.errors.empty() && page.records.size() <= query.limit);
      std::ranges::move(page.records, std::back_inserter(all));
      ranges = page.remaining;
    }
    if (query.newest_first)
      std::ranges::reverse(all);
    return all;
  }

  std::map<partition_id, std::vector<client::record_batch>> logs;
  partition_ranges ranges;
  offsets_found expected;
  record_query query;
};

} // namespace

CAF_TEST(paging finds every match once and in offset order) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    random_topic topic{seed, false};
    if (seed % 2 == 0) // the time often runs out
      topic.query.time_used = [calls = 0]() mutable { return (++calls % 37) / 17.0; };
    offsets_found found;
    for (const auto& record : topic.read_all())
      found[record.partition].push_back(record.at.value());
    CAF_CHECK_EQUAL(found, topic.expected);
  }
}

CAF_TEST(a record that is in two batches of a fetch is found once) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    random_topic topic{seed, false};
    topic.query.fetch = [once = topic.query.fetch](partition_id partition, offset from) {
      auto batches = once(partition, from).value();
      const auto again = batches;
      batches.insert(batches.end(), again.begin(), again.end());
      return batches;
    };
    offsets_found found;
    for (const auto& record : topic.read_all())
      found[record.partition].push_back(record.at.value());
    CAF_CHECK_EQUAL(found, topic.expected);
  }
}

CAF_TEST(partitions are merged by timestamp across pages) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    auto all = random_topic{seed, true}.read_all();
    CAF_CHECK(!all.empty() && std::ranges::is_sorted(all, {}, &shown_record::when));
  }
}

CAF_TEST(a partition that returns nothing is reported and keeps its range) {
  const partition_id stuck{1};
  random_topic topic{1, true};
  topic.logs[stuck].clear();
  auto page = search_records(topic.query, topic.ranges);
  CAF_CHECK(!page.records.empty());
  CAF_CHECK(page.errors.size() == 1 && page.errors.at(stuck) == errc::busy);
  CAF_CHECK(page.remaining[stuck].from == offset{0} && page.remaining[stuck].to == topic.ranges[stuck].to);
}
