#define CAF_SUITE journal_replay
#include "caf/test/unit_test.hpp"

#include "runtime/storage/journal/journal_replay.hpp"
#include "tests/unit/runtime/storage/log/log_workshop.hpp"

#include <string>

using namespace troupe;
using namespace troupe::storage;
using namespace troupe::test;

namespace {

/// A log that starts at 60, as the checkpoint says, while its journal is replayed.
class replay {
public:
  explicit replay(int flushed_end) {
    found_.checkpoint.log_start = offset{60};
    found_.checkpoint.flushed_end = offset{flushed_end};
  }

  replay& batch(int base, int end) {
    auto made = make_batch({.base = base, .count = end - base});
    return add({log_partition(0), made.facts.base, made.facts.end(), made.data, {}});
  }
  replay& cut(int end) { return add({log_partition(0), offset{end}, offset{end}, {}, {}}); }

  /// Where it starts and ends, and what there is to say of it.
  std::string outcome() {
    auto missing = tail_.complete(log_partition(0), found_);
    auto end = found_.tail.empty() ? found_.checkpoint.flushed_end : found_.tail.back().facts.end();
    auto text = std::to_string(found_.checkpoint.log_start.value()) + " to " + std::to_string(end.value());
    if (found_.begins_at)
      text += ", begins anew at " + std::to_string(found_.begins_at->value());
    return missing ? text + ", damaged" : text;
  }

private:
  replay& add(const journal_entry& entry) {
    CAF_CHECK(tail_.add(entry, found_.checkpoint.flushed_end));
    return *this;
  }

  recovered_partition found_;
  journal_tail tail_;
};

} // namespace

CAF_TEST(a log that was cut to within its first batch begins anew at its start) {
  CAF_CHECK_EQUAL(replay{50}.batch(50, 58).batch(58, 66).outcome(), "60 to 66");
  CAF_CHECK_EQUAL(replay{50}.batch(50, 58).batch(58, 66).cut(60).outcome(), "58 to 58, begins anew at 60");
}

CAF_TEST(a log that was to begin below its start does so if nothing is left) {
  CAF_CHECK_EQUAL(replay{50}.batch(50, 66).cut(20).outcome(), "50 to 50, begins anew at 20");
  CAF_CHECK_EQUAL(replay{60}.batch(60, 66).cut(20).outcome(), "60 to 60, begins anew at 20");
  CAF_CHECK_EQUAL(replay{70}.batch(70, 80).cut(20).outcome(), "60 to 70"); // it is compared again
}

CAF_TEST(a log that has begun anew stays as it is) {
  CAF_CHECK_EQUAL(replay{60}.batch(40, 50).cut(60).outcome(), "60 to 60");
  CAF_CHECK_EQUAL(replay{60}.cut(60).batch(60, 66).outcome(), "60 to 66");
}

CAF_TEST(records that are missing without a cut are damage) {
  CAF_CHECK_EQUAL(replay{50}.batch(50, 58).outcome(), "58 to 58, begins anew at 60, damaged");
}
