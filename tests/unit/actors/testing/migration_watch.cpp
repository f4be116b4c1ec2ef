#define CAF_SUITE migration_watch
#include "actors/node/migration_watch.hpp"
#include "runtime/metadata/controller/controller_core.hpp"

#include "caf/test/dsl.hpp" // last: its macros have everyday names

using namespace troupe;

namespace {

/// The active controller runs the previous release, which raises the level only on request.
struct rolled_node : test_coordinator_fixture<> {
  rolled_node() { commit({metadata::cluster_record{"c"}, metadata::feature_level_record{"metadata.version", 9}}); }

  ~rolled_node() override {
    caf::anon_send_exit(controller, caf::exit_reason::kill);
    sched.run();
  }

  void commit(const std::vector<metadata::record>& records) {
    if (!records.empty())
      CAF_REQUIRE(core.replay(records, core.image()->version() + 1));
  }

  void check(const metadata::metadata_image& image) {
    watch.check(image);
    sched.run();
  }

  controller_reply answer() {
    CAF_REQUIRE_EQUAL(requests.size(), 1U);
    auto decided = core.decide(std::exchange(requests, {}).front());
    commit(decided.records);
    return {{}, errc::none, decided.answer, core.image()->version()};
  }

  metadata::controller_core core{{}};
  std::vector<metadata::command> requests;
  caf::actor controller = sys.spawn(
      [this]() -> caf::behavior { return {[this](const controller_request& m) { requests.push_back(m.what); }}; });
  migration_watch watch{caf::actor_cast<controller_actor>(controller), {}};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(migration_watch_tests, rolled_node)

CAF_TEST(a node asks once for the lowest served level) {
  check(*metadata::metadata_image::empty());
  CAF_CHECK(requests.empty());
  check(*core.image());
  check(*core.image());
  const auto reply = answer();
  CAF_CHECK_EQUAL(watch.on_reply(reply, *core.image()), "");
  CAF_CHECK(core.image()->level() == metadata::metadata_level::lowest_served);
  check(*core.image());
  CAF_CHECK(requests.empty());
}

CAF_TEST(a refusal names the absent node and the request is repeated) {
  core.features().set_voters({node_id{3}});
  check(*core.image());
  const auto refusal = answer();
  CAF_CHECK(watch.on_reply(refusal, *core.image()).find("node 3 is offline") != std::string::npos);
  core.features().connected(node_id{3}, metadata::supported_features());
  check(*core.image());
  answer();
  CAF_CHECK(core.image()->level() == metadata::metadata_level::lowest_served);
}

CAF_TEST(a node that is still replaying an old part of the log reports no refusal) {
  const auto behind = core.image();
  commit({metadata::feature_level_record{"metadata.version", 15}});
  check(*behind);
  CAF_CHECK_EQUAL(watch.on_reply(answer(), *behind), "");
}

CAF_TEST_FIXTURE_SCOPE_END()
