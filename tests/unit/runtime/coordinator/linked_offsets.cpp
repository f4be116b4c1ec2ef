#define CAF_SUITE linked_offsets
#include "caf/test/unit_test.hpp"

#include "tests/unit/runtime/coordinator/group_story.hpp"

using namespace troupe;
using namespace troupe::coordinator;

namespace {

struct mirrored_story : group_story {
  mirrored_story() { cluster().mirrors["t"] = timestamp_ms{0}; }

  std::string copy(std::int64_t at, std::int64_t version = 5, const std::string& topic = "t") {
    commit_offsets what;
    what.offsets.push_back({{topic, 0}, offset{at}, no_leader_epoch, {}});
    what.link_version = version;
    return ask_code(what);
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(linked, mirrored_story)

CAF_TEST(a link stops at the first commit of the group itself) {
  CAF_CHECK_EQUAL(copy(7), "none");
  fail_over();
  CAF_CHECK_EQUAL(copy(3), "none");
  hold(true);
  commit("", -1, 20);
  CAF_CHECK_EQUAL(copy(9), "busy");
  settle();
  hold(false);
  fail_over();
  CAF_CHECK_EQUAL(copy(9), "group_not_empty");
  CAF_CHECK_EQUAL(committed(), 20);
}

CAF_TEST(a link leaves a group with members alone) {
  stable(1);
  CAF_CHECK_EQUAL(copy(7), "group_not_empty");
}

CAF_TEST(a failback overwrites what was committed before it) {
  commit("", -1, 20);
  pass(1);
  cluster().mirrors["t"] = now().wall;
  cluster().mirrors["new"] = timestamp_ms{0};
  CAF_CHECK_EQUAL(copy(1, 5, "new"), "none");
  CAF_CHECK_EQUAL(copy(7), "none");
}

CAF_TEST(a failback overwrites a commit that a wrong clock has dated ahead) {
  cluster().cut = {now().wall + 3'600'000, offset{100}}; // which dates the commit
  commit("", -1, 20);
  cluster().mirrors["t"] = now().wall;
  cluster().cut = {now().wall, offset{10}};
  CAF_CHECK_EQUAL(copy(7), "none");
  commit("", -1, 9);
  CAF_CHECK_EQUAL(copy(8), "group_not_empty");
}

CAF_TEST(logical time orders commits and failbacks while the clock stands still) {
  auto prune = [this] { forget([](const auto&, const auto&) { return true; }); };
  commit("", -1, 150); // before there was a link
  for (const std::int64_t failback : {1, 2}) {
    cluster().mirrors["t"] = cluster().logical_now = timestamp_ms{(std::int64_t{1} << 62) + failback};
    cluster().cut = {cluster().logical_now, offset{100}};
    prune();
    CAF_CHECK_EQUAL(committed(), 100);
    CAF_CHECK_EQUAL(copy(120), "none");
    commit("", -1, 150);
    fail_over();
    prune();
    CAF_CHECK_EQUAL(copy(130), "group_not_empty");
    CAF_CHECK_EQUAL(committed(), 150);
  }
}

CAF_TEST(an offset beyond a cut goes back to it and can still be copied) {
  auto prune = [this] { forget([](const auto&, const auto&) { return true; }); };
  commit("", -1, 150);
  pass(1);
  cluster().mirrors["t"] = now().wall;
  cluster().cut = {now().wall, offset{100}};
  prune();
  fail_over();
  CAF_CHECK_EQUAL(committed(), 100);
  CAF_CHECK_EQUAL(copy(170), "none");
  prune();
  CAF_CHECK_EQUAL(committed(), 170);
}

CAF_TEST(a commit after a cut stays although the clock of the controller is ahead) {
  cluster().cut = {timestamp_ms{now().wall.value() + 60'000}, offset{100}};
  CAF_CHECK_EQUAL(copy(170), "none");
  forget([](const auto&, const auto&) { return true; });
  CAF_CHECK_EQUAL(committed(), 170);
}

CAF_TEST(a commit from before a failback for a topic that is no mirror does not stop the link) {
  commit("", -1, 20);
  pass(1);
  cluster().mirrors = {{"failed-back", now().wall}, {"new", timestamp_ms{0}}};
  CAF_CHECK_EQUAL(copy(7, 5, "failed-back"), "none");
  CAF_CHECK_EQUAL(copy(1, 5, "new"), "none");
}

CAF_TEST(a link deletes only what it has copied) {
  copy(7);
  CAF_CHECK_EQUAL(copy(-1), "none");
  fail_over();
  CAF_CHECK_EQUAL(committed(), -1);
  commit("", -1, 20);
  CAF_CHECK_EQUAL(copy(-1), "group_not_empty");
  pass(1);
  cluster().mirrors["t"] = now().wall;
  CAF_CHECK_EQUAL(copy(-1), "none");
  CAF_CHECK_EQUAL(committed(), 20);
}

CAF_TEST(a late commit of a link is refused) {
  copy(7, 6);
  CAF_CHECK_EQUAL(copy(3, 5), "busy");
  cluster().mirrors.clear();
  CAF_CHECK_EQUAL(copy(3, 9), "unknown_topic_or_partition");
  CAF_CHECK_EQUAL(committed(), 7);
}

CAF_TEST(copied offsets expire only after the promotion) {
  copy(7);
  auto retention_ms = group_settings{}.offsets_retention_ms;
  pass(2 * retention_ms);
  CAF_CHECK_EQUAL(committed(), 7);
  cluster().mirrors.clear();
  pass(retention_ms);
  CAF_CHECK_EQUAL(committed(), -1);
}

CAF_TEST_FIXTURE_SCOPE_END()
