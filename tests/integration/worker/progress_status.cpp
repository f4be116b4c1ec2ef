// What `troupe status` and the metrics say about actors that run, but get nowhere.
#define CAF_SUITE progress_status
#include "caf/test/unit_test.hpp"

#include "actors/operations/actor/actor_moves.hpp"
#include "actors/operations/actor/actor_replay.hpp"
#include "actors/operations/cluster_status.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/metrics/text.hpp"
#include "runtime/monitoring/actor_metrics.hpp"
#include "runtime/worker/placement/homes.hpp"
#include "tests/integration/worker/shop.hpp"
#include "tests/support/check_contains.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

bool is_service_down = false;

void need_service(bool waits) {
  if (is_service_down && waits)
    throw retry_later{"the service is down"};
  if (is_service_down)
    throw std::runtime_error{"the service is down"};
}

struct dependent {
  void operator()(const message& input, context& in) const {
    const auto word = input.value();
    if (word == "wait" || word == "fail")
      need_service(word == "wait");
    else if (word == "timer")
      in.schedule_named("reminder", 1s);
    else if (word == "call")
      in.call("post", "", {.deadline = 90s});
    else if (word.starts_with("window"))
      windows<int>{"counts", tumbling{1s}, {.idle = 1s, .late = word == "window" ? "" : "out"}}.update(
          input, in, [](int& count) { ++count; });
    else
      in.send("out", input.key(), word);
  }
  static void expired(const timer& due) { need_service(due.key() == "patient"); }
  static void closed(const window& /*done*/) { need_service(false); }
};

struct watched : shop {
  watched()
      : shop({application{}
                  .add_entity<dependent>("t")
                  .add_task("post", [](const std::string&, const attempt&) { need_service(false); })
                  .types()
                  .at("t")}) {
    is_service_down = true;
    place([](auto& definition) { definition.dead_letter_topic = "dead"; });
  }

  std::string status_after(std::chrono::milliseconds time) {
    advance(time);
    const auto status = operations::read_cluster_status(admin).value();
    return strings::join(status.actor_problems, "", [](const auto& text) { return "problem: " + text; })
           + strings::join(status.warnings, "");
  }

  std::string metrics_text() const {
    monitoring::actor_metrics counted;
    metadata::actor_table defined;
    metadata::actor_table::editor{defined}.set("a", to_configs(actor));
    counted.define(defined);
    counted.update({instances("a").at(0)});
    std::string text;
    metrics::text_sink sink{text};
    counted.collect(sink);
    return text;
  }
};

} // namespace

CAF_TEST(an instance with lag is a problem after a minute without progress) {
  watched cluster;
  CAF_CHECK_EQUAL(cluster.status_after(80s), "");
  cluster.write("in", {{"bob", "1"}, {"ada", "wait"}, {"bob", "2"}});
  CAF_CHECK_EQUAL(cluster.status_after(55s), "");
  const auto said = cluster.status_after(20s);
  CHECK_CONTAINS(said, "problem: actor a: instance 0 has made no progress at in-0 offset 1");
  CHECK_CONTAINS(said, "retrying later: the handler has asked for a retry");
  CAF_CHECK(said.find("the service is down") == said.npos);
  CHECK_CONTAINS(cluster.instances("a").at(0).last_error, "the service is down");
  CHECK_CONTAINS(cluster.metrics_text(), "stalled{actor=\"a\"} 1");
  is_service_down = false;
  CAF_CHECK_EQUAL(cluster.status_after(15s), "");
}

CAF_TEST(a long handler timeout and a pause are no stall) {
  watched cluster;
  cluster.place([](auto& actor) { actor.handler_timeout_ms = 120'000; });
  cluster.write("in", {{"ada", "wait"}});
  CAF_CHECK_EQUAL(cluster.status_after(90s), "");
  cluster.place([](auto& actor) { actor.paused = true; });
  CAF_CHECK_EQUAL(cluster.status_after(90s), "");
}

CAF_TEST(failing calls and waiting keys are reported after a minute) {
  watched cluster;
  cluster.write("in", {{"ada", "call"}, {"patient", "timer"}});
  CAF_CHECK_EQUAL(cluster.status_after(50s), "");
  CHECK_CONTAINS(cluster.status_after(15s),
                 "has calls that keep failing (1): task post, attempt 10 (`troupe actor describe` shows more");
  CAF_CHECK_EQUAL(cluster.instances("a").at(0).call_error, "task post, attempt 10: the service is down");
  CHECK_CONTAINS(cluster.status_after(0s), "has keys that keep waiting for a retry (1)");
  CHECK_CONTAINS(cluster.metrics_text(), "calls_failing{actor=\"a\"} 1");
  CHECK_CONTAINS(cluster.metrics_text(), "waiting_keys{actor=\"a\"} 1");
  CHECK_CONTAINS(cluster.status_after(30s), "has given up calls at their deadline (1)");
  CHECK_CONTAINS(cluster.metrics_text(), "calls_expired_total{actor=\"a\"} 1");
  is_service_down = false;
  cluster.place([](auto& actor) { ++actor.restart_epoch; });
  CAF_CHECK_EQUAL(cluster.status_after(15s), "");
}

CAF_TEST(late records are reported unless they go to a late topic) {
  watched cluster;
  is_service_down = false;
  cluster.write("in", {{"ada", "window"}});
  producer writer{cluster.client()};
  writer.send("in", {.key = "ada", .value = "window with a late topic", .timestamp = 1});
  CAF_CHECK_EQUAL(cluster.status_after(3s), "");
  writer.send("in", {.key = "ada", .value = "window", .timestamp = 1});
  CHECK_CONTAINS(cluster.status_after(1s), "has dead letters");
  cluster.place([](auto& actor) { actor.late_records = actor_late_records::drop; });
  writer.send("in", {.key = "ada", .value = "window", .timestamp = 1});
  CHECK_CONTAINS(cluster.status_after(3s), "has dropped late records (1)");
  CHECK_CONTAINS(cluster.metrics_text(), "late_records_dropped_total{actor=\"a\"} 1");
}

CAF_TEST(every kind of dead letter is reported until the replay) {
  watched cluster;
  for (const std::string kind : {"fail", "timer", "window", "ask"}) {
    is_service_down = true;
    if (kind == "ask")
      CAF_CHECK(!cluster.client().ask("a", "ada", "fail"));
    else
      cluster.write("in", {{"ada", kind}});
    CHECK_CONTAINS(kind + cluster.status_after(8s), kind + "actor a has dead letters");
    is_service_down = false;
    CAF_REQUIRE(operations::replay_dead_letters(cluster.admin, "a", false));
    CAF_CHECK_EQUAL(cluster.status_after(2s), "");
  }
}

CAF_TEST(newer input waits for the backlog of a rescale however long that takes) {
  watched cluster;
  std::string key = "k";
  while (worker::home_of(key, 2) == 0)
    key += "k";
  std::string staying = "s";
  while (worker::home_of(staying, 2) == 1)
    staying += "s";
  cluster.write("in", {{staying, "wait"}, {key, "1"}, {key, "2"}});
  CAF_REQUIRE(cluster.reports("the service is down"));
  CAF_CHECK_EQUAL(operations::rescale_actor(cluster.admin, "a", {2}).value().backlog, 3);
  cluster.write("in", {{key, "3"}});
  CHECK_CONTAINS(cluster.status_after(80s), "has a backlog from before its rescale (3)");
  CAF_CHECK(cluster.instances("a").at(0).stalled_input && !cluster.instances("a").at(1).stalled_input);
  is_service_down = false;
  CAF_CHECK_EQUAL(cluster.status_after(15s), "");
  CAF_CHECK_EQUAL(cluster.contents("out"), (lines{key + "=1", key + "=2", key + "=3"}));
}
