#define CAF_SUITE rescale_plan
#include "caf/test/unit_test.hpp"

#include "runtime/worker/rescale/rescale_plan.hpp"

#include "runtime/worker/placement/homes.hpp"
#include "runtime/worker/state/sized_text.hpp"
#include "tests/support/check_contains.hpp"

using namespace troupe;
using namespace troupe::worker;

namespace {

std::vector<changelog_rows> rescaled(std::vector<changelog_rows> state, const rescale_choices& choices) {
  const auto plan = plan_rescale(state, choices).value();
  state.resize(static_cast<std::size_t>(choices.instances));
  for (const auto& [instance, key, value] : plan.writes)
    if (auto& rows = state.at(static_cast<std::size_t>(instance)); value)
      rows[key] = *value;
    else
      rows.erase(key);
  return state;
}

} // namespace

CAF_TEST(every row of a key moves with it) {
  const std::string key = "ada";
  const auto home = static_cast<std::size_t>(home_of(key, 5));
  CAF_REQUIRE(home != 0);
  changelog_rows owned;
  for (const std::string table :
       {"state", "troupe.binary", "carts", "__troupe.expiry.carts", "__troupe.timer", "__troupe.event-timer"})
    owned[(table + "/").append(key)] = table;
  for (const std::string table :
       {"named-timer", "named-event-timer", "request", "call", "result", "window.w", "join.j"})
    owned[("__troupe." + table + "/").append(sized(key, "more"))] = table;
  const changelog_rows common{{"__troupe.version/state", "2"}, {"__troupe.idle/", "w"}, {"__troupe.homes/count", "5"}};
  const changelog_rows staying{{"totals/ada", "1"}, {"__troupe.expiry.totals/ada", "t"}, {"__troupe.reply/ada", "r"}};
  std::vector<changelog_rows> before{owned};
  before[0].insert(common.begin(), common.end());
  before[0].insert(staying.begin(), staying.end());
  std::vector<changelog_rows> expected(5, common);
  for (auto& rows : expected)
    rows["__troupe.homes/forwarded"] = "";
  expected[0].insert(staying.begin(), staying.end());
  expected[home].insert(owned.begin(), owned.end());
  const rescale_choices choices{5, {"carts"}, {"totals"}};
  CAF_CHECK(rescaled(before, choices) == expected);
  CAF_CHECK(plan_rescale(expected, choices).value().writes.empty());
  CHECK_CONTAINS(plan_rescale(before, {5}).error().detail, "keys of the records: carts, totals");
}

CAF_TEST(no window closes on unread input and none opens again) {
  std::vector<changelog_rows> state(2);
  append_time(state[0]["__troupe.watermark/"], 900);
  append_time(state[1]["__troupe.watermark/"], 100);
  state.resize(5); // an interrupted rescale has grown the changelog
  state = rescaled(state, {.instances = 5, .former_instances = 2});
  CAF_CHECK(plan_rescale(state, {.instances = 5, .former_instances = 2}).value().writes.empty());
  for (const auto& rows : rescaled(state, {7})) {
    state_store stores{0};
    for (const auto& [key, value] : rows)
      CAF_REQUIRE(stores.restore(key, value));
    CAF_CHECK(has_forwarded(stores) && read_time(rows.at("__troupe.watermark/")) == 100);
    for (const auto* key : {"a", "b", "c", "d", "e", "f"})
      CAF_CHECK_EQUAL(watermark_floor_ms(stores, key), home_of(key, 2) == 0 ? 900 : 100);
  }
}

CAF_TEST(equal states of a key are still two) {
  const std::vector<changelog_rows> split{{{"state/ada", "5"}}, {{"state/ada", "5"}}};
  CHECK_CONTAINS(plan_rescale(split, {3}).error().detail, "'ada' in state: instance 0 has '5', instance 1 has '5'");
  CAF_CHECK(!plan_rescale(split, {.instances = 3, .kept = {{"ada", 2}}}));
  CAF_CHECK(plan_rescale(split, {.instances = 3, .kept = {{"ada", 1}}}).value().discarded_rows == 1);
}

CAF_TEST(state of two versions is not mixed) {
  CHECK_CONTAINS(plan_rescale({{{"__troupe.version/state", "2"}}, {{"state/ada", "1"}}}, {3}).error().detail,
                 "versions 1 and 2");
}
