#define CAF_SUITE tiering_checkers
#include "caf/test/unit_test.hpp"

#include "runtime/record/builder.hpp"
#include "runtime/tier/manifest_draft.hpp"
#include "tests/simulation/checker_tests/play.hpp"
#include "tests/simulation/tiering/local_log_checker.hpp"
#include "tests/simulation/tiering/store_checker.hpp"

using namespace troupe;
using namespace troupe::simulation;
using namespace troupe::simulation::cluster;

namespace {

using enum known_record::outcome;

/// The partition has the record k=v at offset 0 in the store, with its head.
struct uploaded {
  uploaded() {
    record::batch_builder batch{{.compression_level = {}, .epoch = leader_epoch{0}}};
    CAF_REQUIRE(batch.add(timestamp_ms{1}, "k", "v"));
    tier::object_builder builder{offset{0}, 100};
    builder.add(batch.build());
    auto object = std::move(builder).finish({});
    object.entry.id = id;
    std::string content;
    for (const auto& piece : object.content)
      content += piece.view();
    tier::manifest_draft draft{{}, {.kind = metadata::tier_kind::tiered}, folder};
    draft.add(object.entry, object.epochs);
    state = draft.state(tier::object_key(folder, id, tier::manifest_suffix));
    put(data, bytes::copy_of(content));
    put(state.manifest, tier::encode_manifest(draft.content()));
    checks.learn(cluster.stored(state).image);
    put(tier::head_key(folder, state), tier::encode_head(state));
    CAF_REQUIRE_EQUAL(report.why(), "");
  }

  void put(const std::string& key, const bytes& content) {
    checks.before_put(key, content);
    objects[key] = content;
  }

  bool says(const std::string& text) const { return report.why().find(text) != std::string::npos; }

  history report{false};
  play_metadata cluster;
  store_checker::bucket_objects objects;
  store_checker checks{report, objects};
  std::string folder = tier::partition_folder("cluster", cluster.name());
  tier::object_id id{1, leader_epoch{0}, 0};
  std::string data = tier::object_key(folder, id, tier::data_suffix);
  metadata::tier_state state;
};

std::string difference(bool is_backup, object_records stored, const known_log& known) {
  return first_difference({"", is_backup, 0, 3, {std::make_shared<const object_records>(std::move(stored))}}, known);
}

} // namespace

CAF_TEST_FIXTURE_SCOPE(bucket_histories, uploaded)

CAF_TEST(an object may be written again only with the same bytes) {
  put(data, objects[data]);
  CAF_CHECK(!report.failed());
  put(data, bytes::copy_of("other"));
  CAF_CHECK(says("is overwritten"));
}

CAF_TEST(an object stays while a commit needs it) {
  checks.before_remove(data);
  CAF_CHECK(says("but commit 1 needs it"));
}

CAF_TEST(an object stays while the highest head needs it) {
  state.start = state.end;
  checks.learn(cluster.stored(state).image);
  CAF_CHECK_EQUAL(checks.first_stale_head(), folder);
  checks.before_remove(data);
  CAF_CHECK(says("but a restore from"));
}

CAF_TEST(a head leads only to objects that exist) {
  objects.erase(data);
  ++state.sequence;
  put(tier::head_key(folder, state), tier::encode_head(state));
  CAF_CHECK(says("a restore from"));
}

CAF_TEST(a deposed leader commits nothing) {
  checks.learn(cluster.replicas({node_id{2}}).image);
  auto listed = objects[state.manifest];
  state.manifest = tier::object_key(folder, {++state.sequence, leader_epoch{0}, 0}, tier::manifest_suffix);
  put(state.manifest, listed);
  checks.learn(cluster.stored(state).image);
  CAF_CHECK(says("is committed in the later epoch 1"));
}

CAF_TEST(stored records are those that clients know) {
  checks.check_records(cluster.name(), {{{0, {"k", "v"}}}});
  CAF_CHECK(!report.failed());
  checks.check_records(cluster.name(), {{{0, {"k", "w"}}}});
  CAF_CHECK(says("offset 0 has another record"));
}

CAF_TEST(orphans are objects without a reference and those of deleted topics) {
  CAF_CHECK(checks.unreferenced().empty());
  put(folder + "late.data", {});
  CAF_CHECK_EQUAL(checks.unreferenced(), std::set{folder + "late.data"});
  checks.learn(cluster.deleted().image);
  CAF_CHECK_EQUAL(checks.unreferenced().size(), objects.size());
}

CAF_TEST(a replica removes only what is committed to the store) {
  local_log_checker logs{report, false};
  logs.learn(cluster.seen().image);
  logs.saw(node_id{1}, cluster.name(), offset{1}, offset{5});
  CAF_CHECK(!report.failed());
  logs.saw(node_id{1}, cluster.name(), offset{2}, offset{5});
  CAF_CHECK(says("the committed tiered end is 1"));
}

CAF_TEST(a new replica copies only the local tail) {
  local_log_checker logs{report, false};
  logs.learn(cluster.seen().image);
  for (auto node : {1, 2, 3})
    logs.saw(node_id{node}, cluster.name(), offset{1}, offset{5});
  logs.wiped(node_id{3});
  logs.saw(node_id{3}, cluster.name(), offset{0}, offset{0});
  CAF_CHECK(!report.failed());
  logs.saw(node_id{3}, cluster.name(), offset{0}, offset{5});
  CAF_CHECK(says("needed only the records from 1"));
}

CAF_TEST(only an upload of the current leader for a later commit may yet be committed) {
  auto next = tier::object_key(folder, {2, leader_epoch{0}, 0}, tier::data_suffix);
  CAF_CHECK(checks.may_be_committed(next) && !checks.may_be_committed(data));
  checks.learn(cluster.replicas({node_id{2}}).image);
  CAF_CHECK(!checks.may_be_committed(next));
}

CAF_TEST_FIXTURE_SCOPE_END()

CAF_TEST(a backup has the latest value of each key below its end) {
  const known_log known{{{0, {"a", "1"}}, {1, {"a", "2"}}, {2, {"b", "1"}}, {3, {"b", "2"}}}};
  const object_records compacted{{1, {"a", "2"}}, {2, {"b", "1"}}};
  CAF_CHECK_EQUAL(difference(true, compacted, known), "");
  CAF_CHECK_EQUAL(difference(false, compacted, known), "offset 0 with key 'a' is missing");
  CAF_CHECK_EQUAL(difference(true, {{1, {"a", "2"}}}, known), "offset 2 with key 'b' is missing");
}

CAF_TEST(a backup lacks a tombstone only together with the older values) {
  const known_log known{{{0, {"a", "1"}}, {1, {"a", std::nullopt}}}};
  CAF_CHECK_EQUAL(difference(true, {}, known), "");
  CAF_CHECK_EQUAL(difference(true, {{0, {"a", "1"}}}, known), "offset 1 with key 'a' is missing");
}

CAF_TEST(an aborted record must not count as committed) {
  const object_records stored{{0, {"a", "1"}}};
  CAF_CHECK_EQUAL(difference(false, stored, {{{0, {"a", "1", unknown}}}, true}), "");
  CAF_CHECK(difference(false, stored, {{{0, {"a", "1", aborted}}}, true}).ends_with("was aborted"));
  CAF_CHECK(difference(false, stored, {{}, true}).ends_with("was aborted"));
}
