#define CAF_SUITE queues
#include "caf/test/unit_test.hpp"

#include "tests/integration/worker/shop.hpp"

#include <troupe/actor_handler.hpp>
#include <troupe/blocking.hpp>
#include <troupe/share_consumer.hpp>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

/// Sends "value=delivery count", and then does what the value says.
void obey(const message& input, context& context) {
  auto what = input.value();
  context.send("out", what, what == "huge" ? std::string(2 << 20, 'x') : encoded(input.delivery_count()));
  if (what == "boom" || (what == "flaky" && input.delivery_count() == 1))
    throw std::runtime_error{"exploded"};
  if (what == "later" && input.delivery_count() == 1)
    context.release();
  if (what == "reject")
    context.reject();
  if (what == "garbled")
    input.value<int>();
  if (what == "store")
    context.store<int, int>("s");
  if (what == "stop")
    context.stop();
}

/// On a first delivery, "quit" ends it, "hang" gets no response, and "slow" takes 40 s.
caf::behavior laborer(caf::event_based_actor* self) {
  auto pending = std::make_shared<caf::response_promise>();
  return {[=](const message& input, context& context) {
            *pending = self->make_response_promise();
            obey(input, context);
            auto what = input.delivery_count() == 1 ? input.value() : "";
            if (what == "quit")
              self->quit();
            else if (what != "hang")
              self->send(self, context, what == "slow" ? 40 : 0);
          },
          [=](context& context, int seconds) {
            context.renew();
            if (seconds > 0)
              self->delayed_send(self, 1s, context, seconds - 1);
            else
              pending->deliver(true);
          }};
}

struct queue_shop : shop {
  explicit queue_shop(const shop_options& options = {obey}) : shop(options) {
    actor.mode = actor_mode::queue;
    actor.dead_letter_topic = "dead";
  }

  void submit(const lines& values) {
    std::vector<std::pair<std::string, std::string>> all;
    for (const auto& value : values)
      all.emplace_back(value, value);
    write("in", all);
  }

  /// The default is far below the lock duration and the session timeout.
  bool finishes(std::int64_t count, std::chrono::seconds limit = 5s) {
    auto is_finished = [&] {
      advance(190ms);
      std::int64_t sum = 0;
      for (auto positions = admin.share_offsets("a").value(); auto [partition, at] : positions["in"])
        sum += at.start.value();
      return sum == count;
    };
    auto began = now();
    return run_until(is_finished, limit) && now() - began <= limit;
  }

  lines sorted(const std::string& topic) {
    auto all = contents(topic);
    std::ranges::sort(all);
    return all;
  }

  job work(handler_type handler = obey) const { return client().work({"a", {"in"}}, std::move(handler)); }
};

} // namespace

CAF_TEST(returning accepts and failing releases) {
  queue_shop cluster;
  cluster.submit({"a", "b", "c", "flaky", "boom", "d", "later", "reject", "garbled", "huge"});
  auto workers = cluster.client().work({"a", {"in"}, 2, "dead", 3}, obey);
  CAF_REQUIRE(cluster.finishes(10, 8s)); // with the pauses before the second and third runs
  CAF_CHECK_EQUAL(cluster.sorted("out"),
                  (lines{"a=1", "b=1", "c=1", "d=1", "flaky=2", "later=1", "later=2", "reject=1"}));
  std::map<std::string, std::string> deliveries;
  for (const auto& letter : cluster.records("dead"))
    deliveries[letter.key<std::string>()] += letter.header("__dlq.errors.delivery.count").value();
  CAF_CHECK((deliveries == decltype(deliveries){{"boom", "3"}, {"garbled", "1"}, {"huge", "3"}, {"reject", "1"}}));
  auto status = workers.status();
  CAF_CHECK_EQUAL(status.at(0).handled + status.at(1).handled, 6u);
  CAF_CHECK_EQUAL(status.at(0).dead_letters + status.at(1).dead_letters, 4u);
  CAF_CHECK_EQUAL(cluster.admin.describe_group("a").value().members.size(), 2u);
  CAF_CHECK(workers.stop());
  CAF_CHECK(cluster.admin.describe_group("a").value().state == "Empty");
}

CAF_TEST(a failing job is retried with pauses for half an hour and then kept) {
  for (auto is_placed : {false, true}) {
    int runs = 0;
    auto failing = [&runs](const message&, context& context) {
      ++runs;
      context.release();
    };
    queue_shop cluster{{failing}};
    cluster.submit({"poison"});
    std::optional<job> workers;
    if (is_placed)
      cluster.place([](auto& actor) { actor.dead_letter_topic.clear(); });
    else
      workers = cluster.work(failing);
    CAF_REQUIRE(cluster.run_until([&] { return runs > 0; }));
    cluster.advance(10s);
    CAF_CHECK_EQUAL(runs, 4);
    cluster.advance(30min);
    CAF_CHECK(!cluster.admin.describe_topic("a-failed"));
    cluster.advance(8min);
    CAF_CHECK_EQUAL(runs, 43);
    CAF_CHECK_EQUAL(cluster.contents("a-failed"), lines{"poison=poison"});
  }
}

CAF_TEST(an actor that drops its max_attempts takes the limit from its group) {
  queue_shop cluster;
  cluster.place([](auto& actor) { actor.max_attempts = 3; });
  cluster.submit({"boom"});
  CAF_REQUIRE(cluster.finishes(1, 10s));
  cluster.place([](auto& actor) { actor.max_attempts = {}; });
  cluster.advance(5s);
  cluster.submit({"boom"});
  cluster.advance(1min);
  CAF_CHECK_EQUAL(cluster.contents("dead"), lines{"boom=boom"});
}

CAF_TEST(a slow record keeps its lock and holds up no other) {
  queue_shop cluster{{actor_handler(laborer)}};
  cluster.submit({"a", "b", "slow", "c", "quit", "hang", "d"});
  cluster.place([](auto& actor) { actor.instances = 2, actor.handler_timeout_ms = 2'000; });
  cluster.advance(8s);
  CAF_CHECK_EQUAL(cluster.contents("out").size(), 6u);
  CAF_CHECK(cluster.admin.share_offsets("a").value()["in"][partition_id{0}].lag == 1);
  cluster.advance(30s);
  CAF_REQUIRE(cluster.finishes(7));
  auto out = cluster.sorted("out");
  CAF_CHECK_EQUAL(lines(out.begin() + 4, out.end()), (lines{"hang=2", "quit=2", "slow=1"}));
}

CAF_TEST(the end of a worker or of its consumer releases its records at once) {
  for (auto kills_consumer : {false, true}) {
    queue_shop cluster;
    cluster.submit({"accepted", "held", "free"});
    CAF_REQUIRE(cluster.admin.alter_share_offsets("a", {{"in", {{partition_id{0}, offset{0}}}}}));
    const auto& access = cluster.client().access();
    auto hoarder = access.system().spawn([]() -> caf::behavior {
      return {[](const client::records_acquired& got) {
        caf::anon_send(got.from, client::acknowledge_records{{{got.records.at(0).id}}});
      }};
    });
    auto consumer = client::spawn_share_consumer(access.system(), access, {.group_id = "a", .topic_pattern = "i."},
                                                 caf::actor_cast<client::share_worker>(hoarder))
                        .value();
    caf::anon_send(consumer, client::acquire_records{2});
    CAF_REQUIRE(cluster.finishes(1));
    auto workers = cluster.work();
    cluster.advance(1s);
    CAF_CHECK_EQUAL(cluster.contents("out"), lines{"free=1"});
    caf::anon_send_exit(kills_consumer ? caf::actor_cast<caf::actor>(consumer) : hoarder, caf::exit_reason::kill);
    cluster.advance(100ms);
    CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"free=1", "held=2"}));
    CAF_CHECK_EQUAL(cluster.admin.describe_group("a").value().members.size(), 1u);
    caf::anon_send_exit(hoarder, caf::exit_reason::kill);
  }
}

CAF_TEST(records are accepted only after flush) {
  struct buffering {
    int* flushes;
    std::vector<int> buffer{};
    void operator()(const message& input) { buffer.push_back(input.value<int>()); }
    void flush(context& context) {
      if (++*flushes == 1)
        throw std::runtime_error{"disk full"};
      for (auto number : std::exchange(buffer, {}))
        context.send("out", number, "");
    }
  };
  int flushes = 0;
  queue_shop cluster{{buffering{&flushes}}};
  cluster.submit({"1", "2", "3", "4", "?", "5"});
  cluster.place();
  CAF_REQUIRE(cluster.finishes(6));
  CAF_CHECK_EQUAL(cluster.sorted("out"), (lines{"1=", "2=", "3=", "4=", "5="}));
  CAF_CHECK_EQUAL(cluster.contents("dead"), lines{"?=?"});
}

CAF_TEST(stopping workers handle what their last fetches acquire) {
  queue_shop cluster;
  cluster.place([](auto& actor) { actor.instances = 6; });
  cluster.submit({"first"});
  CAF_REQUIRE(cluster.finishes(1));
  cluster.place([](auto& actor) { actor.paused = true; });
  cluster.submit({"last"});
  CAF_REQUIRE(cluster.reaches(instance_state::paused));
  cluster.place([](auto& actor) { actor.paused = false, actor.instances = 2; });
  CAF_CHECK(cluster.reaches(instance_state::running, 2) && cluster.finishes(2));
  CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"first=1", "last=1"}));
}

CAF_TEST(instances move off a failed node and no record is lost) {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    queue_shop cluster{{actor_handler(laborer), "{count = 3}", 3, seed}};
    cluster.place([](auto& actor) { actor.instances = 3; });
    CAF_REQUIRE(cluster.run_until([&] { return std::ranges::is_permutation(cluster.places(), cluster.nodes()); }));
    cluster.advance(6s); // until each member has one partition
    auto victim = "n" + encoded(seed);
    for (int i = 0; i < 30; ++i) {
      cluster.submit({encoded(i)});
      if (i == 10)
        seed == 2 ? cluster.freeze(victim) : cluster.power_cut(victim);
    }
    CAF_CHECK(cluster.finishes(30, 15s));
    CAF_CHECK(cluster.run_until(
        [&] { return std::ssize(cluster.places()) - std::ranges::count(cluster.places(), victim) == 3; }));
    std::set<int> handled;
    for (const auto& one : cluster.records("out"))
      handled.insert(one.key<int>());
    CAF_CHECK_EQUAL(handled.size(), 30u);
  }
}

CAF_TEST(a job ends with the cause of its failure) {
  queue_shop cluster;
  auto fails_with = [&](queue_subscription what, std::string_view text) {
    auto outcome = cluster.client().work(std::move(what), obey).wait(1min);
    return !outcome && outcome.error().detail.find(text) != std::string::npos;
  };
  cluster.submit({"stop", "store"});
  CAF_CHECK(cluster.work().wait(1min));
  CAF_CHECK(
      fails_with({.group = "a", .topics = {"in"}, .max_restarts = 0}, "in-0 offset 1: a queue worker has no stores"));
  CAF_CHECK(cluster.finishes(1));
  CAF_CHECK(fails_with({}, "a queue needs both"));
  CAF_CHECK(fails_with({"a", {"in"}, 0}, "workers: 0 is not between"));
  CAF_CHECK(fails_with({"a", {"typo"}}, "topic 'typo' does not exist"));
  CAF_CHECK(fails_with({"a", {"in"}, 1, "", 20}, "group.share.max.delivery.count.limit"));
  CAF_REQUIRE(cluster.admin.commit_offsets("classic", {{"in", {{partition_id{0}, offset{0}}}}}));
  CAF_CHECK(fails_with({"classic", {"in"}}, "not a share group"));
  auto rejecting = [](const message&, context& context) { context.reject(); };
  auto outcome = cluster.client().consume({.topics = {"in"}, .max_restarts = 0}, rejecting).wait(1min);
  CAF_CHECK(!outcome && outcome.error().detail.ends_with("can release or reject it"));
}
