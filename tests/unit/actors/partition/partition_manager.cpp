#define CAF_SUITE partition_manager
#include "caf/test/dsl.hpp"

#include "actors/partition/manager/partition_manager.hpp"
#include "runtime/simulated/simulated_file_system.hpp"
#include "tests/unit/actors/partition/partition_workshop.hpp"

using namespace troupe;

namespace {

view_subscriber::behavior_type viewer(view_subscriber::pointer, int* views) {
  return {[views](const view_update&) { ++*views; }};
}

view_subscriber::behavior_type view_keeper(view_subscriber::pointer, view_ptr* latest) {
  return {[latest](const view_update& update) { *latest = update.view; }};
}

/// Dies of every order.
log_cleaner_actor::behavior_type weak_cleaner(log_cleaner_actor::pointer self) {
  return {[self](compaction_wanted&) { self->quit(caf::exit_reason::unhandled_exception); }, [](compact_on) {}};
}

struct fixture : partition_workshop {
  fixture() : supervision(std::make_shared<supervision_log>(clock)) {
    partition_manager_settings settings;
    settings.environment = environment;
    settings.table = std::make_shared<metrics::partition_table>();
    settings.supervision = supervision;
    settings.make_cleaner = [this](const caf::actor_addr&) {
      ++cleaners;
      return sys.spawn(weak_cleaner);
    };
    manager = sys.spawn(partition_manager, std::move(settings), std::make_shared<recovered_partitions>());
    run();
  }
  ~fixture() {
    caf::anon_send_exit(manager, caf::exit_reason::user_shutdown);
    run();
  }

  view_subscriber subscribe(int& views) {
    auto subscriber = sys.spawn(viewer, &views);
    caf::anon_send(manager, view_subscription{subscriber});
    run();
    return subscriber;
  }

  /// A new image, though nothing in it has changed.
  void publish() {
    caf::anon_send(manager, metadata_update{metadata::metadata_image::empty(),
                                            std::make_shared<const metadata::metadata_delta>()});
    run();
  }

  /// A topic with one partition, which this node leads.
  topic_partition lead(std::vector<node_id> replicas) {
    topic_id topic{{1}};
    auto made = metadata::apply(
        metadata::metadata_image::empty(),
        std::vector<metadata::record>{metadata::topic_record{"t", topic},
                                      metadata::partition_record{topic, partition_id{0}, replicas, replicas, node_id{1},
                                                                 leader_epoch{0}, metadata::partition_epoch{0}}},
        metadata::metadata_version{1});
    CAF_REQUIRE(made);
    metadata::metadata_delta all;
    all.everything = true;
    caf::anon_send(manager,
                   metadata_update{made->image, std::make_shared<const metadata::metadata_delta>(std::move(all))});
    run();
    return {topic, partition_id{0}};
  }

  void crash(const topic_partition& partition) {
    view_ptr view;
    auto keeper = sys.spawn(view_keeper, &view);
    caf::anon_send(manager, view_subscription{keeper});
    run();
    CAF_REQUIRE(view);
    const auto* actor = view->find(partition.topic, partition.partition.value());
    CAF_REQUIRE(actor);
    caf::anon_send_exit(*actor, caf::exit_reason::kill);
    caf::anon_send_exit(keeper, caf::exit_reason::user_shutdown);
    run();
  }

  /// The partition crashes and comes back without what there was no room for.
  bool survives_loss_of(const topic_partition& partition) {
    crash(partition);
    self->monitor(manager);
    caf::anon_send(manager, partition_recalled{partition, storage::recovered_partition{}, true});
    run();
    bool ended = false;
    self->receive([&](const caf::down_msg&) { ended = true; }, caf::after(std::chrono::seconds{0}) >> [] {});
    return !ended;
  }

  supervision_log_ptr supervision;
  partition_manager_actor manager;
  int cleaners = 0;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(partition_manager_tests, fixture)

CAF_TEST(subscribers that end are forgotten and the others go on) {
  int views_of_one = 0;
  int views_of_other = 0;
  auto one = subscribe(views_of_one);
  auto other = subscribe(views_of_other);
  publish();
  CAF_CHECK_EQUAL(views_of_one, 2);
  auto kept = caf::actor_cast<caf::weak_actor_ptr>(one);
  caf::anon_send_exit(one, caf::exit_reason::user_shutdown);
  one = nullptr;
  run();
  CAF_CHECK(kept.lock() == nullptr);
  publish();
  CAF_CHECK_EQUAL(views_of_one, 2);
  CAF_CHECK_EQUAL(views_of_other, 3);
  caf::anon_send_exit(other, caf::exit_reason::user_shutdown);
}

CAF_TEST(a log cleaner is there when it is needed and another one when it died) {
  CAF_CHECK_EQUAL(cleaners, 0);
  for (int wanted : {1, 2, 3}) {
    caf::anon_send(manager, compaction_wanted{});
    run();
    CAF_CHECK_EQUAL(cleaners, wanted);
  }
}

CAF_TEST(a log cleaner stops if its owner was destroyed before it started) {
  auto owner = sys.spawn([] {}).address();
  run();
  CAF_REQUIRE(!caf::actor_cast<caf::actor>(owner));
  test::simulated_file_system files;
  auto cleaner = sys.spawn(log_cleaner, owner, static_cast<storage::file_system*>(&files),
                           storage::compaction_options{}, storage_metrics_ptr{});
  run();
  CAF_CHECK(cleaner->getf(caf::abstract_actor::is_terminated_flag));
}

CAF_TEST(nobody leads on in an epoch of which other replicas may have more) {
  CAF_CHECK(survives_loss_of(lead({node_id{1}})));
  CAF_CHECK(!survives_loss_of(lead({node_id{1}, node_id{2}})));
}

CAF_TEST_FIXTURE_SCOPE_END()
