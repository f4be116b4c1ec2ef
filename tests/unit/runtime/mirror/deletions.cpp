// A compacted mirror whose source removes tombstones and markers before they are copied.
#define CAF_SUITE deletions
#include "caf/test/unit_test.hpp"

#include "runtime/record/thin_batch.hpp"
#include "tests/unit/runtime/mirror/mirror_story.hpp"

#include <set>
#include <sstream>

using namespace troupe;
using namespace troupe::mirror;

namespace {

constexpr std::int64_t retention_ms = 1'000;

struct committed_record {
  std::string key;
  std::optional<std::string> value;
};
using committed_log = std::map<offset, committed_record>;

/// What a read_committed consumer gets once the open transactions have been aborted.
committed_log committed_in(const std::vector<bytes>& batches) {
  committed_log committed;
  std::map<producer_id, committed_log> open;
  for (const auto& data : batches) {
    auto batch = record::batch_view::parse(data.view()).value();
    if (auto marker = record::marker_of(batch)) {
      if (auto ended = open.extract(marker->producer); ended && marker->commits)
        committed.merge(ended.mapped());
      continue;
    }
    record::decompression_budget budget;
    auto records = record::batch_records::open(batch, budget).value();
    auto& into = batch.is_transactional() ? open[batch.producer_id()] : committed;
    while (auto one = records.next())
      into[records.offset_of(*one)] = {std::string{*one->key}, std::optional<std::string>{one->value}};
    CHECK(records.ok());
  }
  return committed;
}

std::string table_of(const std::vector<bytes>& batches) {
  std::map<std::string, std::optional<std::string>> latest;
  for (const auto& [at, one] : committed_in(batches))
    latest[one.key] = one.value;
  std::string text;
  for (const auto& [key, value] : latest)
    text += value ? key + "=" + *value + " " : "";
  return text;
}

struct compacted_story : mirror_story {
  compacted_story() {
    orders.delete_retention_ms = retention_ms;
    elect();
  }

  /// "a=1 b" is a value for a and a tombstone for b, in one batch.
  void write(const std::string& records, int producer = -1) {
    record::batch_builder builder{{.compression = codec,
                                   .compression_level = {},
                                   .producer_id = producer_id{producer},
                                   .producer_epoch = producer_epoch{0},
                                   .is_transactional = producer >= 0,
                                   .base_offset = offset{source_end},
                                   .epoch = leader_epoch{0}}};
    std::istringstream words{records};
    for (std::string word; words >> word;) {
      auto equals = word.find('=');
      auto value = equals == std::string::npos ? std::nullopt : std::optional{word.substr(equals + 1)};
      CHECK(builder.add(now().wall, word.substr(0, equals), value).has_value());
    }
    if (producer >= 0)
      open.try_emplace(producer, source_end);
    source_end += builder.record_count();
    append(builder.build());
  }

  void end(int producer, bool commits) {
    open.erase(producer);
    append(bytes::copy_of(source_marker(source_end++, producer_id{producer}, commits)));
  }

  void append(bytes batch) {
    source.push_back(batch);
    written.push_back(std::move(batch));
    source_stable = source_end;
    for (auto [producer, first] : open)
      source_stable = std::min(source_stable, first);
  }

  /// As Kafka does: a tombstone or an unneeded marker goes delete.retention.ms after the first run that meets it.
  void compact() {
    const offset limit{std::min(source_stable, source_end - 1)};
    auto committed = committed_in(source);
    std::map<std::string, offset> latest;
    for (const auto& [at, one] : committed)
      if (at < limit)
        latest[one.key] = at;
    auto has_expired = [&](offset at) {
      return now_ms - met_at_ms.try_emplace(at, now_ms).first->second > retention_ms;
    };
    auto keeps = [&](const record::record_view& one, offset at) {
      return at >= limit
             || (committed.contains(at) && latest.at(committed.at(at).key) == at && (one.value || !has_expired(at)));
    };
    std::set<producer_id> has_records;
    for (const auto& data : std::exchange(source, {})) {
      auto batch = record::batch_view::parse(data.view()).value();
      if (batch.is_control()) {
        if (has_records.erase(batch.producer_id()) > 0 || batch.base_offset() >= limit
            || !has_expired(batch.base_offset()))
          source.push_back(data);
        continue;
      }
      has_records.insert(batch.producer_id());
      if (auto left = record::thin_batch(batch, keeps).value(); left.record_count > 0)
        source.push_back(left.record_count == batch.record_count() ? data : left.data);
    }
  }

  void remove_tombstones() {
    write("last=1");
    for (int run = 0; run < 3; ++run) {
      compact();
      pass(retention_ms + 1);
    }
  }

  void catch_up() {
    for (int left = 10'000; log.end < offset{source_end} && !orders.progress.failure; --left) {
      CAF_REQUIRE(left > 0);
      serve();
      pass(1);
    }
  }

  /// Whether the mirror deletes a key that no producer has deleted.
  bool has_false_tombstone() const {
    std::set<std::string> deleted;
    for (const auto& [at, one] : committed_in(written))
      if (!one.value)
        deleted.insert(one.key);
    return std::ranges::any_of(committed_in(batches),
                               [&](const auto& one) { return !one.second.value && !deleted.contains(one.second.key); });
  }

  record::compression codec = record::compression::none;
  std::vector<bytes> written;
  std::map<int, std::int64_t> open;
  std::map<offset, std::int64_t> met_at_ms;
};

void write_at_random(compacted_story& story, random_source& random) {
  auto producer = static_cast<int>(random.below(4)) - 1;
  if (story.open.contains(producer) && random.one_in(2))
    return story.end(producer, !random.one_in(3));
  std::string records;
  for (auto count = 1 + random.below(3); count > 0; --count) {
    auto key = random.below(12);
    records += "k" + std::to_string(key)
               + (key < 8 && random.one_in(3) ? " " : "=" + std::to_string(random.below(1'000)) + " ");
  }
  story.write(records, producer);
}

} // namespace

CAF_TEST_FIXTURE_SCOPE(compacted, compacted_story)

CAF_TEST(a deleted key gets a tombstone in a gap and an updated one does not ) {
  write("a=1 b=1 c=1");
  catch_up();
  write("b=2");
  write("a");
  write("b=3");
  remove_tombstones();
  catch_up();
  CAF_CHECK_EQUAL(table_of(batches), "b=3 c=1 last=1 ");
  CAF_CHECK_EQUAL(shape_of(batches), "0-2:data 3-3:data 4-4:gap 5-5:data 6-6:data");
}

CAF_TEST(a tombstone fits into a compressed batch that has lost it) {
  codec = record::compression::zstd;
  write("a=1 b=1");
  catch_up();
  write("a c=1 b");
  remove_tombstones();
  catch_up();
  CAF_CHECK_EQUAL(table_of(batches), "c=1 last=1 ");
  CAF_CHECK_EQUAL(shape_of(batches), "0-1:data 2-4:data 5-5:data");
}

CAF_TEST(a first copy gets the abort marker that the source has removed) {
  batches_per_read = 1;
  write("erased=1");
  write("aborted=1", 7);
  write("a=1");
  serve();
  serve();
  end(7, false);
  write("erased");
  write("committed=1", 7);
  end(7, true);
  remove_tombstones();
  catch_up();
  CAF_CHECK_EQUAL(table_of(batches), "a=1 committed=1 last=1 ");
}

CAF_TEST(records below the start of the source are kept) {
  orders.follows_start = false;
  elect();
  write("kept=1");
  write("a=1 b=1");
  catch_up();
  source.erase(source.begin());
  source_start = 1;
  write("a");
  remove_tombstones();
  catch_up();
  CAF_CHECK_EQUAL(table_of(batches), "b=1 kept=1 last=1 ");
}

CAF_TEST(a mirror that is current passes gaps without a scan) {
  write("a=1");
  catch_up();
  serve();
  write("a=2");
  write("a=3");
  write("b=1");
  compact();
  serve();
  CAF_CHECK(log.end == offset{4} && !mirror->has_scan());
}

CAF_TEST(a log that has gone back in time is not current) {
  write("a=1 b=1");
  catch_up();
  const std::pair copy{log, batches};
  write("a");
  catch_up();
  remove_tombstones();
  pass(10'000);
  catch_up();
  serve();
  std::tie(log, batches) = copy;
  elect();
  catch_up();
  CAF_CHECK_EQUAL(table_of(batches), "b=1 last=1 ");
}

CAF_TEST(a mirror that cannot be corrected stops and keeps its records) {
  scan_bytes = 200;
  write("a=1 b=1 c=1");
  catch_up();
  write("a b c");
  remove_tombstones();
  catch_up();
  CAF_CHECK(orders.progress.failure.fault == metadata::mirror_fault::stale);
  CAF_CHECK_EQUAL(table_of(batches), "a=1 b=1 c=1 ");
}

CAF_TEST(a copy ends although every scan takes longer than the retention) {
  batches_per_read = 1;
  for (int i = 0; i < 30; ++i)
    write("a=" + std::to_string(i) + " k" + std::to_string(i) + "=1");
  remove_tombstones();
  while (log.end < offset{source_end} && fetches < 200) {
    serve();
    pass(2 * retention_ms);
  }
  CAF_CHECK_EQUAL(table_of(batches), table_of(source));
  CAF_CHECK_LESS(fetches, 100);
}

CAF_TEST(a mirror ends up equal to its source whenever that compacts) {
  int failures = 0;
  constexpr int runs = 500;
  for (std::uint64_t seed = 1; seed <= runs; ++seed) {
    random_source random{seed};
    compacted_story story;
    story.batches_per_read = 1 + static_cast<int>(random.below(4));
    for (int step = 0; step < 200; ++step) {
      auto choice = random.below(20);
      if (choice < 7)
        write_at_random(story, random);
      else if (choice < 9)
        story.compact();
      else if (choice < 11)
        story.pass(static_cast<std::int64_t>(random.below(2 * retention_ms)));
      else if (choice == 11 && random.one_in(5))
        story.elect();
      else if (step / 25 % 2 == 0)
        story.serve();
    }
    while (!story.open.empty())
      story.end(story.open.begin()->first, true);
    story.catch_up();
    CAF_REQUIRE(!story.has_false_tombstone());
    if (story.orders.progress.failure) { // the free offsets may not suffice for several missing markers
      CAF_REQUIRE(story.orders.progress.failure.fault == metadata::mirror_fault::stale && story.log.open.size() > 1);
      ++failures;
    } else {
      CAF_REQUIRE_EQUAL(std::to_string(seed) + table_of(story.batches), std::to_string(seed) + table_of(story.written));
    }
  }
  CAF_CHECK_LESS(failures, runs / 100);
}

CAF_TEST_FIXTURE_SCOPE_END()
