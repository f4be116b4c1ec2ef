#define CAF_SUITE restored_actors

#include "tests/unit/cli/stored_source.hpp"

using namespace troupe;
using namespace troupe::operations;
using namespace troupe::restore_test;

CAF_TEST_FIXTURE_SCOPE(restored_actor_tests, stored_source)

CAF_TEST(a changelog that is ahead of the offsets is shortened) {
  add_actor();
  commit_actor(50, 20);
  auto made = plan();
  const auto& partitions = topic_in(made, "counter-changelog").partitions;
  CAF_CHECK(partitions[0].state.end == offset{20} && partitions[0].state.last_epoch == leader_epoch{1});
  CAF_CHECK(partitions[1].state.end == offset{40} && !made.actors.at(0).is_paused_by_restore);
}

CAF_TEST(offsets that are ahead of the changelog go back to an older commit) {
  add_actor();
  commit_actor(50, 39);
  commit_actor(90, 60);
  auto made = plan();
  CAF_CHECK(offset_in(made, "counter", "orders").next == offset{50} && !made.actors.at(0).is_paused_by_restore);
}

CAF_TEST(the offsets of one instance go back together) {
  source.stored.topics.at("counter-changelog").partitions.resize(1);
  for (auto [at, end] : {std::pair{50, 39}, {90, 60}})
    replay({record_of("counter", {"orders", 0}, at, mark(end)), record_of("counter", {"orders", 1}, at, mark(0))});
  CAF_CHECK(offset_in(plan(), "counter", "orders", 1).next == offset{50});
}

CAF_TEST(the newest state is kept if no input can be read again) {
  add_actor();
  commit_actor(50, 20);
  stored("orders", 0) = stored("orders", 1) = {};
  CAF_CHECK(topic_in(plan(), "counter-changelog").partitions[0].state.end == offset{40});
}

CAF_TEST(an actor without a matching commit comes back paused) {
  add_actor();
  CAF_CHECK(plan().actors.at(0).is_paused_by_restore);
  commit_actor(90, 60);
  CAF_CHECK_EQUAL(plan().actors.at(0).configs.at("paused"), "true");

  commit_actor(50, 20);
  auto compacted = *stored("counter-changelog").manifest;
  compacted.compacted_end = offset{21};
  stored("counter-changelog").manifest = std::make_shared<tier::manifest>(compacted);
  has_compacted_records = true;
  CAF_CHECK(plan().actors.at(0).is_paused_by_restore && stored("counter-changelog").state.end == offset{40});
  has_compacted_records = false;
  CAF_CHECK(!plan().actors.at(0).is_paused_by_restore && stored("counter-changelog").state.end == offset{21});
}

CAF_TEST(an actor that waits for its inputs is stopped for the restore and runs afterwards) {
  add_actor();
  commit_actor(50, 20);
  target.actors["counter"] = {.name = "counter", .type = "count", .inputs = {"orders"}};
  const auto made = plan();
  CAF_CHECK(mentions(made.notes, "stopped until the restore has finished: counter"));
  CAF_CHECK(made.paused_actors.empty() && made.blockers.empty() && made.actors.empty());
  target.actors["counter"].paused = true;
  CAF_CHECK(!mentions(plan().notes, "keeps its own definition"));
}

CAF_TEST(a cluster that cannot record a restore neither stops an actor nor replaces a topic) {
  target.records_restores = false;
  CAF_CHECK(plan().blockers.empty());
  target.actors["counter"] = {.name = "counter", .type = "count", .inputs = {"orders"}};
  CAF_CHECK(mentions(plan().blockers, "needs metadata.version 16: counter; pause them"));
  target.actors["counter"].paused = true;
  CAF_CHECK(plan().blockers.empty());
  target.topics["orders"] = "";
  target.unused_topics = {"orders"};
  CAF_CHECK(mentions(plan().blockers, "needs metadata.version 16: orders; delete them"));
}

CAF_TEST(an actor whose state matches no offsets is paused afterwards) {
  add_actor();
  commit_actor(90, 60);
  target.actors["counter"] = {.name = "counter", .type = "count", .inputs = {"orders"}};
  CAF_CHECK(plan().paused_actors.contains("counter") && mentions(plan().notes, "no offsets that match"));
}

CAF_TEST(an actor that cannot read its forwarded records again comes back paused) {
  add_actor();
  add_topic("counter-repartition", 2, {tier_kind::backup, 5, offset{30}, offset{60}, leader_epoch{3}, "manifest"});
  commit_actor(50, 20);
  replay({record_of("counter", {"counter-repartition", 0}, 30, mark(20))});
  CAF_CHECK(!plan().actors.at(0).is_paused_by_restore);
  replay({record_of("counter", {"counter-repartition", 0}, 29, mark(20))});
  CAF_CHECK(plan().actors.at(0).is_paused_by_restore);
}

CAF_TEST(a second run continues with the topics that the first still holds) {
  add_actor();
  commit_actor(50, 20);
  target.actors["counter"] = {.name = "counter", .type = "count", .inputs = {"orders"}};
  target.topics["counter-changelog"] = "old/" + id_of("counter-changelog").to_string();
  CAF_CHECK(!topic_in(plan(), "counter-changelog").is_arriving());
  target.held_entries["topic counter-changelog"] = plan().command;
  CAF_CHECK(topic_in(plan(), "counter-changelog").is_arriving() && plan().rewound_actors.contains("counter"));
  CAF_CHECK_EQUAL(plan().command, "troupe restore --cluster=old");
}

CAF_TEST(an actor continues in an undeleted input only where the backup shows its last commit) {
  add_actor();
  const auto changelog = id_of("counter-changelog");
  auto commit = [&](std::int32_t partition, std::int64_t at) {
    auto one = record_of("counter", {"orders", partition}, at, mark(40));
    one.value->topic = id_of("orders");
    replay({one});
  };
  commit(0, 70);
  commit(1, 120);
  choices = {.topics = {"orders"}, .is_deleted = true, .live = std::set{changelog}};
  target.actors["counter"] = {.name = "counter", .type = "count", .inputs = {"orders"}};
  auto plan_without_changelog = [&] {
    auto only_input = source;
    only_input.stored.topics.erase("counter-changelog");
    return plan_restore(only_input, target, choices);
  };
  // The actor may have committed again after the last upload.
  CAF_CHECK(plan_without_changelog().paused_actors.contains("counter"));
  replay({coordinator::offset_record{"counter", {"orders", 0}, std::nullopt}});
  CAF_CHECK(mentions(plan_without_changelog().notes, "the backup does not show how far"));
  replay({coordinator::offset_record{"counter", {"orders", 1}, std::nullopt}});
  const auto made = plan_without_changelog();
  CAF_CHECK(made.paused_actors.empty() && offset_in(made, "counter", "orders").next == offset{70});
  CAF_CHECK(offset_in(made, "counter", "orders", 1).next == offset{100});
  choices.live->clear(); // the actor was reset since
  CAF_CHECK(plan_without_changelog().paused_actors.contains("counter"));
}

CAF_TEST(the offsets of an actor go back only together with its state) {
  add_actor();
  commit_actor(50, 20);
  target.actors["counter"] = {.name = "counter", .type = "count", .inputs = {"orders"}};
  CAF_CHECK(plan().rewound_actors.contains("counter"));
  target.topics["counter-changelog"] = "old/" + id_of("counter-changelog").to_string();
  CAF_CHECK(plan().rewound_actors.empty());
}

CAF_TEST_FIXTURE_SCOPE_END()
