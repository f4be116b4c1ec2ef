#define CAF_SUITE restore_plan

#include "actors/operations/restore/source_choice.hpp"
#include "runtime/metadata/id_gaps.hpp"
#include "runtime/metadata/link_state.hpp"
#include "runtime/metadata/restore_holds.hpp"
#include "tests/unit/cli/stored_source.hpp"

using namespace troupe;
using namespace troupe::operations;
using namespace troupe::restore_test;

CAF_TEST_FIXTURE_SCOPE(restore_plan_tests, stored_source)

CAF_TEST(a partition that was not tiered yet keeps the records of its backup) {
  stored("orders", 1).state.kind = tier_kind::backup;
  const auto made = plan();
  const auto state = topic_in(made, "orders").partitions.at(1).state;
  CAF_CHECK(state.kind == tier_kind::tiered);
  CAF_CHECK_EQUAL(state.end.value(), 100);
}

CAF_TEST(a compacted partition of a topic that was becoming tiered keeps its records too) {
  auto compacted = std::make_shared<tier::manifest>(*stored("orders", 1).manifest);
  compacted->compacted_end = offset{50};
  stored("orders", 1).manifest = compacted;
  stored("orders", 1).state.kind = tier_kind::backup;
  const auto made = plan();
  const auto& orders = topic_in(made, "orders");
  for (const auto& partition : orders.partitions)
    CAF_CHECK(partition.state.kind == tier_kind::backup && partition.state.end == offset{100});
  CAF_CHECK(orders.configs.at("cleanup.policy") == "delete" && !orders.configs.contains("remote.storage.enable"));
  CAF_CHECK(mentions(made.notes, "only partly tiered"));
}

CAF_TEST(topics keep their configs except for throttles and ownership) {
  for (const auto* key : {"retention.ms", "leader.replication.throttled.replicas", "remote.log.delete.restored"})
    change(metadata::topic_config_record{id_of("orders"), key, "7"});
  target.brokers = 2;
  auto made = plan();
  CAF_CHECK_EQUAL(made.topics.size(), 3u);
  const auto& orders = topic_in(made, "orders");
  const metadata::config_overrides expected{{"remote.log.restored.from", "old/" + id_of("orders").to_string()},
                                            {"remote.storage.enable", "true"},
                                            {"retention.ms", "7"}};
  CAF_CHECK(orders.configs == expected);
  CAF_CHECK(orders.replicas == 2 && orders.partitions.at(1).epoch == leader_epoch{1'000'004});
  CAF_CHECK_EQUAL(topic_in(made, "counter-changelog").configs.at("cleanup.policy"), "compact");
  CAF_CHECK(mentions(made.notes, "fewer replicas") && mentions(made.notes, "come back empty: plain"));
  CAF_CHECK(!mentions(made.notes, "retention.ms") && made.problems.empty());
  CAF_CHECK_GREATER(made.next_producer_id.value(), 1'000'000);
}

CAF_TEST(an existing topic is recognized or left alone) {
  replay({record_of("g", {"orders", 0}, 50), record_of("g", {"plain", 0}, 5)});
  target.topics = {{"orders", "old/" + id_of("orders").to_string()}, {"plain", ""}};
  auto made = plan();
  CAF_CHECK(topic_in(made, "orders").action == topic_action::resume);
  CAF_CHECK(topic_in(made, "plain").action == topic_action::conflict && mentions(made.problems, "'plain' already"));
  CAF_CHECK_EQUAL(made.groups.at("g").offsets.size(), 1u);
}

CAF_TEST(a topic is refused if another owns objects that it needs) {
  stored("orders").needed_folders = {"older/topic/0/"};
  for (const auto& folder : {tier::topic_folder("old", id_of("orders")), std::string{"older/topic/"}}) {
    target.owners = {{folder, "owner"}};
    auto made = plan();
    CAF_CHECK(topic_in(made, "orders").action == topic_action::owned && mentions(made.problems, "'owner' owns"));
    CAF_CHECK(topic_in(made, "plain").action == topic_action::create);
  }
}

CAF_TEST(offsets of a resumed topic survive the loss of its heads) {
  replay({record_of("g", {"orders", 0}, 50)});
  target.topics = {{"orders", "old/" + id_of("orders").to_string()}};
  change(metadata::topic_config_record{id_of("orders"), "remote.storage.enable", "true"});
  stored("orders", 0) = stored("orders", 1) = {.folder = "folder", .damage = "no head"};
  auto made = plan();
  CAF_CHECK(made.problems.empty() && offset_in(made, "g", "orders").next == offset{50});
}

CAF_TEST(damage is reported unless it is accepted) {
  add_actor();
  commit_actor(100, 40);
  stored("orders", 1) = {.folder = "folder", .damage = "bad head"};
  stored("__consumer_offsets").damage = "bad block";
  auto made = plan();
  CAF_CHECK(topic_in(made, "orders").action == topic_action::damaged && made.actors.empty());
  CAF_CHECK(mentions(made.problems, "orders/1 is damaged") && mentions(made.problems, "bad block"));
  choices.skips_damaged = true;
  made = plan();
  CAF_CHECK(made.problems.empty() && mentions(made.notes, "bad head") && made.actors.at(0).is_paused_by_restore);
  CAF_CHECK(!topic_in(made, "orders").partitions.at(1).state.has_records());
}

CAF_TEST(offsets are clamped and lose an epoch that no longer fits) {
  replay({record_of("in", {"orders", 0}, 50, "note"), record_of("low", {"orders", 0}, 3),
          record_of("high", {"orders", 0}, 130), record_of("high", {"plain", 0}, 9),
          record_of("gone", {"orders", 0}, 20), record_of("gone", {"orders", 2}, 20),
          record_of("gone", {"deleted", 0}, 20)});
  replay({coordinator::offset_record{"gone", {"orders", 0}, std::nullopt}});
  auto recreated = record_of("gone", {"orders", 1}, 20);
  recreated.value->topic = topic_id{{99}};
  replay({recreated});
  auto made = plan();
  CAF_CHECK((offset_in(made, "in", "orders") == client::group_offset{offset{50}, leader_epoch{3}, "note"}));
  CAF_CHECK(offset_in(made, "low", "orders") == client::group_offset{offset{10}});
  CAF_CHECK(offset_in(made, "high", "orders") == client::group_offset{offset{100}});
  CAF_CHECK(offset_in(made, "high", "plain") == client::group_offset{offset{0}});
  CAF_CHECK(!made.groups.contains("gone"));
}

CAF_TEST(share groups keep their start offsets) {
  auto start = [&](std::int32_t number, coordinator::share_value value) {
    replay({coordinator::share_record{"q", topic_partition{id_of("orders"), partition_id{number}}, std::move(value)}});
  };
  start(0, coordinator::share_state{.start = offset{170}});
  start(1, coordinator::share_state{.start = offset{20}});
  start(1, {});
  const std::map<client::named_partition, offset> expected{{{"orders", partition_id{0}}, offset{100}}};
  CAF_CHECK(plan().groups.at("q").share_starts == expected);
}

CAF_TEST(one topic brings its offsets and ACLs under the new name) {
  add_actor();
  commit_actor(50, 20);
  replay({record_of("g", {"orders", 0}, 50), record_of("g", {"plain", 0}, 5)});
  for (const auto* name : {"orders", "plain", "*"})
    change(metadata::acl_record{{.name = name, .principal = "User:bob"}});
  std::erase_if(source.stored.topics, [](const auto& one) { return one.first != "orders"; });
  choices = {{"orders"}, "copy"};
  auto made = plan();
  CAF_CHECK(made.topics.size() == 1 && made.actors.empty() && made.groups.size() == 1);
  CAF_CHECK(offset_in(made, "g", "copy").next == offset{50});
  CAF_CHECK(made.acls.size() == 1 && made.acls[0].name == "copy");
  target.has_authorizer = false;
  choices.is_without_acls = true;
  made = plan();
  CAF_CHECK(made.acls.empty() && made.blockers.empty() && mentions(made.notes, "no authorizer"));
}

CAF_TEST(one topic brings the denials that have covered it) {
  using enum metadata::acl_permission;
  constexpr auto prefixed = metadata::acl_pattern::prefixed;
  change(metadata::acl_record{{.name = "ord", .pattern = prefixed, .principal = "User:bob", .permission = deny}});
  change(metadata::acl_record{{.name = "pla", .pattern = prefixed, .principal = "User:eve", .permission = deny}});
  change(metadata::acl_record{{.name = "ord", .pattern = prefixed, .principal = "User:ada"}});
  std::erase_if(source.stored.topics, [](const auto& one) { return one.first != "orders"; });
  choices = {{"orders"}, "copy"};
  const std::vector<metadata::acl_binding> expected{{.name = "copy", .principal = "User:bob", .permission = deny}};
  CAF_CHECK(plan().acls == expected);
}

CAF_TEST(an actor that gets the offsets of a consumer or the state of another actor is paused) {
  replay({record_of("billing", {"orders", 0}, 50)});
  add_actor();
  commit_actor(50, 20);
  target.actors["billing"] = {.name = "billing", .type = "copy", .inputs = {"orders"}};
  target.actors["counter"] = {.name = "counter", .type = "count", .inputs = {"orders"}};
  CAF_CHECK(plan().paused_actors == std::set<std::string>{"billing"});
  target.actors["counter"].inputs = {"plain"};
  CAF_CHECK(plan().paused_actors.contains("counter"));
}

CAF_TEST(records that any ACL has protected are not restored into an open cluster) {
  target.has_authorizer = false;
  CAF_CHECK(plan().blockers.empty());
  change(metadata::acl_record{{.name = "other", .principal = "User:bob"}});
  CAF_CHECK(mentions(plan().blockers, "--without-acls"));
  choices = {{"orders"}};
  CAF_CHECK(mentions(plan().blockers, "--without-acls"));
}

CAF_TEST(only a topic that is known never to have had a record is replaced) {
  target.topics["orders"] = "";
  CAF_CHECK(topic_in(plan(), "orders").action == topic_action::conflict);
  target.unchecked_topics["orders"] = "it has no leader";
  CAF_CHECK(mentions(plan().problems, "cannot be checked for records: it has no leader"));
  CAF_CHECK(!mentions(plan().blockers, "cannot be checked"));
  target.held_entries[metadata::held_topic_entry("orders")] = "troupe restore";
  CAF_CHECK(mentions(plan().blockers, "cannot be checked for records: it has no leader"));
  target.held_entries.clear();
  target.unchecked_topics.clear();
  target.unused_topics = {"orders"};
  const auto made = plan();
  CAF_CHECK(topic_in(made, "orders").replaces_unused && topic_in(made, "orders").action == topic_action::create);
  CAF_CHECK(made.problems.empty());
}

CAF_TEST(producer ids start above those that the source can have reached) {
  const timestamp_ms now{1'800'000'000'000};
  CAF_CHECK(plan_restore(source, target, choices, now).next_producer_id == metadata::producer_id_floor(now));
}

CAF_TEST(each group that moves back or loses offsets is named) {
  replay(
      {record_of("fine", {"orders", 0}, 50), record_of("high", {"orders", 1}, 130), record_of("new", {"late", 0}, 1)});
  auto notes = plan().notes;
  CAF_CHECK(mentions(notes, "'high' had read beyond the restored records, and moves back: orders/1 from 130 to 100"));
  CAF_CHECK(mentions(notes, "'new' loses its offsets of topics that the snapshot does not have: late"));
  CAF_CHECK(!mentions(notes, "'fine'"));
}

CAF_TEST(a streams application is warned of its state) {
  add_topic("my-app-totals-changelog", 1, {});
  replay({record_of("my-app", {"orders", 0}, 50), record_of("plain", {"orders", 0}, 50)});
  auto notes = plan().notes;
  CAF_CHECK(mentions(notes, "Kafka Streams application 'my-app' may not match its offsets"));
  CAF_CHECK(!mentions(notes, "'plain'"));
}

CAF_TEST(what is not restored is named with its command) {
  add_actor();
  add_topic("counter-repartition", 1, {});
  add_topic("__transaction_state", 1, {});
  change(metadata::broker_config_record{node_id{2}, "log.retention.ms", "5"});
  change(metadata::acl_record{{.name = "orders", .principal = "User:bob"}});
  change(metadata::link_record{{"up", {.source = "a:1", .topics = {"it's.*"}, .groups = {}, .keeps_deleted = true}}});
  change(metadata::topic_mirror_record{id_of("orders"), metadata::topic_mirror{"up", "there"}});
  auto notes = plan().notes;
  for (const auto* part : {"`troupe link create up --source=a:1 --topics='it'\\''s.*' --no-groups --keep-deleted`",
                           "clients can write to", "`troupe topic delete orders`", "ACLs name User:bob",
                           "transactional ids", "`troupe cluster config alter --broker=2 --config=log.retention.ms=5`",
                           "waiting in topic 'counter-repartition'"})
    CAF_CHECK_EQUAL(mentions(notes, part) ? "" : part, std::string{});
}

CAF_TEST(a damaged backup comes back up to the damage if that is accepted) {
  shorten_partition(stored("counter-changelog", 1), offset{25});
  source.damaged[{"counter-changelog", 1}] = {offset{40}, "bad block"};
  CAF_CHECK(topic_in(plan(), "counter-changelog").action == topic_action::damaged);
  choices.skips_damaged = true;
  auto made = plan();
  const auto& partition = topic_in(made, "counter-changelog").partitions.at(1);
  CAF_CHECK(partition.state.last_epoch == leader_epoch{1} && partition.stored_end == offset{40});
  CAF_CHECK(made.problems.empty() && mentions(made.notes, "comes back only below offset 25: bad block"));
}

CAF_TEST(schemas come first and with an epoch gap even if the store has none) {
  add_topic("A", 1, {});
  add_schemas();
  change(metadata::topic_config_record{id_of("_schemas"), "write.caching", "true"});
  stored("_schemas") = {};
  auto first = plan().topics.at(0);
  CAF_CHECK(first.name == "_schemas" && !first.configs.contains("write.caching"));
  CAF_CHECK(first.partitions.at(0).epoch > leader_epoch{metadata::epoch_gap});
  for (const auto& topic : plan().topics) // a new _schemas inherits the gap from any of them
    CAF_CHECK(topic.partitions.at(0).epoch >= leader_epoch{metadata::epoch_gap});
}

CAF_TEST(records that name missing schemas are reported) {
  add_schemas();
  source.schemas->named_ids["orders"] = std::set{2, 3};
  auto made = plan();
  CAF_CHECK(mentions(made.notes, "topic 'orders' name schema ids that the store lacks: 3;"));
  CAF_CHECK(mentions(made.notes, "registered after 1970-01-01T00:00:01.000Z is lost") && made.blockers.empty());
  stored("_schemas") = {.folder = "folder", .damage = "bad head"};
  CAF_CHECK(mentions(plan().blockers, "'_schemas' cannot be restored"));
}

CAF_TEST(another registry blocks the records unless it agrees on their ids) {
  add_schemas();
  target.topics = {{"_schemas", ""}};
  target.schemas = registry_with({{"people", 1, "string"}, {"other", 2, "long"}});
  CAF_CHECK(mentions(plan().blockers, "to other schemas: 1;") && mentions(plan().blockers, "records of orders may"));
  target.schemas = registry_with({{"copy", 1, "int"}});
  CAF_CHECK(mentions(plan().blockers, "to other schemas: 2;"));
  target.schemas = result<registry::registry_state>{fail(errc::permission_denied, "denied")};
  CAF_CHECK(mentions(plan().blockers, "denied"));
  choices.is_without_schemas = true;
  CAF_CHECK(plan().blockers.empty() && plan().problems.empty() && mentions(plan().notes, "may decode wrongly"));
  choices.is_without_schemas = false;
  target.schemas = registry_with({{"copy", 1, "int"}, {"later", 9, "string"}});
  CAF_CHECK(plan().blockers.empty() && plan().problems.empty() && mentions(plan().notes, "ids of the source: 2"));
}

CAF_TEST(one topic needs the schemas only if it uses them) {
  add_schemas();
  choices.topics = {"orders"};
  std::erase_if(source.stored.topics, [](const auto& one) { return one.first != "orders"; });
  CAF_CHECK(plan().blockers.empty() && mentions(plan().notes, "`--topic _schemas`"));
  target.schemas = registry_with({{"people", 1, "string"}});
  source.schemas->registry = registry_with({{"by.record.Name", 1, "int"}});
  CAF_CHECK(plan().blockers.empty());
  source.schemas->named_ids["orders"] = std::set{1};
  CAF_CHECK(!plan().blockers.empty());
}

CAF_TEST(the commit of state that has counted only lost inputs gets the end of that state) {
  add_actor();
  commit_actor(100, 20);
  const auto made = plan();
  CAF_CHECK(!made.actors.at(0).is_paused_by_restore);
  CAF_CHECK_EQUAL(offset_in(made, "counter", "orders").metadata, mark(40));
}

CAF_TEST(a single topic brings no offsets to an actor that only has the same name) {
  add_actor();
  replay({record_of("counter", {"orders", 0}, 50)});
  choices.topics = {"orders"};
  target.actors["counter"] = {.name = "counter", .type = "count", .inputs = {"orders"}};
  CAF_CHECK(plan().groups.contains("counter"));
  target.actors["counter"].outputs = {"elsewhere"};
  CAF_CHECK(!plan().groups.contains("counter") && mentions(plan().notes, "keeps its own offsets"));
}

CAF_TEST(an actor whose offsets are from before its reset comes back paused) {
  add_actor();
  auto old = worker::with_changelog("", {topic_id::parse("ZGVsZXRlZCBjaGFuZ2Vsbw").value(), offset{20}});
  replay({record_of("counter", {"orders", 0}, 50, old), record_of("counter", {"orders", 1}, 50, old)});
  auto made = plan();
  CAF_CHECK(made.actors.at(0).is_paused_by_restore && mentions(made.notes, "troupe actor reset counter"));
  CAF_CHECK(!worker::has_lost_changelog(id_of("counter-changelog"), made.groups.at("counter").offsets));
}

CAF_TEST(the offsets of an actor that is newer than the snapshot are named) {
  commit_actor(50, 20);
  auto newer = worker::with_changelog("", {topic_id::parse("ZGVsZXRlZCBjaGFuZ2Vsbw").value(), offset{20}});
  replay({record_of("newcomer", {"orders", 0}, 50, newer)});
  CAF_CHECK(mentions(plan().notes, "`troupe group delete newcomer`") && !mentions(plan().notes, "delete counter"));
}

CAF_TEST(a list is shortened only in text) {
  for (int i = 10; i < 60; ++i)
    replay({record_of("readers", {"gone" + std::to_string(i), 0}, 1)});
  CAF_CHECK(!mentions(plan().notes, "gone59") && mentions(plan().notes, "--json lists all"));
  choices.lists_all = true;
  CAF_CHECK(mentions(plan().notes, "gone59"));
}

CAF_TEST_FIXTURE_SCOPE_END()

CAF_TEST(the source is the only other cluster or the one that is named) {
  const std::vector<stored_cluster> two{{"a", timestamp_ms{0}}, {"b", timestamp_ms{1'000}}};
  CAF_CHECK_EQUAL(choose_source(two, "", "b", {}).value(), "a");
  CAF_CHECK_EQUAL(choose_source(two, "b", "c", {}).value(), "b");
  CAF_CHECK(
      choose_source(two, "", "c", {})
          .error()
          .detail.ends_with("b (snapshot of 1970-01-01T00:00:01.000Z), a (snapshot of 1970-01-01T00:00:00.000Z)"));
  CAF_CHECK(choose_source(two, "c", "", {}).error() == errc::not_found);
  CAF_CHECK(choose_source({two[0]}, "", "a", {}).error() == errc::not_found);
  CAF_CHECK(choose_source(two, "a", "a", {}).error() == errc::invalid_argument);
  CAF_CHECK(choose_source(two, "a", "a", {{"t"}, "copy"}).has_value());
}
