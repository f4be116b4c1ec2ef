#define CAF_SUITE released_members
#include "caf/test/dsl.hpp"

#include "actors/partition/features/caching/cached_topics.hpp"
#include "runtime/simulated/simulated_file_system.hpp"
#include "tests/unit/actors/partition/partition_workshop.hpp"

// The paths of 0.3.0, which the build generates.
#include <actors/partition/leader_role.hpp>
#include <actors/partition/local_replica.hpp>
#include <actors/partition/partition_tier.hpp>

using namespace troupe;

namespace {

struct released_workshop : partition_workshop {
  /// Runs `body` in an actor that assembles its replica as a program written against 0.3.0 does.
  void with_replica(const std::function<void(partition_context&, local_replica&)>& body) {
    one = sys.spawn([&](partition_internal::pointer actor) {
      partition_context context{actor};
      context.environment = environment;
      context.options = options;
      context.role = role(3);
      context.counters = std::make_shared<metrics::partition_counters>();
      local_replica replica{context};
      replica.open({});
      replica.attach();
      body(context, replica);
      has_run = true;
      return partition_internal::behavior_type::make_empty_behavior();
    });
    run();
    CAF_CHECK(has_run);
  }

  append_request request() { return {{}, batch({}), -1, true, client}; }

  bool has_run = false;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(released_members_tests, released_workshop)

CAF_TEST(a replica caches as its options say) {
  test::simulated_file_system files;
  CAF_REQUIRE(files.make_directories("data"));
  environment.cached = cached_topics::open(files, "data").value();
  CAF_REQUIRE(environment.cached->store({topic_id{}}));
  options.write_caching = true;
  with_replica([](partition_context& context, local_replica& replica) {
    CAF_CHECK(replica.caches());
    context.options.write_caching = false;
    replica.review_caching();
    CAF_CHECK(!replica.caches());
    context.options.write_caching = true;
    replica.options_changed();
    CAF_CHECK(replica.caches());
  });
}

CAF_TEST(a replica follows the tier state and a leader first catches up with the store) {
  with_replica([](partition_context& context, local_replica& replica) {
    segment_repair repair{context, replica};
    log_truncation truncation{context, replica, repair};
    partition_tier store{context, replica, truncation};
    CAF_CHECK(store.prepare_to_lead() == partition_tier::readiness::ready);
    CAF_CHECK(!store.is_loading() && !store.has_loaded());
    context.role.state.tier = metadata::shared_state{metadata::tier_state{
        .kind = metadata::tier_kind::tiered, .start = offset{2}, .end = offset{5}, .last_epoch = leader_epoch{1}}};
    CAF_CHECK_EQUAL(replica.log_start().value(), 2);
    CAF_CHECK(!replica.is_remote(offset{1}) && !replica.knows_remote_epochs());
    replica.set_manifest(std::make_shared<tier::manifest>(tier::manifest{.epochs = {{leader_epoch{1}, offset{0}}}}));
    CAF_CHECK(replica.knows_remote_epochs() && replica.remote().known != nullptr);
    CAF_CHECK(!replica.evict_uploaded(offset{5}) && !replica.awaits_upload_for_space());
    replica.follow_tier(false);
    CAF_CHECK(store.prepare_to_lead() == partition_tier::readiness::truncating);
    store.check_retention();
    store.resign();
    repair.cancel();
  });
}

CAF_TEST(a leader validates schemas and appends mirrored batches until a cut) {
  options.value_schema_validation = true;
  with_replica([this](partition_context& context, local_replica& replica) {
    consumer_reads reads{context, replica};
    leader_role leader{context, replica, reads, false};
    auto unverifiable = request();
    leader.append(unverifiable);
    context.options.mirror_link = "source";
    mirror_request copy{1, leader_epoch{3}};
    record::assign_offsets(copy.write.batches.emplace_back(batch({})), offset{0}, copy.epoch);
    leader.append_mirrored(copy);
    CAF_CHECK_EQUAL(replica.log().log_end().value(), 1);
    CAF_CHECK(leader.resign().empty());

    segment_repair repair{context, replica};
    log_truncation truncation{context, replica, repair};
    CAF_CHECK(!truncation.apply_cuts());
    context.role.state.mirror =
        metadata::shared_state{metadata::mirror_progress{.cuts = {{offset{0}, leader_epoch{4}}}}};
    CAF_CHECK(truncation.apply_cuts() && truncation.active());
  });
  CAF_CHECK_EQUAL(box.appends.size(), 1U);
  CAF_REQUIRE_EQUAL(box.appended.size(), 1U);
  CAF_CHECK(box.appended.back().code == errc::invalid_record);
}

CAF_TEST_FIXTURE_SCOPE_END()
