// What compaction leaves in a log for the sake of its backup.
#define CAF_SUITE backup_compaction
#include "caf/test/unit_test.hpp"

#include "tests/unit/actors/tiering/tiered_cluster.hpp"

#include <troupe/blocking.hpp>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

struct backed_up_topic : tiered_cluster {
  backed_up_topic() : tiered_cluster(3, "remote_object_bytes = 65536\n") {
    start();
    create("t", {{1, 2}},
           {{"cleanup.policy", "compact"},
            {"min.insync.replicas", "1"},
            {"delete.retention.ms", "100"},
            {"segment.ms", "100"},
            {"min.cleanable.dirty.ratio", "0"}});
  }

  void put(const std::string& key, std::optional<std::string> value) {
    producer writer{client()};
    writer.send("t", {.key = key, .value = std::move(value)});
    CAF_REQUIRE(writer.flush());
    runtime.advance(10s);
  }

  /// Keeps the cleaner busy for that long, and then counts the records of `key`.
  std::ptrdiff_t records_after(int seconds, const std::string& key) {
    for (; seconds > 0; seconds -= 10)
      put("other", "v");
    return std::ranges::count(keys("t"), key);
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(backup_compaction_tests, backed_up_topic)

CAF_TEST(the leader keeps a tombstone until the backup is rewritten without its values) {
  put("erased", "secret");
  put("erased", std::nullopt);
  runtime.advance(600s);
  store_faults().is_down = true;
  CAF_CHECK_EQUAL(records_after(150, "erased"), 1);
  store_faults().is_down = false;
  CAF_CHECK_EQUAL(records_after(450, "erased"), 0);
}

CAF_TEST(a follower keeps a tombstone that the backup lacks) {
  put("erased", "secret");
  runtime.advance(300s);
  store_faults().is_down = true;
  put("erased", std::nullopt);
  records_after(150, "erased");
  node(1).process.crash();
  CAF_REQUIRE(elects("t", 2));
  CAF_CHECK_EQUAL(records_after(0, "erased"), 1);
}

CAF_TEST(only a large log waits for uploads before compaction and at most for two intervals) {
  put("small", "old");
  put("small", "new");
  CAF_CHECK_EQUAL(records_after(50, "small"), 1);
  for (int i = 0; i < 6; ++i)
    put("filler" + std::to_string(i), std::string(60'000, 'v'));
  for (auto is_down : {false, true}) {
    runtime.advance(900s);
    store_faults().is_down = true;
    put("large", "old");
    put("large", "new");
    CAF_CHECK_GREATER(records_after(100, "large"), 1);
    store_faults().is_down = is_down;
    CAF_CHECK_EQUAL(records_after(is_down ? 500 : 250, "large"), 1);
  }
}

CAF_TEST_FIXTURE_SCOPE_END()
