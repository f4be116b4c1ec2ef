#define CAF_SUITE log_comparison

#include "actors/operations/link/log_comparison.hpp"
#include "runtime/client/open_batches.hpp"
#include "runtime/record/builder.hpp"
#include "tests/support/seeds.hpp"

#include "caf/test/unit_test.hpp"

#include <random>

using namespace troupe;
using namespace troupe::operations;

namespace {

struct stored_record {
  std::string key;
  std::optional<std::string> value = "v";
  std::int64_t time = 1;
  std::string header = "h";
  bool is_aborted = false;
};

/// Serves a few records at a time.
struct memory_log : log_reader {
  result<log_bounds> bounds() override { return limits; }

  result<log_chunk> read(offset from, bool read_committed) override {
    before_read(from);
    if (from < limits.start)
      return fail(errc::offset_out_of_range);
    auto end = limits.readable_end(read_committed);
    log_chunk chunk{.next = std::max(from, std::min(from + fetch_offsets, end)), .readable_end = end};
    std::vector<bytes> stored;
    for (auto at = records.lower_bound(from.value()); at != records.end() && at->first < chunk.next.value(); ++at) {
      const auto& one = at->second;
      chunk.has_transactions |= one.is_aborted;
      if (one.is_aborted && read_committed)
        continue;
      record::batch_builder builder;
      builder.options().base_offset = offset{at->first};
      const record::header_view header{"name", one.header};
      CAF_REQUIRE(builder.add(timestamp_ms{one.time}, one.key, one.value, {&header, 1}).has_value());
      stored.push_back(builder.build());
    }
    chunk.batches = client::open_batches("t", partition_id{0}, from, std::move(stored), true).batches;
    return chunk;
  }

  void append(stored_record one) {
    records[limits.end.value()] = std::move(one);
    limits.stable = ++limits.end;
  }

  /// Removes superseded and aborted records below `until`, and the tombstones below `horizon`.
  void compact(std::int64_t until, std::int64_t horizon) {
    std::map<std::string, std::int64_t> latest;
    for (const auto& [at, one] : records)
      if (at < until && !one.is_aborted)
        latest[one.key] = at;
    std::erase_if(records, [&](const auto& entry) {
      const auto& [at, one] = entry;
      return at < until && (one.is_aborted || latest[one.key] != at || (!one.value && at < horizon));
    });
  }

  std::map<std::int64_t, stored_record> records;
  log_bounds limits;
  std::int64_t fetch_offsets = 7;
  std::function<void(offset)> before_read = [](offset) {};
};

struct two_logs {
  explicit two_logs(int count = 30, int keys = 1'000'000) {
    for (auto i = 0; i < count; ++i)
      source.append({"k" + std::to_string(i % keys)});
    mirror = source;
  }

  log_comparison compare() {
    auto found = compare_logs(source, mirror, rules);
    CAF_REQUIRE(found.has_value());
    return *found;
  }
  /// "OFFSET: MESSAGE", or empty.
  std::string difference() {
    auto first = compare().difference;
    return first ? std::to_string(first->at.value()) + ": " + first->message : "";
  }

  memory_log source;
  memory_log mirror;
  comparison_rules rules;
};

} // namespace

CAF_TEST(a mirror that lags is equal) {
  two_logs logs;
  logs.source.append({"late"});
  CAF_CHECK_EQUAL(logs.difference(), "");
  CAF_CHECK_EQUAL(logs.compare().records, 30);
  CAF_CHECK_EQUAL(logs.compare().lag, 1);
}

CAF_TEST(each part of a record is compared and the first difference is named) {
  two_logs logs;
  logs.mirror.records[29].key = "other";
  CAF_CHECK_EQUAL(logs.difference(), "29: the keys differ (3 bytes at the source, 5 bytes at the mirror)");
  logs.source.records[20].value = "";
  logs.mirror.records[20].value.reset();
  CAF_CHECK_EQUAL(logs.difference(), "20: the values differ (0 bytes at the source, null at the mirror)");
  logs.mirror.records[14].time = 2;
  CAF_CHECK_EQUAL(logs.difference(), "14: the timestamps differ (1 at the source, 2 at the mirror)");
  logs.mirror.records[7].header = "x";
  CAF_CHECK_EQUAL(logs.difference(), "7: the headers differ (1 at the source, 1 at the mirror)");
  logs.mirror.records.erase(6);
  CAF_CHECK_EQUAL(logs.difference(), "6: only the source has this record");
  logs.source.records.erase(0);
  CAF_CHECK_EQUAL(logs.difference(), "0: only the mirror has this record");
}

CAF_TEST(both isolation levels are compared) {
  two_logs logs;
  logs.source.records[10].is_aborted = true;
  CAF_CHECK_EQUAL(logs.difference(), "10: only the mirror has this record, with read_committed");
  logs.mirror.records.erase(10);
  CAF_CHECK_EQUAL(logs.difference(), "10: only the source has this record, with read_uncommitted");
  logs.mirror = logs.source;
  logs.mirror.limits.stable = offset{25};
  CAF_CHECK_EQUAL(logs.difference(), "25: the last stable offset is 30 at the source, but 25 at the mirror");
  logs.source.limits.stable = offset{25};
  CAF_CHECK_EQUAL(logs.difference(), "");
  logs.mirror.records[27].time = 2;
  CAF_CHECK(logs.difference().starts_with("27: "));
}

CAF_TEST(the ends must fit the state of the mirror) {
  two_logs logs;
  logs.mirror.append({"own"});
  CAF_CHECK_EQUAL(logs.difference(), "30: the source's log ends here, but the mirror's at 31");
  logs.rules.promoted_at = offset{30};
  CAF_CHECK_EQUAL(logs.difference(), "");
  logs.source.append({"late"});
  CAF_CHECK_EQUAL(logs.difference(), "30: the mirror was promoted here, but the source's log goes on to 31");
}

CAF_TEST(only expired records may be missing at the start) {
  two_logs logs;
  logs.source.limits.start = offset{5};
  CAF_CHECK_EQUAL(logs.difference(), "");
  logs.mirror.limits.start = offset{12};
  logs.rules.expired_below = offset{11};
  CAF_CHECK_EQUAL(logs.difference(), "11: only the source has this record");
  logs.rules.expired_below = offset{12};
  CAF_CHECK_EQUAL(logs.difference(), "");
}

CAF_TEST(retention may overtake the comparison on either side) {
  for (auto side : {&two_logs::source, &two_logs::mirror}) {
    two_logs logs;
    auto& log = logs.*side;
    log.before_read = [&log](offset from) { log.limits.start = offset{from > offset{0} ? 20 : 0}; };
    auto found = logs.compare();
    CAF_CHECK(!found.difference);
    CAF_CHECK_EQUAL(found.records, 17);
  }
}

CAF_TEST(a record that the mirror has not copied yet may explain a compacted one) {
  two_logs logs;
  logs.rules.is_compacted = true;
  logs.source.records.erase(3);
  CAF_CHECK_EQUAL(logs.difference(), "3: only the mirror has this record, and no later record has its key");
  logs.source.append({"k3"});
  CAF_CHECK_EQUAL(logs.difference(), "");
  CAF_CHECK_EQUAL(logs.compare().compacted, 1);
}

CAF_TEST(any compaction is accepted and any loss of a live record is found within the memory limit) {
  for (std::uint64_t seed = 1; seed <= test::seeds_wanted(40); ++seed) {
    std::mt19937_64 random{seed};
    auto below = [&](std::uint64_t end) { return static_cast<std::int64_t>(random() % end); };
    two_logs logs{0};
    for (auto i = 0; i < 100; ++i)
      logs.source.append(
          {"k" + std::to_string(below(30)), below(5) == 0 ? std::nullopt : std::optional{"v"}, i, "h", below(8) == 0});
    logs.mirror = logs.source;
    auto live = logs.source;
    live.compact(100, 100);
    logs.rules = {.is_compacted = true, .pending_keys_max = seed % 2 == 0 ? 4U : 100U};
    logs.source.compact(below(101), below(101));
    logs.mirror.compact(below(101), below(101));
    CAF_REQUIRE_EQUAL(logs.difference(), "");
    auto lost = std::next(live.records.begin(), below(live.records.size()))->first;
    (below(2) == 0 ? logs.source : logs.mirror).records.erase(lost);
    CAF_REQUIRE(logs.difference().starts_with(std::to_string(lost) + ": only the "));
  }
}

CAF_TEST(a sample finds a missed deletion in its last range) {
  two_logs logs{0};
  logs.rules.is_sampled = logs.rules.is_compacted = true;
  logs.source.limits = {offset{0}, offset{100'000}, offset{100'000}};
  logs.source.fetch_offsets = 1'000;
  logs.mirror = logs.source;
  logs.mirror.records[99'500] = {"erased"};
  CAF_CHECK(logs.difference().starts_with("99500: only the mirror has this record"));
}

CAF_TEST(a sample covers both ends and reads a bounded part) {
  two_logs logs{0};
  logs.rules.is_sampled = true;
  logs.source.limits = {offset{0}, offset{1'000'000'000}, offset{1'000'000'000}};
  logs.source.fetch_offsets = 1'000;
  for (auto at : {0, 5'000, 999'999'999})
    logs.source.records[at] = {"k"};
  logs.mirror = logs.source;
  auto reads = 0;
  logs.source.before_read = [&](offset) { ++reads; };
  CAF_CHECK_EQUAL(logs.compare().records, 2);
  CAF_CHECK_EQUAL(reads, 8);
  logs.mirror.records[999'999'999].time = 2;
  CAF_CHECK(logs.difference().starts_with("999999999: "));
}
