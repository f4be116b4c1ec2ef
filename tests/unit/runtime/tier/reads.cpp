#define CAF_SUITE reads
#include "caf/test/unit_test.hpp"

#include "runtime/record/thin_batch.hpp"
#include "tests/unit/runtime/tier/tier_rig.hpp"

using namespace troupe;
using namespace troupe::tier;

CAF_TEST_FIXTURE_SCOPE(reads_tests, tier_rig)

CAF_TEST(a read has the aborted transactions of its range from one footer) {
  write_in_transaction(1, 2);
  write_in_transaction(2, 2);
  end_transaction(2, true);
  write(200);
  write_in_transaction(1, 1);
  end_transaction(1, false);
  write_in_transaction(3, 1);
  end_transaction(3, false);
  write(200);
  settle();
  remove_local(state().end);
  auto gets = bucket.counters().gets;
  auto first = finish([&] { return reader->read(remote(), {offset{0}, 600}); }).value();
  CAF_CHECK(first.aborted == (std::vector<record::aborted_transaction>{{transactional(1), offset{0}}}));
  CAF_CHECK_EQUAL(bucket.counters().gets, gets + 3); // the manifest, a footer and a block
  CAF_CHECK_EQUAL(read(offset{409}).value().aborted.size(), 2u);
  CAF_CHECK(read(offset{500}).value().aborted.empty());
}

CAF_TEST(a download outlives its read and is shared) {
  write(10);
  settle();
  bucket.faults.latency_min_ms = bucket.faults.latency_max_ms = 5'000;
  auto gets = bucket.counters().gets;
  for (int attempt = 0; attempt < 3; ++attempt) {
    for (auto from : {offset{0}, offset{2}})
      CAF_CHECK(!reader->read(remote(), {from, 100, true}).value());
    pass(5'000);
  }
  CAF_CHECK(reader->read(remote(), {offset{0}, 100, true}).value().has_value());
  CAF_CHECK_EQUAL(bucket.counters().gets, gets + 3);
}

CAF_TEST(a failed download is reported and then repeated) {
  write(10);
  settle();
  bucket.faults.is_down = true;
  CAF_CHECK(!reader->read(remote(), {offset{0}, 100, true}).value());
  pass(3'000); // a reader that polls slowly still hears of it
  CAF_CHECK(!reader->read(remote(), {offset{0}, 100, true}));
  bucket.faults.is_down = false;
  pass(download_cache::failure_ms);
  CAF_CHECK(store_equals_log());
}

CAF_TEST(many readers share a cache that holds two blocks) {
  write(600);
  settle();
  open_reader(4'000);
  std::vector<offset> positions;
  for (offset at{0}; at < state().end; at = at + 100)
    positions.push_back(at);
  auto deadline_ms = time_ms() + 120'000;
  for (; !positions.empty() && time_ms() < deadline_ms; pass(5)) {
    for (auto& at : positions)
      if (auto found = reader->read(remote(), {at, 1, true, true, state().end}).value()) {
        CAF_REQUIRE(joined(found->slices) == joined(batches_in(at, at + 2)));
        at = found->next;
      }
    std::erase(positions, state().end);
    CAF_REQUIRE_LESS(reader->cached_bytes(), 30'000u); // the indexes in use are not limited
  }
  CAF_CHECK(positions.empty());
}

CAF_TEST(a search by time ends although its two blocks do not fit into the cache together) {
  write(1, 900); // deleted, but its block still has that timestamp
  write(10, 100);
  write(1, 500);
  settle();
  goal.start = offset{2};
  settle();
  open_reader(1'000);
  auto by_time = finish([&] { return reader->find_by_time(remote(), timestamp_ms{500}, state().start, state().end); });
  CAF_CHECK(by_time.value().at == offset{22});
  open_reader(1'000);
  CAF_CHECK(finish([&] { return reader->find_max_timestamp(remote()); }).value().at == offset{23});
}

CAF_TEST(a replay hides the latency of the store) {
  write(2'000);
  settle();
  bucket.faults.latency_min_ms = bucket.faults.latency_max_ms = 30;
  auto began_ms = time_ms();
  auto before = bucket.counters();
  CAF_CHECK(store_equals_log());
  auto requests = static_cast<std::int64_t>(bucket.counters().gets - before.gets);
  CAF_CHECK_LESS(time_ms() - began_ms, requests * 30 / 4);
  CAF_CHECK_LESS(bucket.counters().get_bytes - before.get_bytes,
                 static_cast<std::uint64_t>(state().size_bytes) * 11 / 10);
}

CAF_TEST(no damaged byte is served) {
  write(450);
  settle();
  leaders.clear();
  for (const auto& key : reachable()) {
    auto size = bucket.objects().at(key).size();
    for (std::size_t position = 0; position < size && !key.ends_with(".head"); position += 1 + random.below(size / 4)) {
      bucket.flip_byte(key, position);
      open_reader(1'000'000);
      CAF_CHECK(!store_equals_log());
      auto from = state().start;
      auto found = read(from);
      for (; found; found = read(from)) {
        CAF_REQUIRE(joined(found->slices) == joined(batches_in(from, found->next)));
        from = found->next;
      }
      CAF_CHECK(found.error() == errc::corrupt);
      CAF_CHECK_NOT_EQUAL(found.error().detail.find(key), std::string::npos);
      bucket.flip_byte(key, position);
    }
  }
}

CAF_TEST(a missing object is an error and the others stay readable) {
  write(200);
  settle();
  bucket.drop(*keys(".data").begin());
  CAF_CHECK(read(offset{0}).error() == errc::not_found);
  CAF_CHECK(read(offset{390}).has_value());
}

CAF_TEST(batches that compaction has emptied are left out unless the store ends with one) {
  append(record::empty_batch(offset{0}, offset{9}, leader_epoch{0}));
  write(1);
  append(record::empty_batch(offset{0}, offset{4}, leader_epoch{0}));
  settle();
  CAF_CHECK(joined(read(offset{3}).value().slices) == joined(batches_in(offset{10}, offset{12})));
  auto last = read(offset{12}).value();
  CAF_CHECK(joined(last.slices) == joined(batches_in(offset{12}, offset{17})));
  CAF_CHECK(last.next == offset{17});
}

CAF_TEST(searches by time agree with the log after any deletion) {
  for (int i = 0; i < 700; ++i)
    write(1, 1'000 + i * 2 + static_cast<std::int64_t>(random.below(random.one_in(40) ? 3'000 : 30)));
  settle();
  auto first_record = [&](auto is_better) {
    remote_record best;
    for (const auto& [data, facts] : batches)
      for (auto at : {facts.base, facts.last})
        if (auto time = facts.max_timestamp - (facts.last - at); at >= state().start && is_better(time, best))
          best = {at, time, facts.epoch};
    return std::pair{best.at, best.timestamp};
  };
  for (; goal.start < state().end; goal.start = goal.start + 1 + static_cast<std::int64_t>(random.below(60))) {
    pass(static_cast<std::int64_t>(3 + random.below(20))); // with and without the trimmed manifest
    auto largest = finish([&] { return reader->find_max_timestamp(remote()); }).value();
    CAF_CHECK(std::pair(largest.at, largest.timestamp)
              == first_record([](timestamp_ms time, const remote_record& best) { return time > best.timestamp; }));
    const timestamp_ms wanted{static_cast<std::int64_t>(random.below(5'500))};
    auto found = finish([&] { return reader->find_by_time(remote(), wanted, state().start, state().end); }).value();
    CAF_CHECK(std::pair(found.at, found.timestamp) == first_record([&](timestamp_ms time, const remote_record& best) {
                return best.at == no_offset && time >= wanted;
              }));
  }
}

CAF_TEST_FIXTURE_SCOPE_END()
