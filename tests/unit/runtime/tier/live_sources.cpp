// The rule that a copy follows its source's newest manifest.
#define CAF_SUITE live_sources
#include "caf/test/unit_test.hpp"

#include "tests/unit/runtime/tier/tier_rig.hpp"

using namespace troupe;
using namespace troupe::tier;

namespace {

using metadata::tier_kind;
using metadata::tier_state;

struct running_source : tier_rig {
  running_source() : tier_rig(metadata::metadata_level::latest) { commit({metadata::borrowing_survey_record{0}}); }

  tier_state upload(int count) {
    write(count);
    settle();
    return state();
  }

  /// Into another cluster, after the source has removed the manifest of `head`.
  void restore(tier_state head) {
    CAF_REQUIRE(!bucket.objects().contains(head.manifest));
    leaders.clear();
    cluster_id = "two";
    head.history = {};
    metadata::restore_topic wanted{{"copy", 1, 1, {}, {}}, {{partition_id{0}, head.last_epoch, head}}};
    if (head.is_tiered())
      wanted.topic.configs = {{"remote.storage.enable", "true"}};
    name.topic = run<metadata::create_topics_reply>(wanted).topics.front().id;
    roll_back_log(head.is_tiered() ? head.end : offset{0});
    goal.is_leading = head.is_tiered();
    goal.start = offset{0};
    leaders.emplace_back(*this, partition().leader, partition().leader_epoch);
    settle();
  }
};

} // namespace

CAF_TEST(a tiered copy gets exactly the restored records wherever they end among the pages) {
  for (int batches = 20; batches < 900; batches += 55) {
    running_source rig;
    const auto head = rig.upload(batches);
    rig.upload(900);
    rig.restore(head);
    CAF_CHECK(rig.state().end == head.end && rig.store_equals_log());
    CAF_CHECK(rig.keys() == rig.reachable());
    CAF_CHECK(rig.image().borrowings().find(rig.name) == nullptr);
    rig.upload(10);
    CAF_CHECK(rig.state().end == rig.log.log_end() && rig.store_equals_log());
  }
}

CAF_TEST_FIXTURE_SCOPE(live_source_tests, running_source)

CAF_TEST(a tiered copy names the offsets that the source has deleted and takes the rest) {
  const auto deleted_end = upload(50).end;
  const auto head = upload(300);
  goal.start = deleted_end;
  upload(10);
  restore(head);
  const std::vector<std::pair<offset, offset>> lost{{offset{0}, deleted_end}};
  CAF_CHECK(current().report().lost_at_source == lost);
  CAF_CHECK(read(deleted_end).has_value() && !read(offset{0}).has_value());
}

CAF_TEST(a copy does not follow a source that has other records at its offsets) {
  auto head = upload(50);
  upload(50);
  head.last_epoch = head.last_epoch + 1;
  restore(head);
  CAF_CHECK(current().known_manifest() == nullptr);
  CAF_CHECK(current().report().problem.find("no newer manifest of the source") != std::string::npos);
}

CAF_TEST(a backup is loaded from the newer manifest) {
  goal.kind = tier_kind::backup;
  const auto head = upload(300);
  upload(300);
  restore(head);
  CAF_REQUIRE(current().known_manifest() != nullptr && !current().is_manifest_lost());
  CAF_CHECK(current().known_manifest()->parts.back().end == head.end);
}

CAF_TEST(a backup that the source has compacted beyond the restored end is not loaded) {
  goal.kind = tier_kind::backup;
  const auto head = upload(10);
  write(300);
  compact_oldest_segment();
  upload(1);
  CAF_REQUIRE(log.compacted_end() > head.end);
  restore(head);
  CAF_CHECK(current().known_manifest() == nullptr && current().is_manifest_lost());
}

CAF_TEST_FIXTURE_SCOPE_END()
