#define CAF_SUITE transaction_log
#include "caf/test/unit_test.hpp"

#include "runtime/base/random.hpp"
#include "runtime/record/batch_parts.hpp"
#include "runtime/record/builder.hpp"
#include "runtime/record/transactional_producer_id.hpp"
#include "runtime/storage/checkpoint.hpp"
#include "runtime/storage/compaction/compaction.hpp"
#include "runtime/storage/log/partition_log.hpp"
#include "runtime/storage/log/transaction_checks.hpp"
#include <troupe/check.hpp>

using namespace troupe;
using namespace troupe::storage;

namespace {

record::batch_view view_of(const bytes& batch) { return record::batch_view::parse(batch.view()).value(); }

producer_id writer(std::int64_t number) { return record::transactional_producer_id(producer_id{number}); }

/// 'C' and 'A' are markers; any other letter is the key of a record.
tail_batch make(std::int64_t at, std::int64_t producer, char what, std::int16_t epoch = 0, std::int32_t number = 0) {
  record::batch_options options;
  options.producer_id = writer(producer);
  options.producer_epoch = producer_epoch{epoch};
  options.base_sequence = number;
  options.is_transactional = true;
  record::batch_builder builder{options};
  CHECK(builder.add(timestamp_ms{1}, std::string_view{&what, 1}, "v").has_value());
  auto data =
      what == 'C' || what == 'A'
          ? record::build_marker({options.producer_id, options.producer_epoch, what == 'C', number}, timestamp_ms{1})
          : builder.build();
  record::assign_offsets(data, offset{at}, leader_epoch{0});
  return {data, facts_of(view_of(data))};
}

/// A letter for each offset; '.' where nothing is left.
struct script {
  std::string letters;
  std::vector<std::int64_t> producers = std::vector<std::int64_t>(letters.size());

  static script drawn(random_source& random, int size) {
    script made;
    for (int i = 0; i < size; ++i) {
      made.letters += "abcCCA"[random.below(6)];
      made.producers.push_back(static_cast<std::int64_t>(random.below(3)));
    }
    return made;
  }

  std::int64_t size() const { return std::ssize(letters); }
  char letter(std::int64_t at) const { return at < size() ? letters[static_cast<std::size_t>(at)] : '?'; }
  std::int64_t producer(std::int64_t at) const { return producers[static_cast<std::size_t>(at)]; }
  bool is_record(std::int64_t at) const { return letter(at) >= 'a'; }

  /// size() if the record's transaction is open.
  std::int64_t marker_for(std::int64_t record) const {
    auto at = record;
    while (at < size() && (producer(at) != producer(record) || is_record(at) || letter(at) == '.'))
      ++at;
    return at;
  }

  std::vector<tail_batch> batches() const {
    std::vector<tail_batch> all;
    for (std::int64_t at = 0; at < size(); ++at)
      if (letter(at) != '.')
        all.push_back(make(at, producer(at), letter(at)));
    return all;
  }

  transaction_index index() const {
    transaction_index made;
    for (auto& batch : batches())
      made.append(batch.facts);
    return made;
  }

  script compacted(bool is_replicated, std::int64_t aged_end, std::int64_t replicated_end = 0,
                   std::vector<producer_id> active = {}) const {
    compaction_order order;
    order.replicated_end = offset{replicated_end};
    order.active_producers = std::move(active);
    order.aborted = index().aborted();
    order.has_markers = true;
    order.is_replicated = is_replicated;
    order.tombstones_end = offset{aged_end};
    compaction core{order, limits::mib, 1};
    auto stable = batches();
    std::erase_if(stable, [end = index().last_stable(offset{size()})](auto& one) { return one.facts.base >= end; });
    for (auto& batch : stable)
      core.learn(view_of(batch.data));
    auto after = *this;
    for (auto& batch : stable) {
      std::vector<bytes> out;
      core.rewrite(view_of(batch.data), batch.data, out);
      if (out.empty() || view_of(out.back()).record_count() == 0)
        after.letters[static_cast<std::size_t>(batch.facts.base.value())] = '.';
    }
    return after;
  }
};

partition_log log_of(std::vector<tail_batch> tail, partition_checkpoint checkpoint = {}) {
  log_options options;
  options.segment_bytes = 1;
  options.compacts = true;
  return partition_log{{}, options, {std::move(checkpoint), std::move(tail)}};
}

/// Flushes one batch. Returns the checkpoint as a restart reads it.
partition_checkpoint flush(partition_log& log) {
  auto state = log.next_flush(timestamp_ms{1}, true).value().checkpoint;
  log.on_flushed(flush_result{{}, state.flushed_end});
  auto read = decode_checkpoint(encode_checkpoint({{{topic_partition{}, state}}, {}, {}}));
  CAF_REQUIRE(read.value().partitions.at({}) == state);
  return state;
}

std::string verdict(const partition_log& log, const batch_facts& batch, bool v2) {
  auto checked = check_append(log.producers(), log.transactions(), batch, v2);
  return !checked ? std::string{name(checked.error().code)} : *checked ? "duplicate" : "append";
}

} // namespace

CAF_TEST(the index agrees with a scan at every offset also after encoding and truncation) {
  random_source random{1};
  auto log = script::drawn(random, 5'000);
  std::vector<char> raw;
  write_cursor out{raw};
  log.index().encode(out);
  read_cursor in{{raw.data(), raw.size()}};
  auto index = transaction_index::decode(in);
  CAF_REQUIRE(in.ok() && index == log.index());
  std::int64_t stable = 0;
  for (std::int64_t at = 0; at < log.size(); ++at) {
    while (stable < at && !(log.is_record(stable) && log.marker_for(stable) >= at))
      ++stable;
    CAF_REQUIRE_EQUAL(index.last_stable(offset{at}).value(), stable);
    auto aborted = index.aborted().overlapping(offset{at}, offset{at + 1});
    auto listed = std::ranges::count(aborted, writer(log.producer(at)), &record::aborted_transaction::producer);
    CAF_REQUIRE(!log.is_record(at) || listed == (log.letter(log.marker_for(at)) == 'A' ? 1 : 0));
    if (random.one_in(50)) {
      CAF_REQUIRE_EQUAL(index.as_of(offset{at}).last_stable(offset{at}).value(), stable);
      index.forget_aborts_below(offset{at});
      index.forget_commits_below(offset{at});
    }
  }
}

CAF_TEST(aborted records go at once and supersede nothing) {
  CAF_CHECK_EQUAL(script{"aCbCaAbCa"}.compacted(false, 0).letters, "aC.C.AbCa");
}

CAF_TEST(a marker goes once its records are gone and it has aged) {
  CAF_CHECK_EQUAL(script{"aC.C.A.C"}.compacted(false, 6).letters, "aC.....C");
  CAF_CHECK_EQUAL(script{"aC.C.C.A.A.C"}.compacted(true, 12).letters, "aC...C...A.C");
}

CAF_TEST(the last markers of an expired producer go once every replica has them) {
  const script log{"aC.C.C.A.A.C"};
  CAF_CHECK_EQUAL(log.compacted(true, 12, 12).letters, "aC..........");
  CAF_CHECK_EQUAL(log.compacted(true, 12, 11).letters, "aC.........C");
  CAF_CHECK_EQUAL(log.compacted(true, 11, 12).letters, "aC.........C");
  CAF_CHECK_EQUAL(log.compacted(true, 12, 12, {writer(0)}).letters, "aC...C...A.C");
}

CAF_TEST(a replica that was away learns the outcome of every record it holds) {
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    random_source random{seed};
    auto written = script::drawn(random, 60);
    auto leader = written.compacted(true, 0).compacted(true, 30).compacted(true, 60);
    for (std::size_t left_at = 0; left_at < written.letters.size(); ++left_at) {
      leader = leader.compacted(true, 60, static_cast<std::int64_t>(left_at));
      script replica{written.letters.substr(0, left_at) + leader.letters.substr(left_at), written.producers};
      for (std::int64_t at = 0; at < replica.size(); ++at)
        if (replica.is_record(at) && replica.letter(replica.marker_for(at)) != written.letter(written.marker_for(at)))
          CAF_FAIL(written.letters << " became " << replica.letters);
    }
    CAF_CHECK(std::ranges::count(leader.letters, 'C') < std::ranges::count(written.letters, 'C'));
  }
}

CAF_TEST(truncating a marker reopens its transaction) {
  auto log = log_of(script{"aCbA"}.batches());
  CAF_CHECK_EQUAL(log.last_stable(offset{4}).value(), 4);
  log.truncate(offset{3});
  CAF_CHECK_EQUAL(log.last_stable(offset{3}).value(), 2);
  CAF_CHECK(log.transactions().aborted().overlapping(offset{0}, offset{3}).empty());
}

CAF_TEST(an open transaction bounds compaction and outlives retention and producer expiry) {
  auto log = log_of(script{"aAbbb"}.batches());
  while (log.unflushed_bytes() > 0)
    flush(log);
  CAF_CHECK_EQUAL(log.next_compaction(timestamp_ms{2}, offset{5}).value().segments.back().end.value(), 2);
  CAF_REQUIRE(log.delete_records_before(offset{3}, offset{5}) && log.next_deletion(offset{5}));
  log.on_flushed(flush_result{{}, offset{5}});
  CAF_CHECK_EQUAL(log.last_stable(offset{5}).value(), 3);
  CAF_CHECK(log.transactions().aborted().overlapping(offset{0}, offset{5}).empty());
  log.expire_producers(timestamp_ms{1});
  log.expire_producers(timestamp_ms{1'000'000'000});
  CAF_CHECK_EQUAL(log.producers().size(), 1u);
}

CAF_TEST(a restart does not mistake the next epoch for a duplicate) {
  std::vector tail{make(0, 9, 'a'), make(1, 1, 'a'), make(2, 1, 'C', 1)};
  auto log = log_of(tail);
  auto restarted = log_of({tail[1], tail[2]}, flush(log));
  CAF_CHECK(restarted.transactions() == log.transactions());
  CAF_CHECK_EQUAL(verdict(restarted, make(3, 1, 'b', 1).facts, true), "append");
  CAF_CHECK_EQUAL(verdict(restarted, make(3, 1, 'b', 1, 1).facts, true), "out_of_order_sequence");
  CAF_CHECK_EQUAL(verdict(restarted, make(3, 1, 'b', 0, 1).facts, true), "invalid_producer_epoch");
}

CAF_TEST(late markers and plain batches cannot enter an open transaction) {
  auto log = log_of({make(0, 1, 'C', 1, 5), make(1, 1, 'a', 1)});
  CAF_CHECK_EQUAL(verdict(log, make(2, 1, 'C', 1, 5).facts, true), "invalid_producer_epoch");
  CAF_CHECK_EQUAL(verdict(log, make(2, 1, 'C', 1, 4).facts, false), "transaction_coordinator_fenced");
  CAF_CHECK_EQUAL(verdict(log, make(2, 1, 'C', 1, 5).facts, false), "append");
  auto plain = make(2, 1, 'a', 1, 1).facts;
  plain.part = transaction_part::none;
  CAF_CHECK_EQUAL(verdict(log, plain, false), "invalid_txn_state");
}

CAF_TEST(a transaction that spans a gap is not stable) {
  auto index = script{"aCb.cC"}.index();
  index.note_gap(offset{3});
  index.forget_commits_below(offset{6});
  CAF_CHECK_EQUAL(index.last_stable(offset{6}).value(), 2);
}

CAF_TEST(a flagged batch that the first release stored opens no transaction) {
  auto old = make(0, 7, 'a').data;
  record::set_producer(old, producer_id{7}, producer_epoch{0}, 0);
  tail_batch stored{old, facts_of(view_of(old))};
  auto log = log_of({stored});
  CAF_CHECK_EQUAL(log.last_stable(offset{1}).value(), 1);
  CAF_CHECK(!flush(log).transactions.is_used()); // which keeps the checkpoint's old format
  auto upgraded = log_of({stored, make(1, 7, 'b'), make(2, 7, 'A')});
  CAF_CHECK_EQUAL(upgraded.last_stable(offset{3}).value(), 3);
  CAF_CHECK(upgraded.transactions().aborted().overlapping(offset{0}, offset{1}).empty());
}

CAF_TEST(the checkpoint keeps its old format until there is a transaction) {
  auto version = [](const partition_checkpoint& state) {
    return load_be<std::int32_t>(encode_checkpoint({{{topic_partition{}, state}}, {}, {}}).data() + 8);
  };
  auto log = log_of(script{"a"}.batches());
  CAF_CHECK_EQUAL(version({}), 3);
  CAF_CHECK_EQUAL(version(flush(log)), 4);
}
