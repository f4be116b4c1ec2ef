#define CAF_SUITE share_deliveries
#include "caf/test/unit_test.hpp"

#include "runtime/record/thin_batch.hpp"
#include "tests/unit/runtime/share/share_rig.hpp"

using namespace troupe;
using enum share::acknowledge_type;
constexpr auto accepted = share::acknowledge_type::accept; // not the system call

CAF_TEST_FIXTURE_SCOPE(delivery_tests, share::share_rig)

CAF_TEST(a renewal restarts the lock) {
  append(2);
  fetch();
  run(20'000);
  CAF_CHECK(acknowledge(0, 0, renew) == errc::none);
  run(29'999);
  CAF_CHECK_EQUAL(fetch("b"), "1-1#2");
  run(1);
  CAF_CHECK_EQUAL(fetch("b"), "0-0#2");
  config.allows_renewal = false;
  CAF_CHECK(acknowledge(0, 0, renew, "b") == errc::invalid_record_state);
}

CAF_TEST(the delay doubles up to its maximum and survives a failover) {
  config.backoff_ms = 100;
  config.backoff_max_ms = 300;
  append(1);
  fetch();
  for (auto count = 2; auto delay_ms : {100, 200, 300}) {
    acknowledge(0, 0, release);
    if (count == 3)
      fail_over();
    fetch("a", 1'000);
    run(delay_ms - 1);
    CAF_CHECK_EQUAL(acquired(), "waits");
    run(1);
    CAF_CHECK_EQUAL(acquired(), "0-0#" + std::to_string(count++));
  }
}

CAF_TEST(a record that crashes its workers fails alone) {
  config.dead_letter_topic = "dead";
  append(8);
  for (const std::string expected : {"0-7#1", "0-7#2", "0-7#3", "0-3#4", "0-0#5"}) {
    CAF_CHECK_EQUAL(fetch(), expected);
    ask({.member = "a", .closes = true});
  }
  CAF_CHECK_EQUAL(letters, 1);
  CAF_CHECK_EQUAL(fetch(), "1-1#5");
}

CAF_TEST(with a limit of one delivery no record is fetched ahead) {
  config.delivery_limit = 1;
  append(8);
  CAF_CHECK_EQUAL(fetch(), "0-0#1");
}

CAF_TEST(dead letters survive a failover and are split to fit) {
  config.dead_letter_topic = "dead";
  letters_per_batch = 0;
  append(3);
  fetch();
  acknowledge(0, 2, reject);
  fail_over();
  letters_per_batch = 1;
  CAF_CHECK_EQUAL(fetch(), "");
  CAF_CHECK_EQUAL(letters, 3);
}

CAF_TEST(a letter has the error of the last run of its job if that fits) {
  auto has = [&](std::string_view text) { return last_letters.find(text) != std::string::npos; };
  auto fail_job = [&](std::int64_t at, share::acknowledge_type type, const std::string& cause) {
    ask({"a", {{offset{at}, offset{at}, type, cause}}});
  };
  config.dead_letter_topic = "dead";
  append(3);
  fetch();
  fail_job(0, share::acknowledge_type::release, "the first run");
  fetch();
  fail_job(0, share::acknowledge_type::reject, "the second run");
  CAF_CHECK(letters == 1 && has("the second run") && !has("the first run"));
  fail_job(1, share::acknowledge_type::reject, "");
  CAF_CHECK(letters == 2 && !has("__dlq.errors.cause"));
  letter_max_bytes = last_letters.size();
  fail_job(2, share::acknowledge_type::reject, "too long");
  CAF_CHECK(letters == 3 && !has("__dlq.errors.cause"));
}

CAF_TEST(the lock limit counts unfinished records) {
  config.record_locks_max = 100;
  append(2'000);
  CAF_CHECK_EQUAL(fetch(), "0-99#1");
  for (auto next = 100; next < 1'000; next += 99) {
    CAF_CHECK_EQUAL(fetch(), "");
    acknowledge(next - 99, next - 1, accepted);
    CAF_CHECK_EQUAL(fetch(), std::to_string(next) + "-" + std::to_string(next + 98) + "#1");
  }
  CAF_CHECK_LESS(stored_state().runs.size(), 10u);
  fail_over();
  CAF_CHECK_EQUAL(fetch(), "0-0#1 991-1089#1");
}

CAF_TEST(failures are counted once and survive a failover) {
  config.delivery_limit = 1;
  postpones = true; // so that one fetch gets all records
  append(6);
  fetch();
  acknowledge(0, 0, reject);
  acknowledge(1, 2, release);
  config.dead_letter_topic = "dead";
  letters_per_batch = 0;
  acknowledge(3, 5, reject);
  fail_over();
  letters_per_batch = 3;
  fetch();
  const auto totals = share::failures_of(stored_state());
  CAF_CHECK(totals.failed == 6 && totals.discarded == 3 && totals.discarded_at == now.wall && letters == 3);
}

CAF_TEST(a member can close without using up deliveries) {
  config.delivery_limit = 2;
  append(2);
  fetch();
  acknowledge(0, 0, release);
  fetch();
  ask({.member = "a", .closes = true, .undoes_deliveries = true});
  CAF_CHECK_EQUAL(fetch("b"), "0-0#2 1-1#1");
}

CAF_TEST(a group that reads uncommitted records still gets only committed replays) {
  const producer_id other{6};
  const producer_id replay{7};
  append(1, other);
  append(record::build_marker({other, producer_epoch{0}, false, 0}, now.wall));
  append(2, replay, {{"troupe.replay", "g t 1"}});
  append(1, other);
  log.last_stable = offset{2};
  CAF_CHECK_EQUAL(fetch(), "0-0#1");
  acknowledge(0, 0, release);
  CAF_CHECK_EQUAL(fetch(), "0-0#2");
  CAF_CHECK_EQUAL(fetch(), "");
  for (auto producer : {replay, other})
    append(record::build_marker({producer, producer_epoch{0}, false, 0}, now.wall));
  log.aborted = {{replay, offset{2}}, {other, offset{4}}};
  append(2, replay, {{"troupe.replay", "g t 2"}});
  append(record::build_marker({replay, producer_epoch{0}, true, 0}, now.wall));
  CAF_CHECK_EQUAL(fetch(), "4-4#1 7-8#1");
}

CAF_TEST(the byte limits apply to whole batches) {
  append(1);
  append(1);
  max_bytes = 1;
  CAF_CHECK_EQUAL(fetch(), "0-0#1");
  max_bytes = min_bytes = 1'000;
  CAF_CHECK_EQUAL(fetch("a", 500), "waits");
  append(1);
  run(500);
  CAF_CHECK_EQUAL(acquired(), "1-2#1");
}

CAF_TEST(markers and aborted and open transactions are withheld) {
  config.reads_committed = true;
  const producer_id producer{7};
  for (auto commits : {false, true}) {
    append(2, producer);
    append(record::build_marker({producer, producer_epoch{0}, commits, 0}, now.wall));
  }
  append(1, producer);
  log.last_stable = offset{6};
  log.aborted = {{producer, offset{0}}};
  CAF_CHECK_EQUAL(fetch(), "3-4#1");
  CAF_CHECK_EQUAL(replies[last].batches.size(), 1u);
}

CAF_TEST(deleted and compacted offsets are skipped) {
  append(4);
  fetch();
  acknowledge(1, 3, release);
  log.log_start = offset{3};
  log.high_watermark = offset{1'000'000};
  append(1);
  CAF_CHECK_EQUAL(fetch(), "3-3#2 1000000-1000000#1");
  CAF_CHECK(acknowledge(0, 0, accepted) == errc::none && acknowledge(3, 3, accepted) == errc::none);
  CAF_CHECK_EQUAL(lost, 2u + 999'996u); // the deleted and the compacted ones, but not the locked one
}

CAF_TEST(lost records are counted once and survive a failover) {
  append(2);
  config.stores_spent_and_lost = false;
  log.log_start = offset{1};
  fetch();
  CAF_CHECK(lost == 1 && stored_state().runs.empty()); // as release 0.8.0 reads it
  config.stores_spent_and_lost = true;
  acknowledge(1, 1, gap); // compaction has left the batch, but not this record
  append(record::empty_batch(offset{0}, offset{2}, leader_epoch{0}));
  append(record::build_marker({producer_id{7}, producer_epoch{0}, true, 0}, now.wall));
  fetch();
  fail_over();
  fetch();
  const auto totals = share::failures_of(stored_state());
  CAF_CHECK(lost == 5 && totals.lost == 4 && totals.lost_at == now.wall);
}

CAF_TEST(a member gets a valid batch with only its own records) {
  for (const auto codec : {record::compression::none, record::compression::gzip, record::compression::zstd}) {
    record::batch_builder builder;
    builder.options().compression = codec;
    std::map<offset, std::string> values;
    for (auto at = log.high_watermark; at < log.high_watermark + 100; ++at) {
      while (values[at].size() < 1'000)
        values[at] += std::to_string(random.next());
      CAF_REQUIRE(builder.add(now.wall, "key", values[at]));
    }
    append(builder.build());
    for (const auto count : {1, 3, 96}) {
      max_records = count;
      fetch();
      const auto& sent = replies[last].batches.at(0);
      const auto batch = record::batch_view::parse(sent.view()).value();
      CAF_CHECK(batch.crc_ok() && batch.size() == sent.size() && batch.compression() == codec);
      CAF_CHECK_EQUAL(batch.record_count(), count == 96 ? 100 : count);
      CAF_CHECK_LESS(std::ssize(sent), 1'150 * count);
      record::decompression_budget budget;
      auto records = record::batch_records::open(batch, budget);
      auto expected = count == 96 ? batch.base_offset() : replies[last].acquired.at(0).first;
      for (; const auto one = records->next(); ++expected)
        CAF_REQUIRE(records->offset_of(*one) == expected && one->value == values.at(expected));
    }
  }
}

CAF_TEST(a batch is decompressed once and released with its last record) {
  const auto allowed = allowance->load();
  append(200);
  max_records = 1;
  fetch();
  CAF_CHECK_LESS(allowance->load(), allowed);
  log.slices[0].mutable_data()[log.slices[0].size() - 2] ^= 1; // a second reading would find this
  for (auto left = 199; left > 0; --left) {
    fetch();
    const auto sent = record::batch_view::parse(replies[last].batches.at(0).view()).value();
    CAF_REQUIRE(sent.crc_ok() && sent.record_count() == 1);
  }
  CAF_CHECK_EQUAL(allowance->load(), allowed);
}

CAF_TEST(a batch beyond the allowance is thinned without being kept) {
  *allowance = 100;
  append(200);
  max_records = 1;
  fetch();
  CAF_CHECK_EQUAL(record::batch_view::parse(replies[last].batches.at(0).view())->record_count(), 1);
  CAF_CHECK_EQUAL(allowance->load(), 100);
}

CAF_TEST(a corrupt batch gets no new checksum) {
  append(200);
  log.slices[0].mutable_data()[log.slices[0].size() - 2] ^= 1;
  max_records = 1;
  fetch();
  CAF_CHECK(!record::batch_view::parse(replies[last].batches.at(0).view())->crc_ok());
}

CAF_TEST(a released or dead record that cannot be read holds up no other) {
  config.dead_letter_topic = "dead";
  for (const auto verdict : {release, reject})
    for (const auto error : {errc::none, errc::io_error}) {
      const auto at = log.high_watermark.value();
      append(1);
      fetch();
      local_start = log.high_watermark;
      store_error = error;
      acknowledge(at, at, verdict);
      CAF_CHECK_EQUAL(fetch("a", 500).empty() ? "" : acquired(),
                      verdict == release && error != errc::none ? "" : "waits");
      append(1);
      run(100);
      if (acquired().empty())
        fetch();
      CAF_CHECK_EQUAL(acquired(), std::to_string(at + 1) + "-" + std::to_string(at + 1) + "#1");
      reads = 0;
      fetch("a", 1'000);
      run(1'000);
      CAF_CHECK_LESS(reads, 50);
      local_start = offset{0};
      run(100);
      CAF_CHECK_EQUAL(fetch(), verdict == release ? std::to_string(at) + "-" + std::to_string(at) + "#2" : "");
      acknowledge(at, at + 1, accepted);
      CAF_CHECK(stored_state().start == log.high_watermark);
    }
  CAF_CHECK_EQUAL(letters, 2);
}

CAF_TEST(a fetch can make a partition without a start begin at its first record) {
  append(2);
  for (const auto asks : {true, false}) {
    CAF_REQUIRE(serve(coordinator::alter_share_offsets{{{partition, no_offset}}}).has_value());
    fail_over();
    starts_at_earliest = asks;
    CAF_CHECK_EQUAL(fetch(), asks ? "0-1#1" : "");
  }
}

CAF_TEST(a worker starts at the first record unless the group sets its start) {
  append(2);
  defaults_to_earliest = true;
  for (const auto has_own_start : {false, true}) {
    CAF_REQUIRE(serve(coordinator::alter_share_offsets{{{partition, no_offset}}}).has_value());
    fail_over();
    config.has_own_start = has_own_start;
    CAF_CHECK_EQUAL(fetch(), has_own_start ? "" : "0-1#1");
  }
}

CAF_TEST(a start that was set beyond the log stays until the log reaches it) {
  for (const auto start : {INT64_MAX, std::int64_t{7}}) {
    CAF_REQUIRE(serve(coordinator::alter_share_offsets{{{partition, offset{start}}}}).has_value());
    for (int round = 0; round < 3; ++round) {
      fail_over();
      fetch("a", 500);
      append(1);
      run(500);
      CAF_CHECK_EQUAL(acquired(), "");
    }
  }
  fetch("a", 500);
  append(3);
  run();
  CAF_CHECK_EQUAL(acquired(), "7-8#1");
}

CAF_TEST(the start moves back if the log loses its end) {
  append(2);
  fetch();
  acknowledge(0, 1, accepted);
  log = {errc::none, offset{0}, offset{0}, offset{0}};
  fail_over();
  fetch("a", 500);
  append(1);
  run(500);
  CAF_CHECK_EQUAL(acquired(), "0-0#1");
}

CAF_TEST(nothing is confirmed without the coordinator) {
  append(1);
  fetch();
  is_coordinator_up = false;
  CAF_CHECK(acknowledge(0, 0, accepted) == errc::busy);
  run(share::stall_max_ms);
  CAF_CHECK(replies.at(last).acknowledged == errc::timed_out);
}

CAF_TEST(a former leader neither delivers nor confirms) {
  append(2);
  max_records = 1;
  fetch();
  auto former = fail_over();
  fetch("b");
  core = former;
  CAF_CHECK_EQUAL(fetch(), "");
  CAF_CHECK(replies[last].code == errc::not_leader);
  core = former;
  CAF_CHECK(acknowledge(0, 0, accepted) == errc::not_leader);
}

CAF_TEST(a reset fences the running owner) {
  append(2);
  fetch();
  CAF_REQUIRE(serve(coordinator::alter_share_offsets{{{partition, offset{1}}}}).has_value());
  CAF_CHECK(acknowledge(0, 1, accepted) == errc::invalid_record_state);
  run(100);
  CAF_CHECK_EQUAL(fetch(), "1-1#1");
}

CAF_TEST(in a random run no record has two holders) {
  struct lock {
    std::string holder;
    std::int64_t until_ms = 0;
    int deliveries = 0;
  };
  std::map<std::int64_t, lock> model;
  for (int step = 0; step < 1'500; ++step) {
    auto member = std::to_string(random.below(3));
    if (random.one_in(10))
      append(5);
    run(static_cast<std::int64_t>(random.below(8'000)));
    max_records = 1 + static_cast<std::int64_t>(random.below(4));
    fetch(member);
    for (const auto& range : replies.at(last).acquired)
      for (auto at = range.first.value(); at <= range.last.value(); ++at) {
        CAF_REQUIRE(model[at].until_ms <= now.ms && model[at].deliveries + 1 == range.deliveries);
        model[at] = {member, now.ms + config.lock_ms, range.deliveries};
      }
    for (auto& [at, one] : model)
      if (one.until_ms > now.ms && one.holder == member && random.one_in(2)) {
        auto type = random.one_in(2) ? accepted : release;
        CAF_REQUIRE(acknowledge(at, at, type, "other") == errc::invalid_record_state);
        CAF_REQUIRE(acknowledge(at, at, type, member) == errc::none);
        one = {{}, type == accepted ? INT64_MAX : 0, one.deliveries};
      }
  }
  CAF_CHECK_GREATER(model.size(), 500u);
}

CAF_TEST_FIXTURE_SCOPE_END()
