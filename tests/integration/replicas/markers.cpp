// Transaction markers of expired producers in a replicated, compacted partition.
#define CAF_SUITE replica_markers
#include "runtime/record/batch_view.hpp"
#include "tests/integration/replicas/replica_workshop.hpp"

#include <spdlog/spdlog.h>

#include "caf/test/dsl.hpp" // last: its macros have everyday names

using namespace troupe;
using namespace std::chrono_literals;

namespace {

struct transactional_topic : replica_workshop {
  transactional_topic() : replica_workshop{3} {
    spdlog::set_level(spdlog::level::off);
    log_options.flush_ms = 1;
    log_options.producer_expiration_ms = 1'000;
    retention_check_interval_ms = 200;
    // Records carry now_ms(), and an empty batch its time of arrival. Segments roll only if both clocks agree.
    set_clock_back(std::chrono::milliseconds{neighbours_of(1).clock->wall().value() - now_ms()});
    for (int id : {1, 2, 3}) {
      crash(id);
      start(id);
    }
    make_topic({1, 2, 3}, {{"cleanup.policy", "compact"},
                           {"min.cleanable.dirty.ratio", "0"},
                           {"segment.ms", "100"},
                           {"delete.retention.ms", "100"}});
  }

  void take_down(int id) {
    crash(id);
    fence(id);
  }

  void bring_back(int id) {
    start(id);
    CAF_REQUIRE(pass_until([&] { return isr() == "1 2 3"; }));
  }

  /// Overwrites the key until producers have expired and every replica that runs has compacted several times.
  void age() {
    for (int i = 0; i < 10; ++i) {
      CAF_REQUIRE(put("key", "plain") >= 0);
      pass(500ms);
    }
  }

  int markers_at(int id) {
    auto count = 0;
    for (std::int64_t from = 0; from < counters(id).high_watermark.value();) {
      mail(id).fetched.clear();
      fetch_any(id, from);
      CAF_REQUIRE(pass_until([&] { return !mail(id).fetched.empty(); }));
      CAF_REQUIRE(!mail(id).fetched.back().batches.empty());
      for (const auto& slice : mail(id).fetched.back().batches) {
        record::batch_cursor batches{slice.view()};
        while (auto batch = batches.next()) {
          count += batch->is_control() ? 1 : 0;
          from = batch->next_offset().value();
        }
      }
    }
    return count;
  }

  bool has_open_transaction(int id) { return counters(id).last_stable.value() < counters(id).high_watermark.value(); }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(replica_marker_tests, transactional_topic)

CAF_TEST(a marker stays until the absent replica has it and then goes everywhere) {
  CAF_REQUIRE(put_in_transaction(1, "key") >= 0 && commit(1) >= 0 && put_in_transaction(2, "key") >= 0);
  take_down(3);
  CAF_REQUIRE(commit(2) >= 0);
  age();
  CAF_CHECK_EQUAL(markers_at(1), 1);
  CAF_CHECK_EQUAL(markers_at(2), 1);
  bring_back(3);
  age();
  for (int id : {1, 2, 3}) {
    CAF_CHECK_EQUAL(markers_at(id), 0);
    CAF_CHECK(!has_open_transaction(id));
  }
}

CAF_TEST(a replica that is added again does not wait for a marker that has gone) {
  CAF_REQUIRE(put_in_transaction(1, "key") >= 0);
  take_down(3);
  reassign({1, 2});
  CAF_REQUIRE(commit(1) >= 0);
  age();
  CAF_REQUIRE_EQUAL(markers_at(1), 0);
  reassign({1, 2, 3});
  bring_back(3);
  CAF_REQUIRE(put("key", "plain") >= 0);
  pass(100ms);
  CAF_CHECK(!has_open_transaction(3));
}

CAF_TEST_FIXTURE_SCOPE_END()
