// One shard and its groups on a partition that the test controls, with the actors running in a seeded order.
#define CAF_SUITE group_actors
#include "caf/test/unit_test.hpp"

#include "actors/coordinator/group_coordinator.hpp"
#include "runtime/metadata/records.hpp"
#include "runtime/record/transaction_marker.hpp"

#include <caf/scheduler/test_coordinator.hpp>
#include <spdlog/spdlog.h>

using namespace troupe;
using namespace std::chrono_literals;

namespace {

struct deterministic_config : caf::actor_system_config {
  deterministic_config() { set("scheduler.policy", caf::atom("testing")); }
};

struct shard_rig : clock_port {
  explicit shard_rig(std::uint64_t seed = 1) : random(seed) {
    spdlog::set_level(spdlog::level::off);
    client = system.spawn([this](group_client::pointer self) -> group_client::behavior_type {
      return {[this, self](group_reply& m) {
        answered_by = caf::actor_cast<caf::actor>(self->current_sender());
        replies[m.tag.request] = std::move(m);
      }};
    });
    partition = system.spawn([this](partition_actor::pointer) -> partition_actor::behavior_type {
      return {[this](append_request& m) {
                held.push_back(std::move(m));
                if (!is_holding)
                  commit_held();
              },
              [this](fetch_request& m) { read(m); }, [](list_offset_request&) {},
              [this](epoch_end_request& m) {
                caf::anon_send(m.reply_to, epoch_end_reply{m.tag, errc::none, {}, end});
              }};
    });
    restart_shard();
  }
  ~shard_rig() override {
    for (const auto& actor : {shard.address(), partition.address(), client.address()})
      caf::anon_send_exit(actor, caf::exit_reason::kill);
    run();
    scheduler.clock().cancel_all();
  }

  timestamp_ms wall() const override { return timestamp_ms{0}; }
  std::int64_t monotonic_ns() const override { return scheduler.clock().now().time_since_epoch() / 1ns; }

  void restart_shard(const caf::actor_addr& host = {}) {
    caf::anon_send(shard, shard_lost{});
    const std::vector<metadata::record> topics{metadata::topic_record{"t", topic_id{{1}}}};
    auto image = metadata::apply(metadata::metadata_image::empty(), topics, metadata::metadata_version{1})->image;
    group_coordinator_settings settings{host, 0, partition, {}, image,
                                        {},   1, this,      {}, std::make_shared<coordinator_metrics>()};
    routes = settings.routes;
    shard = system.spawn(group_coordinator, std::move(settings));
    run();
  }

  void run(std::size_t steps = SIZE_MAX) {
    for (auto& jobs = scheduler.jobs; steps > 0 && !jobs.empty(); --steps) {
      std::swap(jobs.front(), jobs[random.below(jobs.size())]);
      scheduler.run_once();
    }
  }
  void kill(const caf::actor& actor) {
    caf::anon_send_exit(actor, caf::exit_reason::kill);
    run();
    scheduler.advance_time(1s);
    run();
  }

  // --- the partition ---
  void store(bytes batch) {
    record::assign_offsets(batch, end, {});
    auto next = record::batch_view::parse(batch.view())->next_offset();
    log[std::exchange(end, next)] = std::move(batch);
    if (auto reader = std::exchange(parked, {}))
      caf::anon_send(reader->reply_to, fetch_wakeup{reader->tag});
  }
  void commit_held() {
    for (auto& request : std::exchange(held, {})) {
      caf::anon_send(request.reply_to, append_reply{request.tag, errc::none, end, {}, {}, {}, {}});
      store(request.batch);
    }
  }
  void read(const fetch_request& request) {
    fetch_reply reply;
    reply.tag = request.tag;
    reply.high_watermark = end;
    for (auto batch = log.lower_bound(request.from); batch != log.end(); ++batch)
      reply.batches.push_back(batch->second);
    if (reply.batches.empty())
      parked = request;
    caf::anon_send(request.reply_to, std::move(reply));
  }

  // --- clients ---
  std::uint64_t send(coordinator::group_command what, const std::string& group = "g") {
    routes->send({{++last, 0}, group, std::move(what), client}, shard);
    return last;
  }
  const group_reply& await(std::uint64_t request) {
    run();
    return replies.at(request);
  }
  std::uint64_t beat(int epoch, const std::string& group = "g") {
    return send(
        coordinator::consumer_heartbeat{
            {"m", {}}, epoch, {}, {}, {}, 1'000, {}, "", {}, coordinator::partition_set{}, {}},
        group);
  }
  caf::actor actor_after(std::uint64_t request) {
    CAF_REQUIRE(await(request).code == errc::none);
    return answered_by;
  }
  std::uint64_t commit(std::int64_t at) {
    return send(coordinator::commit_offsets{{"m", {}}, 1, {{{"t", 0}, offset{at}, {}, ""}}, -1, {}, true});
  }
  void commit_in_transaction(std::int64_t at) {
    send(coordinator::commit_offsets{{}, -1, {{{"t", 0}, offset{at}, {}, ""}}, -1, {{"id", producer_id{7}, {}}}});
  }
  void mark(bool commits) { store(record::build_marker({producer_id{7}, {}, commits, 0}, wall())); }
  std::uint64_t fetch() { return send(coordinator::fetch_offsets{{{{"t", 0}}}, true}); }
  /// -2: unstable.
  std::int64_t fetched(std::uint64_t request) {
    const auto& one = std::get<coordinator::fetch_offsets_reply>(await(request).what).offsets.at(0);
    return one.is_unstable ? -2 : one.at.value();
  }

  random_source random;
  deterministic_config config;
  caf::actor_system system{config};
  caf::scheduler::test_coordinator& scheduler = static_cast<caf::scheduler::test_coordinator&>(system.scheduler());
  group_client client;
  partition_actor partition;
  group_coordinator_actor shard;
  std::shared_ptr<group_routes> routes;
  std::map<offset, bytes> log;
  offset end{0};
  std::vector<append_request> held;
  bool is_holding = false;
  std::optional<fetch_request> parked;
  std::map<std::uint64_t, group_reply> replies;
  caf::actor answered_by;
  std::uint64_t last = 0;
};

} // namespace

CAF_TEST(killing one group disturbs no other and loses no commit) {
  shard_rig rig;
  auto victim = rig.actor_after(rig.beat(0));
  auto other = rig.actor_after(rig.beat(0, "other"));
  rig.is_holding = true;
  auto in_flight = rig.commit(7);
  rig.run();
  rig.kill(victim);
  CAF_CHECK(rig.await(in_flight).code == errc::not_coordinator);
  auto fetch = rig.fetch();
  CAF_CHECK(rig.actor_after(rig.beat(1, "other")) == other);
  CAF_CHECK(!rig.replies.contains(fetch));
  rig.commit_held();
  CAF_CHECK_EQUAL(rig.fetched(fetch), 7);
  CAF_CHECK(rig.actor_after(rig.beat(1)) != victim);
}

CAF_TEST(a request in the mailbox of a killed group is answered) {
  shard_rig rig;
  caf::anon_send_exit(rig.actor_after(rig.beat(0)), caf::exit_reason::kill);
  CAF_CHECK(rig.await(rig.beat(1)).code == errc::not_coordinator);
}

CAF_TEST(a heartbeat runs only its group and the client) {
  shard_rig rig;
  rig.await(rig.beat(0));
  auto request = rig.beat(1);
  for (auto& jobs = rig.scheduler.jobs; !jobs.empty(); rig.scheduler.run_once())
    CAF_CHECK(dynamic_cast<caf::abstract_actor*>(jobs.front())->id() != rig.shard.id());
  CAF_CHECK(rig.replies.at(request).code == errc::none);
}

CAF_TEST(a shard stops if its host was destroyed before it started) {
  shard_rig rig;
  auto host = rig.system.spawn([] {}).address();
  rig.run();
  CAF_REQUIRE(!caf::actor_cast<caf::actor>(host));
  rig.restart_shard(host);
  CAF_CHECK(rig.shard->getf(caf::abstract_actor::is_terminated_flag));
}

CAF_TEST(only a group with members has an actor) {
  shard_rig rig;
  auto before = rig.system.registry().running();
  rig.await(rig.beat(0));
  rig.await(rig.commit(7));
  rig.restart_shard();
  CAF_CHECK_EQUAL(rig.system.registry().running(), before + 1);
  rig.await(rig.beat(-1));
  CAF_CHECK_EQUAL(rig.fetched(rig.fetch()), 7);
  CAF_CHECK_EQUAL(rig.system.registry().running(), before);
}

CAF_TEST(the commits of many groups share a batch) {
  shard_rig rig;
  for (int i = 0; i < 100; ++i)
    rig.send(coordinator::commit_offsets{{}, -1, {{{"t", 0}, offset{i}, {}, ""}}}, std::to_string(i));
  rig.run();
  CAF_CHECK_EQUAL(rig.replies.size(), 100u);
  CAF_CHECK_EQUAL(rig.log.size(), 1u);
}

CAF_TEST(pipelined commits keep their order while the actor starts and stops) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    shard_rig rig{seed};
    for (std::int64_t at = 0; at < 60;) {
      rig.beat(rig.random.one_in(2) ? 0 : -1);
      for (int i = 0; i < 3; ++i) {
        rig.commit_in_transaction(++at);
        rig.run(rig.random.below(8));
      }
      rig.run();
      rig.mark(true);
      rig.run();
      CAF_REQUIRE_EQUAL(rig.fetched(rig.fetch()), at);
    }
  }
}

CAF_TEST(markers apply in log order and pending offsets survive restarts) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    shard_rig rig{seed};
    auto group = rig.actor_after(rig.beat(0));
    rig.commit_in_transaction(1);
    rig.run();
    rig.is_holding = true;
    rig.commit_in_transaction(2);
    rig.run();
    rig.mark(true); // the reply to the second commit arrives before the shard has read this
    rig.commit_held();
    rig.run();
    if (seed % 3 == 1)
      rig.kill(group);
    if (seed % 3 == 2)
      rig.restart_shard();
    CAF_CHECK_EQUAL(rig.fetched(rig.fetch()), -2);
    rig.mark(false);
    rig.run();
    CAF_CHECK_EQUAL(rig.fetched(rig.fetch()), 1);
  }
}
