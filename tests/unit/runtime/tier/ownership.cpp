// Two copies of a cluster, each with a controller and one broker, share a bucket.
#define CAF_SUITE ownership
#include "caf/test/unit_test.hpp"

#include "tests/unit/runtime/tier/tier_rig.hpp"

using namespace troupe;
using namespace troupe::tier;
using metadata::store_status;

namespace {

struct two_copies : tier_rig {
  struct copy : metadata::controller_fixture {
    copy(two_copies& rig, const metadata::image_ptr& disks)
        : controller_fixture(rig.next_config()), store(rig.bucket), ports{store, rig.clock, rig.options, rig.board} {
      core.restore(disks);
      version = disks->version();
      run<metadata::register_broker_reply>(metadata::register_broker{
          node_id{1}, metadata::broker_incarnation{rig.starts}, {{"kafka", "127.0.0.1", 9092}}, {}, false, {}, true});
    }

    std::int64_t advance() {
      keeper.update(core.image(), {});
      keeper.advance(true);
      auto report = keeper.take_report();
      if (report)
        run<metadata::fencing_reply>(*report);
      return report ? 0 : keeper.due_ms();
    }

    store_status status() const { return image().store_ownership().status; }
    bool may_remove() const { return ports.now_ms() < keeper.may_remove_until_ms(); }

    objects::simulated_object_store store;
    tier_ports ports;
    cluster_keeper keeper{ports, node_id{1}, [](const topic_id&) {}};
  };

  two_copies() {
    leaders.clear();
    fence(2);
    also_advance = [this] {
      return std::min(original ? original->advance() : INT64_MAX, clone ? clone->advance() : INT64_MAX);
    };
    start(original, core.image());
  }

  metadata::controller_config next_config() {
    auto config = with_object_store();
    config.seed = ++starts;
    return config;
  }

  void start(std::optional<copy>& which, const metadata::image_ptr& disks) {
    which.emplace(*this, metadata::image_ptr{disks});
    pass(3'300);
  }

  /// Stops the cluster, and returns its disks and the store to their state before the first claim.
  metadata::image_ptr forget_claims() {
    original.reset();
    pass(1'000);
    for (const auto& key : keys({}, "one/"))
      bucket.drop(key);
    return core.image();
  }

  /// As a cluster at metadata.version 10 did, when it found the marker of writer `seen`.
  void leave_markers(std::uint32_t writer, std::uint32_t seen) {
    for (auto answered : {no_writer, metadata::writer_token{seen}})
      bucket.store(writer_key("one", {metadata::writer_token{writer}, answered}), claim_content());
  }

  std::uint64_t starts = 100;
  std::optional<copy> original;
  std::optional<copy> clone;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(ownership_tests, two_copies)

CAF_TEST(a power cut at any moment needs no operator) {
  for (int ms = 0; ms < 200; ms += 3) {
    original.emplace(*this, metadata::image_ptr{original->core.image()});
    pass(ms);
  }
  pass(3'000);
  CAF_CHECK(original->status() == store_status::owner);
  CAF_CHECK_LESS_OR_EQUAL(keys({}, "one/claims/").size(), 2u);
}

CAF_TEST(removals wait for the deletion delay after a cold start) {
  options.deletion_delay_ms = 60'000;
  CAF_CHECK(original->may_remove());
  start(original, original->core.image());
  pass(50'000);
  CAF_CHECK(!original->may_remove());
  pass(10'000);
  CAF_CHECK(original->may_remove());
}

CAF_TEST(frequent cold starts hold back removals for seven delays and then protect again) {
  options.deletion_delay_ms = 60'000;
  for (int day = 0; day < 17; ++day) {
    start(original, original->core.image());
    CAF_CHECK(!original->may_remove());
    pass(20'000);
    CAF_CHECK_EQUAL(original->may_remove(), day % 8 == 7);
    clock.advance_ms(36'700); // it is stopped
  }
}

CAF_TEST(an older copy detaches and does not disturb the owner) {
  const auto disks = original->core.image();
  pass(3'000);
  start(clone, disks);
  CAF_CHECK(clone->status() == store_status::detached && original->status() == store_status::owner);
  CAF_CHECK(clone->keeper.problem().find("troupe tier attach") != std::string::npos);
}

CAF_TEST(restarts without the store do not overtake a newer copy and its snapshots stay) {
  const auto disks = original->core.image();
  pass(3'000);
  original.reset();
  pass(1'000);
  const auto snapshots = keys(".snapshot", "one/");
  bucket.faults.is_down = true;
  start(original, disks);
  for (int i = 0; i < 10; ++i)
    start(original, original->core.image());
  CAF_CHECK(original->status() == store_status::starting);
  bucket.faults.is_down = false;
  settle();
  CAF_CHECK(original->status() == store_status::detached && keys(".snapshot", "one/") == snapshots);
  original->run<metadata::fencing_reply>(metadata::attach_store{100});
  settle();
  CAF_CHECK(original->may_remove() && original->first("t").leader_epoch.value() > 1'000'000);
  CAF_CHECK(std::ranges::includes(keys(".snapshot", "one/"), snapshots));
  CAF_CHECK_LESS_OR_EQUAL(keys(".snapshot", "one/").size(), snapshots.size() + 4);
}

CAF_TEST(a running original vetoes a fresh clone before that removes anything) {
  options.upload_interval_ms = 300'000;
  pass(5'000);
  start(clone, original->core.image());
  CAF_REQUIRE(clone->status() == store_status::owner && !clone->may_remove());
  pass(70'000);
  CAF_CHECK(clone->status() == store_status::displaced && original->status() == store_status::displaced);
  original->run<metadata::fencing_reply>(metadata::attach_store{original->image().store_ownership().veto()});
  pass(700'000);
  CAF_CHECK(original->may_remove() && !clone->may_remove());
  CAF_CHECK_LESS(original->first("t").leader_epoch.value(), 100);
}

CAF_TEST(a missing claim is a problem across restarts until it is written again) {
  for (const auto& key : keys({}, "one/"))
    bucket.drop(key);
  for (int run = 0; run < 2; ++run) {
    pass(20'000);
    CAF_CHECK(original->keeper.problem().starts_with(missing_claim_text));
    CAF_CHECK(keys({}, "one/claims/").empty() && !original->may_remove());
    CAF_CHECK(!keys({}, "one/brokers/").empty());
    start(original, original->core.image());
  }
  const auto& now = original->image();
  bucket.store(claim_key("one", {now.store_ownership().generation, now.store_writer()}), claim_content());
  pass(20'000);
  CAF_CHECK_EQUAL(original->keeper.problem(), "");
  CAF_CHECK(original->may_remove() && !keys(".snapshot", "one/").empty());
}

CAF_TEST(the markers of a clone at level 10 detach a cluster until it is attached) {
  for (auto has_claimed : {false, true}) {
    two_copies rig;
    const auto disks = has_claimed ? rig.original->core.image() : rig.forget_claims();
    rig.leave_markers(7, 8);
    rig.leave_markers(8, 7);
    for (int starts_so_far = 0; starts_so_far < 2; ++starts_so_far) {
      rig.original.emplace(rig, starts_so_far == 0 ? disks : metadata::image_ptr{rig.original->core.image()});
      auto could_remove = false;
      for (int step = 0; step < 2'000; ++step) {
        rig.pass(10);
        could_remove |= rig.original->may_remove();
      }
      CAF_CHECK(!could_remove && rig.original->status() == store_status::detached);
      CAF_CHECK(rig.original->keeper.problem().find("troupe tier attach") != std::string::npos);
    }
    rig.original->run<metadata::fencing_reply>(metadata::attach_store{0});
    rig.settle();
    CAF_CHECK(rig.original->may_remove());
    rig.start(rig.original, rig.original->core.image());
    CAF_CHECK(rig.original->status() == store_status::owner);
  }
}

CAF_TEST(the markers of a predecessor at level 10 do not detach a cluster) {
  const auto disks = forget_claims();
  leave_markers(8, 7); // writer 7 never answered
  bucket.store(writer_key("one", {metadata::writer_token{7}}), claim_content());
  start(original, disks);
  CAF_CHECK(original->status() == store_status::owner && original->may_remove());
}

CAF_TEST_FIXTURE_SCOPE_END()
