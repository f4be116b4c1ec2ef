#define CAF_SUITE compaction
#include "caf/test/unit_test.hpp"

#include "runtime/base/cursor.hpp"
#include "runtime/storage/compaction/compaction.hpp"
#include "runtime/storage/compaction/sip_hash.hpp"
#include "runtime/storage/log/batch_facts.hpp"
#include "tests/unit/runtime/storage/log/keyed_log.hpp"

#include <algorithm>

using namespace troupe;
using namespace troupe::storage;
using namespace troupe::test;

namespace {

record::batch_view view_of(const bytes& batch) {
  auto view = record::batch_view::parse(batch.view());
  CAF_REQUIRE(view);
  return *view;
}

/// A log in memory, which is compacted as compaction_run does it.
struct log_in_memory {
  std::vector<bytes> batches;
  keyed_records written; ///< all that ever was
  offset end{0};

  void append(random_source& random, leader_epoch epoch, std::uint64_t keys) {
    record::batch_options options;
    options.base_offset = end;
    options.epoch = epoch;
    if (random.one_in(2)) {
      options.producer_id = producer_id{static_cast<std::int64_t>(random.below(3))};
      options.producer_epoch = producer_epoch{0};
      options.base_sequence = 7;
    }
    batches.push_back(keyed_batch(random, options, keys));
    end = view_of(batches.back()).next_offset();
    read_records(view_of(batches.back()), written);
  }

  offset compact(const compaction_order& order, std::size_t memory_bytes, random_source& random) {
    compaction core{order, memory_bytes, random.next()};
    for (auto& batch : batches)
      if (view_of(batch).next_offset() > core.end() && !core.learn(view_of(batch)))
        break;
    std::vector<bytes> after;
    for (auto& batch : batches) {
      core.rewrite(view_of(batch), batch, after);
      if (random.one_in(10)) // a segment ends
        core.finish(after);
    }
    core.finish(after);
    batches = std::move(after);
    return core.end();
  }

  keyed_records records() const {
    keyed_records found;
    for (auto& batch : batches)
      read_records(view_of(batch), found);
    return found;
  }

  /// Every offset is covered, by a batch of the epoch that it had before.
  std::vector<std::pair<leader_epoch, offset>> epochs() const {
    std::vector<std::pair<leader_epoch, offset>> starts;
    offset expected{0};
    for (auto& batch : batches) {
      auto view = view_of(batch);
      CAF_REQUIRE(view.crc_ok());
      CAF_REQUIRE_EQUAL(view.base_offset().value(), expected.value());
      expected = view.next_offset();
      if (starts.empty() || starts.back().first != view.partition_leader_epoch())
        starts.emplace_back(view.partition_leader_epoch(), view.base_offset());
    }
    CAF_REQUIRE_EQUAL(expected.value(), end.value());
    return starts;
  }
};

/// What must be left of a log: of each key the latest, and no tombstone that is too old.
keyed_records expected_of(const keyed_records& written, offset end, offset tombstones_end) {
  auto latest = latest_of(written, end);
  keyed_records left;
  for (auto& [at, record] : written)
    if (at >= end || (latest.at(record.key) == at && (record.value || at >= tombstones_end)))
      left.emplace(at, record);
  return left;
}

} // namespace

CAF_TEST(what is left is the latest record of each key) {
  for (std::uint64_t seed = 0; seed < 400; ++seed) {
    random_source random{seed};
    log_in_memory log;
    offset compacted{0};
    offset tombstones{0};
    for (int round = 0; round < 5; ++round) {
      for (auto count = random.below(40); count > 0; --count)
        log.append(random, leader_epoch{round + static_cast<int>(random.one_in(30))}, 1 + seed % 40);
      auto epochs = log.epochs();
      compaction_order order;
      order.dirty_from = compacted;
      order.tombstones_end = tombstones = random.one_in(2) ? compacted : tombstones;
      auto end = log.compact(order, random.one_in(2) ? limits::mib : random.below(2'000), random);
      CAF_REQUIRE(end > compacted || log.end == compacted);
      CAF_REQUIRE(log.epochs() == epochs);
      CAF_REQUIRE(log.records() == expected_of(log.written, end, tombstones));
      compacted = end;
    }
  }
}

CAF_TEST(a batch keeps its compression and what its producer is known by) {
  random_source random{4};
  for (int round = 0; round < 200; ++round) {
    log_in_memory log;
    for (int i = 0; i < 30; ++i)
      log.append(random, leader_epoch{3}, 5);
    compaction_order order;
    for (auto& batch : log.batches)
      if (random.one_in(3) && view_of(batch).has_producer_id())
        order.remembered.push_back(view_of(batch).base_offset());
    auto before = log.batches;
    log.compact(order, limits::mib, random);
    for (auto& batch : before) {
      auto was = view_of(batch);
      auto is = std::find_if(log.batches.begin(), log.batches.end(),
                             [&](auto& b) { return view_of(b).base_offset() == was.base_offset(); });
      auto is_remembered = std::binary_search(order.remembered.begin(), order.remembered.end(), was.base_offset());
      CAF_REQUIRE(!is_remembered || is != log.batches.end());
      if (is == log.batches.end() || (!is_remembered && view_of(*is).record_count() == 0))
        continue;
      auto now = facts_of(view_of(*is));
      auto then = facts_of(was);
      CAF_CHECK(now.last == then.last && now.producer == then.producer && now.base_sequence == then.base_sequence
                && now.last_sequence == then.last_sequence && now.producer_epoch == then.producer_epoch);
      if (view_of(*is).record_count() > 0)
        CAF_CHECK(view_of(*is).compression() == was.compression());
    }
  }
}

CAF_TEST(batches without a record become one and have no time) {
  random_source random{1};
  log_in_memory log;
  for (int i = 0; i < 50; ++i)
    log.append(random, leader_epoch{i / 25}, 1);
  log.compact({}, limits::mib, random);
  log.compact({}, limits::mib, random); // what a segment's end kept apart
  std::size_t empty = 0;
  for (auto& batch : log.batches)
    if (view_of(batch).record_count() == 0) {
      ++empty;
      CAF_CHECK(view_of(batch).max_timestamp() == no_timestamp);
      CAF_CHECK_EQUAL(batch.size(), limits::batch_header_size_bytes);
    }
  CAF_CHECK(empty <= 12);
  CAF_CHECK_EQUAL(log.records().size(), 1u);
}

CAF_TEST(records without a key go and a committed transaction supersedes older ones) {
  auto make = [](std::int64_t base, std::optional<std::string_view> key, bool is_transactional) {
    record::batch_options options;
    options.base_offset = offset{base};
    options.epoch = leader_epoch{0};
    options.is_transactional = is_transactional;
    record::batch_builder builder{options};
    CAF_REQUIRE(builder.add(timestamp_ms{1}, key, "v"));
    return builder.build();
  };
  log_in_memory log;
  log.batches = {make(0, std::nullopt, false), make(1, "k", false), make(2, "k", true)};
  random_source random{1};
  log.compact({}, limits::mib, random);
  keyed_records left{{offset{2}, {"k", "v", timestamp_ms{1}}}};
  CAF_CHECK(log.records() == left);
}

CAF_TEST(the table of keys is bounded and takes one in any case) {
  key_table keys{1, 7};
  CAF_CHECK(keys.put(std::string(5'000, 'x'), offset{1}));
  CAF_CHECK(!keys.put("y", offset{2}));
  CAF_CHECK(keys.put(std::string(5'000, 'x'), offset{3}));
  CAF_CHECK_EQUAL(keys.find(std::string(5'000, 'x')).value(), 3);
  CAF_CHECK(keys.find("y") == no_offset);
  key_table many{limits::mib, 7};
  int count = 0;
  while (many.put(std::string(36, 'k') + std::to_string(count), offset{count}))
    ++count;
  CAF_CHECK(count > (1 << 20) / 28 && count < (1 << 20) / 24);
  for (int i = 0; i < count; ++i)
    CAF_REQUIRE_EQUAL(many.find(std::string(36, 'k') + std::to_string(i)).value(), i);
}

CAF_TEST(the hash of keys agrees with the SipHash of OpenSSL) {
  using words = std::array<std::uint64_t, 2>;
  auto hash = [](std::size_t size) {
    return sip_hash({0x0706050403020100, 0x0f0e0d0c0b0a0908}, {"\0\1\2\3\4\5\6\7\10\11\12\13\14\15\16", size});
  };
  CAF_CHECK(hash(0) == (words{0xe6a825ba047f81a3, 0x930255c71472f66d}));
  CAF_CHECK(hash(8) == (words{0x61f55862baa9623b, 0xb49714f364e2830f}));
  CAF_CHECK(hash(15) == (words{0x11a8b03399e99354, 0xd9c3cf970fec087e}));
}
