#define CAF_SUITE uploads
#include "caf/test/unit_test.hpp"

#include "tests/unit/runtime/tier/tier_rig.hpp"

using namespace troupe;
using namespace troupe::tier;

CAF_TEST_FIXTURE_SCOPE(uploads_tests, tier_rig)

CAF_TEST(a record is in the store within the interval) {
  for (int wait_ms : {0, 130, 899, 901, 2'500}) {
    pass(wait_ms);
    write(1);
    pass(options.upload_interval_ms);
    CAF_CHECK(state().end == log.log_end());
    CAF_CHECK(keys(".head").contains(head_key(folder(), state())));
  }
  CAF_CHECK(store_equals_log());
}

CAF_TEST(a full object does not wait and the rest does) {
  pass(10);
  write(150);
  pass(100);
  CAF_CHECK_EQUAL(keys(".data").size(), 2u);
  CAF_CHECK(state().end < log.log_end());
  CAF_CHECK(current().report().pending_since_ms.has_value());
  goal.is_urgent = true;
  pass(1'000);
  CAF_CHECK(state().end == log.log_end());
  CAF_CHECK(!current().report().pending_since_ms);
}

CAF_TEST(an idle partition sends no request) {
  write(1);
  settle();
  auto before = bucket.counters();
  pass(options.sweep_interval_ms());
  CAF_CHECK_EQUAL(bucket.counters().puts, before.puts);
  CAF_CHECK_LESS_OR_EQUAL(bucket.counters().lists, before.lists + 1);
}

CAF_TEST(an open transaction holds uploads back) {
  write(3);
  write_in_transaction(1, 100);
  pass(5'000);
  CAF_CHECK(state().end == offset{6});
  CAF_CHECK_GREATER_OR_EQUAL(current().report().lag_ms(time_ms()), 5'000);
  CAF_CHECK_GREATER(current().report().pending_bytes, 20'000u);
  end_transaction(1, true);
  pass(1'000);
  CAF_CHECK(state().end == log.log_end());
}

CAF_TEST(the metadata and the manifest stay small as objects accumulate) {
  options.page_objects = 16;
  write(1);
  pass(1'000);
  auto snapshot_bytes = metadata::encode_snapshot(image()).size();
  for (int i = 0; i < 320; ++i) {
    write(1);
    pass(1'000);
  }
  CAF_CHECK_EQUAL(keys(".data").size(), 321u);
  CAF_CHECK_LESS_OR_EQUAL(metadata::encode_snapshot(image()).size(), snapshot_bytes + 3); // digits of the nonce
  CAF_CHECK_LESS(current().known_manifest()->parts.size(), 40u);
  CAF_CHECK(store_equals_log());
}

CAF_TEST(leadership moves away and back during an upload) {
  bucket.faults.latency_min_ms = bucket.faults.latency_max_ms = 50;
  for (int moment_ms = 0; moment_ms < 400; moment_ms += 20) {
    write(70);
    pass(moment_ms);
    elect_other();
    pass(moment_ms / 2);
    elect_other();
    pass(300);
    CAF_CHECK(is_restorable());
    while (leaders.size() > 1 && moment_ms % 100 == 0)
      leaders.pop_front();
  }
  pass(20'000);
  leaders.erase(leaders.begin(), std::prev(leaders.end()));
  settle();
  CAF_CHECK(state().end == log.log_end());
  CAF_CHECK(store_equals_log());
  CAF_CHECK(keys() == reachable());
}

CAF_TEST(a deposed leader removes nothing of its successor) {
  write(200);
  pass(1'000);
  elect_other();
  write(200);
  settle();
  CAF_CHECK(state().end == log.log_end());
  CAF_CHECK(is_restorable());
  CAF_CHECK(store_equals_log());
}

CAF_TEST(a put that is never answered is given up and its object removed) {
  pass(100);
  bucket.faults.unanswered_put_one_in = 1;
  write(10);
  pass(40'000);
  CAF_CHECK(!state().has_records());
  CAF_CHECK(!current().report().problem.empty());
  bucket.faults.unanswered_put_one_in = 0;
  settle();
  CAF_CHECK(state().end == log.log_end());
  CAF_CHECK(current().report().problem.empty());
  CAF_CHECK(keys() == reachable());
}

CAF_TEST(a commit is repeated until the controller has it) {
  pass(100);
  is_controller_down = true;
  write(10);
  settle();
  CAF_CHECK_EQUAL(keys(".data").size(), 1u);
  is_controller_down = false;
  pass(1'100);
  CAF_CHECK(state().end == log.log_end());
  CAF_CHECK(store_equals_log());
}

CAF_TEST(an eager partition does not wait for the interval) {
  goal.kind = metadata::tier_kind::backup;
  goal.is_eager = true;
  pass(100);
  write(1);
  pass(20);
  CAF_CHECK(state().end == log.log_end());
}

CAF_TEST(the manifest lists the transactions whose markers lie above the end) {
  write_in_transaction(1, 1);
  write_in_transaction(2, 1);
  write_in_transaction(3, 1);
  end_transaction(3, false);
  write_in_transaction(4, 1);
  end_transaction(1, true);
  end_transaction(2, false);
  pass(2'000);
  auto stored = [&] { return decode_manifest(bucket.objects().at(state().manifest).view()).value(); };
  CAF_CHECK(stored().unfinished
            == (std::vector<unfinished_transaction>{{transactional(1), producer_epoch{0}, offset{0}, true},
                                                    {transactional(2), producer_epoch{0}, offset{2}, false}}));
  end_transaction(4, true);
  pass(2'000);
  CAF_CHECK(stored().unfinished.empty());
}

CAF_TEST(a backlog of several objects enters a backup in one commit) {
  goal.kind = metadata::tier_kind::backup;
  pass(100);
  write(1'000);
  while (!state().has_records())
    pass(1);
  CAF_CHECK(keys(".data").size() > 1);
  CAF_CHECK(state().end == log.log_end());
}

CAF_TEST(aborted records that compaction removes during an upload stay aborted in the backup) {
  for (int moment = 0; moment < 8; ++moment) {
    tier_rig rig;
    rig.goal.kind = metadata::tier_kind::backup;
    rig.pass(1'000);
    rig.write_in_transaction(1, 1);
    rig.end_transaction(1, false);
    rig.write(100);
    rig.goal.is_eager = true;
    rig.also_advance = [&rig, steps = moment]() mutable {
      if (steps-- == 0) {
        rig.compact_oldest_segment();
        rig.batches.erase(rig.batches.begin());
      }
      return INT64_MAX;
    };
    while (!rig.state().has_records())
      rig.pass(1);
    auto listed = decode_manifest(rig.bucket.objects().at(rig.state().manifest).view()).value();
    const auto& first = listed.parts.front();
    auto data = rig.bucket.objects().at(listed.key_of(first)).view();
    auto aborted = decode_footer(data.substr(first.data_bytes), first).value().aborted;
    CAF_CHECK(record::batch_view::parse(data)->is_control() || !aborted.overlapping(offset{0}, offset{2}).empty());
  }
}

CAF_TEST(a backup is written again after compaction or the loss of its manifest) {
  goal.kind = metadata::tier_kind::backup;
  write(100);
  pass(1'000);
  write(100);
  settle();
  auto first = keys(".data");
  CAF_CHECK(state().end == log.log_end());
  bucket.drop(state().manifest);
  leaders.clear();
  elect_other();
  settle();
  CAF_CHECK(store_equals_log());
  CAF_CHECK(keys() == reachable());
  auto second = keys(".data");
  CAF_CHECK(!second.contains(*first.begin()));
  compact_oldest_segment();
  settle();
  CAF_CHECK(!keys(".data").contains(*second.begin()));
  CAF_CHECK(store_equals_log());
  CAF_CHECK(keys() == reachable());
}

CAF_TEST_FIXTURE_SCOPE_END()
