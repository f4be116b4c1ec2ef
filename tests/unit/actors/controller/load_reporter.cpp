#define CAF_SUITE load_reporter
#include "actors/controller/load_reporter.hpp"

#include "actors/controller/metadata_cache.hpp"

#include "caf/test/dsl.hpp" // last: its macros have everyday names

using namespace troupe;

namespace {

controller_actor::behavior_type collecting(controller_actor::pointer self,
                                           std::vector<metadata::report_load>* reports) {
  return {[self, reports](const controller_request& m) {
    reports->push_back(std::get<metadata::report_directory_load>(m.what).load);
    self->send(m.reply_to, controller_reply{m.tag, errc::none, metadata::fencing_reply{}, {}});
  }};
}

struct fixture : test_coordinator_fixture<> {
  fixture() {
    auto partitions = std::make_shared<metrics::partition_table>();
    partitions->add(topic_id{}, "t", partition_id{3})->size_bytes.set(700);
    partitions->add(topic_id{}, "t", partition_id{4})->moved_away.set(1);
    auto measure = [](metadata::report_load& load) { load.capacity_bytes = 1'000; };
    reporter = spawn_load_reporter(sys, {node_id{1}, sys.spawn(collecting, &reports), cache, partitions, measure});
    publish(metadata::register_broker_record{node_id{1}, {}, metadata::broker_epoch{5}, {}, {}, false});
  }

  ~fixture() override {
    caf::anon_send_exit(reporter, caf::exit_reason::kill);
    caf::anon_send_exit(cache, caf::exit_reason::kill);
    sched.run();
  }

  void publish(const metadata::record& change) {
    auto next = metadata::apply(image, {&change, 1}, image->version() + 1);
    image = next->image;
    caf::anon_send(cache, metadata_update{image, std::make_shared<metadata::metadata_delta>(next->delta)});
    sched.run();
  }

  void pass(int seconds) {
    for (int step = 0; step < 10 * seconds; ++step) {
      sched.clock().advance_time(std::chrono::milliseconds{100});
      sched.run();
    }
  }

  std::vector<metadata::report_load> reports;
  metadata::image_ptr image = metadata::metadata_image::empty();
  metadata_cache_actor cache = sys.spawn(metadata_cache);
  caf::actor reporter;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(load_reporter_tests, fixture)

CAF_TEST(it reports only while the metadata asks for it) {
  pass(30);
  CAF_CHECK(reports.empty());
  publish(metadata::move_settings_record{{2'000, 1}});
  pass(6);
  CAF_REQUIRE_EQUAL(reports.size(), 3U);
  const auto& last = reports.back();
  CAF_CHECK(last.epoch == metadata::broker_epoch{5} && last.capacity_bytes == 1'000);
  CAF_REQUIRE_EQUAL(last.topics.at(0).sizes.size(), 1U);
  CAF_CHECK_EQUAL(last.topics[0].sizes[0].second, 700);
  publish(metadata::move_settings_record{{0, 1}});
  pass(30);
  CAF_CHECK_EQUAL(reports.size(), 3U);
}

CAF_TEST(a broker with a full disk reports every second) {
  publish(metadata::move_settings_record{{10'000, 1}});
  pass(2);
  CAF_REQUIRE_EQUAL(reports.size(), 1U);
  publish(
      metadata::broker_sickness_record{node_id{1}, metadata::broker_epoch{5}, {metadata::sickness_cause::full_disk}});
  pass(4);
  CAF_CHECK_EQUAL(reports.size(), 5U);
}

CAF_TEST_FIXTURE_SCOPE_END()
