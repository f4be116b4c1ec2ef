#define CAF_SUITE health_monitor
#include "actors/node/health_monitor.hpp"
#include "actors/testing/virtual_clock.hpp"
#include "runtime/metadata/controller/controller_core.hpp"
#include "runtime/simulated/simulated_file_system.hpp"

#include "caf/test/dsl.hpp" // last: its macros have everyday names

using namespace troupe;

namespace {

using metadata::sickness_cause;

/// The monitor of broker 1 of three. One actor plays its cache, its Raft driver and the controller.
struct monitored_node : test_coordinator_fixture<> {
  ~monitored_node() override {
    for (const auto& actor : {monitor, others})
      caf::anon_send_exit(actor, caf::exit_reason::kill);
    sched.run();
  }

  void start() {
    commit({metadata::cluster_record{"c"},
            metadata::feature_level_record{"metadata.version", metadata::lowest_served_level}});
    for (int id : {1, 2, 3})
      commit({metadata::register_broker_record{node_id{id}, incarnation, metadata::broker_epoch{id}, {}, {}, false}});
    others = sys.spawn([this] { return play(); });
    auto disks = std::make_shared<monitored_disks>();
    disks->emplace_back().disk = disk;
    disks->back().wait = wait;
    health_monitor_settings settings{node_id{1}, incarnation, &node_clock, health, disks, {}, {}};
    settings.cache = caf::actor_cast<metadata_cache_actor>(others);
    settings.controller = caf::actor_cast<controller_actor>(others);
    settings.driver = caf::actor_cast<decltype(settings.driver)>(others);
    settings.search = caf::actor_cast<decltype(settings.search)>(others);
    settings.lease = lease;
    monitor = spawn_health_monitor(sys, std::move(settings));
    pass(1'000);
  }

  caf::behavior play() {
    return {
        [this](const metadata_subscription&) { publish(); },
        [this](const quorum_subscription&) {
          caf::anon_send(monitor, quorum_leader{node_id{1}, raft::term{1}});
        },
        [this](const quorum_question&) {
          quorum_view view;
          for (int id : {1, 2, 3})
            view.nodes.push_back({node_id{id}, true, raft::log_index{5}});
          caf::anon_send(monitor, view);
        },
        [this](hand_over_quorum m) { successors.push_back(m.to.value()); },
        [this](leader_search m) { searches = m.is_active; },
        [this](const controller_request& m) {
          ++reports;
          commit(core.decide(m.what).records);
          publish();
          caf::anon_send(monitor, controller_reply{m.tag, errc::none, {}, core.image()->version()});
        },
    };
  }

  void commit(const std::vector<metadata::record>& records) {
    if (!records.empty())
      CAF_REQUIRE(core.replay(records, core.image()->version() + 1));
  }

  void publish() {
    if (!hanging)
      caf::anon_send(monitor, metadata_update{core.image(), nullptr});
  }

  void pass(int duration_ms) {
    for (sched.run(); duration_ms > 0; duration_ms -= 50) {
      sched.advance_time(std::chrono::milliseconds{50});
      sched.run();
    }
  }

  sickness_cause recorded() const { return core.image()->find_broker(node_id{1})->sickness.cause; }

  const metadata::broker_incarnation incarnation{7};
  testing::virtual_clock clock{sched.clock()};
  struct shifted_clock final : clock_port {
    explicit shifted_clock(const clock_port& from) : base(&from) {}
    timestamp_ms wall() const override { return base->wall(); }
    std::int64_t monotonic_ns() const override { return base->monotonic_ns() + ahead_ns; }

    const clock_port* base;
    std::int64_t ahead_ns = 0;
  } node_clock{clock};
  test::simulated_file_system files;
  std::shared_ptr<storage::watched_disk> disk =
      std::make_shared<storage::watched_disk>(files, clock, storage::watched_disk_options{"data", 200});
  disk_wait_ptr wait = std::make_shared<disk_wait>();
  node_health_ptr health = std::make_shared<node_health>();
  broker_lease_ptr lease = std::make_shared<broker_lease>();
  metadata::controller_core core{{}};
  std::optional<storage::watched_disk::operation> hanging; ///< no metadata arrives meanwhile
  caf::actor others;
  caf::actor monitor;
  std::vector<int> successors;
  int reports = 0;
  bool searches = false;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(health_monitor_tests, monitored_node)

CAF_TEST(a node whose disk hangs steps aside and returns) {
  start();
  commit({metadata::broker_sickness_record{node_id{2}, metadata::broker_epoch{2}, {sickness_cause::full_disk}}});
  publish();
  hanging.emplace(*disk, true, 0);
  pass(2'500);
  CAF_CHECK(!health->sickness() && reports == 0);
  pass(2'500);
  CAF_CHECK(recorded() == sickness_cause::hung_disk && health->sickness().detail == "data");
  CAF_CHECK(health->is_stale && searches);
  CAF_CHECK(successors == std::vector{3});
  hanging.reset();
  publish();
  pass(500);
  CAF_CHECK(!health->is_stale && recorded() == sickness_cause::hung_disk);
  pass(5'500);
  CAF_CHECK(!health->sickness() && recorded() == sickness_cause::none && !searches);
  reports = 0;
  pass(5'000);
  CAF_CHECK_EQUAL(reports, 0);
}

CAF_TEST(a wrong clock moves the leaderships and leaves the replicas in sync) {
  start();
  commit(core.decide(metadata::create_topics{{{"t", 3, 3, {}, {}}}, false}).records);
  health->set_clock_error("8 days ahead");
  pass(1'000);
  CAF_CHECK(recorded() == sickness_cause::clock && health->sickness().detail == "8 days ahead");
  for (const auto& one : core.image()->find_topic("t")->partitions)
    CAF_CHECK(one.leader != node_id{1} && one.isr.size() == 3);
  health->set_clock_error({});
  pass(6'000);
  CAF_CHECK(recorded() == sickness_cause::none);
}

CAF_TEST(a node that has reported a sickness has no lease until it knows the outcome) {
  lease->extend(INT64_MAX);
  start();
  CAF_CHECK(lease->holds(clock.monotonic_ns()));
  hanging.emplace(*disk, true, 0);
  pass(5'000);
  CAF_CHECK(reports > 0 && !lease->holds(clock.monotonic_ns()));
  lease->set_applied(core.image()->version().value());
  CAF_CHECK(lease->holds(clock.monotonic_ns()));
}

CAF_TEST(brief waits for journal space are no full disk whatever the clock of the node says) {
  node_clock.ahead_ns = 60'000 * ns_per_ms;
  start();
  for (int i = 0; i < 20; ++i) {
    wait->full_since_ns = clock.monotonic_ns();
    pass(500);
  }
  CAF_CHECK(recorded() == sickness_cause::none);
}

CAF_TEST(a journal that stays full is a full disk until it has room again) {
  start();
  wait->full_since_ns = clock.monotonic_ns();
  pass(5'500);
  CAF_CHECK(recorded() == sickness_cause::full_disk && !health->is_stale);
  wait->full_since_ns = 0;
  pass(6'000);
  CAF_CHECK(recorded() == sickness_cause::none);
}

CAF_TEST_FIXTURE_SCOPE_END()
