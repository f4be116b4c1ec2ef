#define CAF_SUITE restore_plan

#include "actors/operations/restore/restore_plan.hpp"
#include "actors/operations/restore/actor_state.hpp"
#include "actors/operations/restore/source_choice.hpp"
#include "runtime/metadata/id_gaps.hpp"
#include "runtime/metadata/link_state.hpp"
#include "runtime/metadata/records.hpp"
#include "runtime/worker/commit/input_mark.hpp"

#include "caf/test/unit_test.hpp"

using namespace troupe;
using namespace troupe::operations;

namespace {

using metadata::tier_kind;

bool mentions(const std::vector<std::string>& texts, const std::string& part) {
  return std::ranges::any_of(texts, [&](const std::string& text) { return text.find(part) != std::string::npos; });
}

/// orders (tiered, two partitions with offsets 10 to 100), plain, and the actor counter that reads orders.
struct stored_source {
  stored_source() {
    change(metadata::cluster_record{"old"});
    add_topic("orders", 2, {tier_kind::tiered, 5, offset{10}, offset{100}, leader_epoch{3}, "manifest"});
    add_topic("plain", 1, {});
    add_topic("counter-changelog", 2, {tier_kind::backup, 5, offset{0}, offset{40}, leader_epoch{3}, "manifest"});
    add_topic("__consumer_offsets", 1, {});
  }

  void change(const metadata::record& one) {
    auto& image = source.stored.snapshot.image;
    image = metadata::apply(image, {&one, 1}, image->version() + 1).value().image;
    for (auto& [name, topic] : source.stored.topics)
      topic.topic = image->share_topic(topic.topic->id);
  }

  void add_topic(const std::string& name, std::size_t count, const metadata::tier_state& state) {
    const topic_id id{{static_cast<std::uint8_t>(source.stored.topics.size() + 1)}};
    change(metadata::topic_record{name, id});
    const std::vector replicas{node_id{1}, node_id{2}, node_id{3}};
    for (partition_id number{0}; std::cmp_less(number.value(), count); ++number)
      change(metadata::partition_record{id, number, replicas, replicas, node_id{1}, leader_epoch{4}, {}});
    auto listed = std::make_shared<tier::manifest>();
    listed->epochs = {{leader_epoch{1}, offset{0}}, {leader_epoch{3}, offset{30}}};
    source.stored.topics[name] = {source.stored.snapshot.image->share_topic(id),
                                  std::vector(count, stored_partition{state.sequence ? "folder" : "", state, listed})};
  }

  void add_actor() { change(metadata::actor_record{"counter", {{"inputs", "orders"}, {"type", "count"}}}); }
  topic_id id_of(const std::string& name) const { return source.stored.topics.at(name).topic->id; }
  stored_partition& stored(const std::string& name, std::size_t number = 0) {
    return source.stored.topics.at(name).partitions.at(number);
  }

  static coordinator::offset_record record_of(const std::string& group, const coordinator::partition_name& of,
                                              std::int64_t at, std::string metadata = "") {
    return {group, of, coordinator::stored_offset{offset{at}, leader_epoch{3}, std::move(metadata)}};
  }
  void replay(const std::vector<coordinator::group_record>& batch) {
    replay_offsets(source.stored, batch, source.groups);
  }
  std::string mark(std::int64_t end) const {
    return worker::with_changelog("", {id_of("counter-changelog"), offset{end}});
  }
  /// Of instance 0; instance 1 is idle at the end.
  void commit_actor(std::int64_t at, std::int64_t state_end) {
    replay(
        {record_of("counter", {"orders", 0}, at, mark(state_end)), record_of("counter", {"orders", 1}, 100, mark(40))});
  }

  restore_plan plan() {
    auto probe = [this](const stored_partition&, offset, offset) { return result<bool>{has_compacted_records}; };
    source.unaligned = align_changelogs(source.stored, source.groups, probe).value();
    return plan_restore(source, target, choices);
  }
  static const topic_plan& topic_in(const restore_plan& made, const std::string& name) {
    auto found = std::ranges::find(made.topics, name, &topic_plan::name);
    CAF_REQUIRE(found != made.topics.end());
    return *found;
  }
  static client::group_offset offset_in(const restore_plan& made, const std::string& group, const std::string& topic,
                                        std::int32_t number = 0) {
    return made.groups.at(group).offsets.at({topic, partition_id{number}});
  }

  /// Each is a subject, an id and a schema.
  static registry::registry_state registry_with(const std::vector<std::tuple<std::string, int, std::string>>& all) {
    registry::registry_state state;
    {
      registry::state_editor editor{state};
      for (const auto& [subject, id, type] : all)
        CAF_REQUIRE(editor
                        .replay(registry::encode_key({registry::record_type::schema, subject, 1}),
                                R"({"schema":")" + type + R"(","id":)" + std::to_string(id) + "}")
                        .has_value());
    }
    return state;
  }
  void add_schemas() {
    add_topic("_schemas", 1, {tier_kind::backup, 5, offset{0}, offset{2}, leader_epoch{3}, "manifest"});
    source.schemas = {registry_with({{"orders-value", 1, "int"}, {"other", 2, "long"}}), timestamp_ms{1'000}};
  }

  restore_source source{{{metadata::metadata_image::empty()}}};
  restore_target target{"new", 3};
  restore_choices choices;
  bool has_compacted_records = false;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(restore_plan_tests, stored_source)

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
  made = plan();
  CAF_CHECK(made.acls.empty() && mentions(made.notes, "no authorizer"));
}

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

CAF_TEST(only a topic that is known never to have had a record is replaced) {
  target.topics["orders"] = "";
  CAF_CHECK(topic_in(plan(), "orders").action == topic_action::conflict);
  target.unchecked_topics["orders"] = "it has no leader";
  CAF_CHECK(mentions(plan().problems, "cannot be checked for records: it has no leader"));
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
