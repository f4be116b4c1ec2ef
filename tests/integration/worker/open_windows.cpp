#define CAF_SUITE open_windows
#include "caf/test/unit_test.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/topology/actor_status.hpp"
#include "runtime/worker/asks/state_read.hpp"
#include "runtime/worker/time/time_rows.hpp"
#include "runtime/worker/time/window_table.hpp"

#include <troupe/test_handler.hpp>

using namespace troupe;
using namespace std::chrono_literals;

namespace {

struct revenue {
  windows<int> cents{"cents", tumbling{1s}};

  void operator()(const message& sale, context& in) const {
    cents.update(sale, in, [&](int& sum) { sum += in.table<std::string, int>("prices").get(sale.key()).value(); });
  }
  static void closed(const window& done, context& in) { in.tell("auditor", done.key(), done.value()); }
};

} // namespace

CAF_TEST(pages of any size list each open window once) {
  worker::state_store stores{1 << 20};
  std::multiset<std::string> expected;
  for (const std::string name : {"b", "a", "ab"})
    for (const auto* key : {"", "x", "xy"})
      for (const auto time_ms : {5, 25}) {
        const auto value = *expected.insert(name + ' ' + key + std::to_string(time_ms));
        worker::window_table table{stores.table(std::string{worker::window_table_prefix} + name), {10, 10, 0}};
        CAF_REQUIRE(table.add(key, time_ms, 0, [&](const auto&) { return value; }).value());
      }
  for (const auto limit : {1, 2, 7, 100}) {
    wire::read_actor_request request{
        .kind = wire::actor_read::scan, .store = std::string{worker::open_windows_store}, .limit = limit};
    std::multiset<std::string> found;
    do {
      const auto page = worker::read_stores(stores, request);
      for (const auto& row : page.rows)
        found.emplace(worker::parse_window({worker::window_key_in(row.key.view()), row.value.view()}).value);
      request.from = page.next_key;
    } while (request.from && found.size() <= expected.size());
    CAF_CHECK(found == expected);
  }
}

CAF_TEST(a wait becomes a warning after a minute) {
  const worker::node_report report{
      .instances = {{.actor = "a", .waits_for = "actor 'parser'", .waits_since_ms = 1'000}}};
  CAF_CHECK(topology::actor_warnings({report}, {.name = "a"}, 60'999).empty());
  CAF_CHECK(topology::actor_warnings({report}, {.name = "a"}, 61'000)
                .at(0)
                .starts_with("actor a has waited for actor 'parser'"));
}

CAF_TEST(a test handler takes an unsorted import with a table) {
  testing::test_handler handler{revenue{},
                                {.inputs = {"sales"}, .outputs = {"audit"}, .tables = {"prices"}},
                                {.is_import = true, .actors = {{.name = "auditor", .inputs = {"audit"}}}}};
  handler.handle("prices", {"tea", "3"});
  for (const auto time_ms : {9'000, 1'000, 1'500})
    handler.handle("sales", {"tea", "", {}, time_ms});
  CAF_CHECK(handler.sent("audit").empty());
  handler.close_windows();
  CAF_CHECK_EQUAL(strings::join(handler.sent("audit"), " ", [](const message& one) { return one.value(); }), "6 3");
}
