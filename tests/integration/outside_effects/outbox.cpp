// A handler that keeps another system in step with its commits: committed(), run ids, outages and retire().
#define CAF_SUITE outbox
#include "caf/test/unit_test.hpp"

#include "actors/operations/actor/actor_deletion.hpp"
#include "actors/operations/actor/actor_reset.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/topology/actor_status.hpp"
#include "tests/support/check_contains.hpp"

#include <troupe/test_cluster.hpp>
#include <troupe/test_handler.hpp>

using namespace troupe;
using namespace std::chrono_literals;

namespace {

struct other_system {
  enum class state : std::uint8_t { up, down, misconfigured };

  void use() const {
    if (now == state::down)
      throw outage{"the archive is down", "while storing a secret"};
    if (now == state::misconfigured)
      throw needs_operator{"the archive has no folder; create it"};
  }

  state now = state::up;
  std::set<std::string> archived{};
  std::set<std::string> runs{};
  int closed = 0;
};

/// Stores each value, and archives it once that is committed. It holds back the value "held" until it retires.
struct archiver {
  static constexpr bool acts_exactly_once = true;
  static auto& rows(context& in, std::string_view store) { return in.store<std::string, std::string>(store); }

  void start(context& in) const {
    other->runs.insert(in.run_id());
    other->use();
  }
  void operator()(const message& input, context& in) {
    if (input.value() == "bad")
      refused.push_back(in.stored_input());
    else
      rows(in, input.value() == "held" ? "open" : "sealed").put(std::string{input.value()}, "");
  }
  void flush(context& in) {
    for (const auto& record : std::exchange(refused, {}))
      in.dead_letter(record, "it is bad");
  }
  void committed(context& in) const {
    rows(in, "sealed").for_each([&](const std::string& value, const std::string&) {
      other->use();
      other->archived.insert(value);
      rows(in, "sealed").erase(value);
    });
    in.report_gauge("archived", std::ssize(other->archived));
  }
  bool retire(context& in) const {
    other->use();
    if (rows(in, "open").get("held")) {
      rows(in, "open").erase("held");
      rows(in, "sealed").put("held", "");
      return false;
    }
    ++other->closed;
    return true;
  }

  other_system* other;
  std::vector<message> refused{};
};

struct has_other_system {
  other_system other;
};

class archive_cluster : public has_other_system, public testing::test_cluster {
public:
  explicit archive_cluster(int partitions = 1)
      : test_cluster({.topology = "topic = [{name = 'in', partitions = " + std::to_string(partitions)
                                  + "}, {name = 'dead'}]\n[[actor]]\nname = 'a'\ntype = 'archiver'\ninputs = ['in']\n"
                                    "dead_letter_topic = 'dead'\nrestart = 'never'\nguarantee = 'at-least-once'",
                      .actors = application{}.add("archiver", archiver{&other})}) {
    CAF_REQUIRE(run_until([&] { return std::ssize(other.runs) == partitions; }));
  }

  bool archives(const std::set<std::string>& values) {
    return run_until([&] { return other.archived == values; });
  }
  std::vector<worker::node_report> reports() { return admin_requests::list_workers(admin).value(); }
  std::string problems() { return strings::join(topology::actor_problems(reports()), "\n"); }
  result<std::string> remove(bool is_forced = false) {
    auto plan = operations::plan_actor_deletion(admin, "a", true).value();
    plan.is_forced = is_forced;
    return operations::run_actor_deletion(admin, plan);
  }

  admin_client admin{client()};
};

struct sends_too_late {
  void operator()(const message& /*input*/) const {}
  void committed(context& in) const { in.send("out", "key", "value"); }
};

} // namespace

CAF_TEST(committed sees only what a crash cannot take back) {
  archive_cluster cluster;
  auto slow = cluster.definition("a");
  slow.commit_interval_ms = 5'000;
  cluster.define(slow);
  cluster.advance(11s);
  cluster.write("in", {{"k", "one"}});
  cluster.advance(1s);
  CAF_CHECK(cluster.other.archived.empty());
  CAF_CHECK(cluster.archives({"one"}));
  CAF_CHECK(cluster.run_until([&] { return cluster.instances("a").at(0).gauges["archived"] == 1; }));
}

CAF_TEST(the run id survives a crash right after the start and changes with a reset) {
  archive_cluster cluster;
  cluster.power_cut("n1");
  cluster.start("n1");
  cluster.write("in", {{"k", "one"}});
  CAF_REQUIRE(cluster.archives({"one"}));
  CAF_CHECK_EQUAL(cluster.other.runs.size(), 1U);
  CAF_CHECK_EQUAL(cluster.other.runs.begin()->size(), 16U);
  CAF_REQUIRE(operations::reset_actor(cluster.admin, operations::plan_actor_reset(cluster.admin, "a", {}).value()));
  CAF_CHECK(cluster.run_until([&] { return cluster.other.runs.size() == 2; }));
}

CAF_TEST(a dead letter from flush names its record) {
  archive_cluster cluster;
  cluster.write("in", {{"k", "one"}, {"k", "bad"}, {"k", "two"}});
  CAF_REQUIRE(cluster.archives({"one", "two"}));
  const auto letters = cluster.records("dead");
  CAF_REQUIRE_EQUAL(letters.size(), 1U);
  CAF_CHECK(letters[0].header("troupe.origin.partition") == "0" && letters[0].header("troupe.origin.offset") == "1");
  CAF_CHECK(letters[0].header("troupe.error") == "it is bad");
}

CAF_TEST(an outage is a warning and a stop is a problem until its remedy) {
  archive_cluster cluster;
  cluster.other.now = other_system::state::down;
  cluster.write("in", {{"k", "one"}});
  cluster.advance(1s);
  const auto warnings = strings::join(topology::actor_warnings(cluster.reports(), cluster.definition("a"), 0), "\n");
  CHECK_CONTAINS(warnings, "the archive is down");
  CAF_CHECK(warnings.find("secret") == warnings.npos && cluster.problems().find("secret") == warnings.npos);
  CHECK_CONTAINS(cluster.instances("a").at(0).last_error, "while storing a secret");
  cluster.other.now = other_system::state::misconfigured;
  cluster.advance(15s);
  for (int look = 0; look < 40; ++look, cluster.advance(700ms))
    CHECK_CONTAINS(cluster.problems(), "cannot continue: the archive has no folder; create it");
  cluster.other.now = other_system::state::up;
  CAF_CHECK(cluster.run_until([&] { return cluster.problems().empty(); }));
  cluster.write("in", {{"k", "two"}});
  CAF_CHECK(cluster.archives({"one", "two"}));
}

CAF_TEST(a deletion waits until each instance has retired even if the actor is paused) {
  archive_cluster cluster{2};
  cluster.write("in", {{"k", "held"}, {"k", "one"}});
  CAF_REQUIRE(cluster.archives({"one"}));
  CAF_REQUIRE(admin_requests::control_actor(cluster.admin, "a", admin_requests::actor_control::pause));
  cluster.advance(1s);
  cluster.write("in", {{"k", "unread"}});
  CAF_CHECK(cluster.remove() == "");
  CAF_CHECK((cluster.other.archived == std::set<std::string>{"held", "one"}));
  CAF_CHECK_EQUAL(cluster.other.closed, 2);
  CAF_CHECK(!admin_requests::find_actor(cluster.admin, "a"));
}

CAF_TEST(a deletion fails with retire and leaves the actor running unless it is forced) {
  archive_cluster cluster;
  cluster.other.now = other_system::state::down;
  const auto refused = cluster.remove();
  CAF_REQUIRE(!refused);
  CHECK_CONTAINS(refused.error().detail, "the archive is down");
  CHECK_CONTAINS(refused.error().detail, "troupe actor delete a --force");
  cluster.other.now = other_system::state::up;
  cluster.write("in", {{"k", "one"}});
  CAF_CHECK(cluster.archives({"one"}));
  cluster.other.now = other_system::state::down;
  CHECK_CONTAINS(cluster.remove(true).value(), "the archive is down");
  CAF_CHECK(!admin_requests::find_actor(cluster.admin, "a"));
  CAF_CHECK_EQUAL(cluster.other.closed, 0);
}

CAF_TEST(a test_handler commits and restarts and retires) {
  other_system other;
  testing::test_handler actor{archiver{&other}, {.dead_letter_topic = "dead"}};
  for (const auto* value : {"one", "bad", "held"})
    actor.tell("k", value);
  CAF_CHECK(other.archived == std::set<std::string>{"one"} && actor.keys("sealed").empty());
  CAF_CHECK(actor.sent("dead").at(0).header("troupe.origin.offset") == "1");
  actor.restart();
  CAF_CHECK_EQUAL(other.runs.size(), 1U);
  actor.retire();
  CAF_CHECK(other.archived.contains("held") && other.closed == 1);
}

CAF_TEST(committed may not send) {
  std::string error;
  try {
    testing::test_handler{sends_too_late{}}.tell("k", "v");
  } catch (const std::logic_error& thrown) {
    error = thrown.what();
  }
  CHECK_CONTAINS(error, "committed() may not send");
}
