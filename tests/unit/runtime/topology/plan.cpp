#define CAF_SUITE plan

#include "runtime/topology/plan.hpp"

#include "runtime/base/random.hpp"
#include "runtime/topology/actor_defaults.hpp"
#include "runtime/topology/declared_defaults.hpp"
#include "runtime/topology/drawing.hpp"
#include "tests/support/check_contains.hpp"

#include "caf/test/unit_test.hpp"

using namespace troupe;
using namespace troupe::topology;

namespace {

struct fixture {
  desired_state desired;
  cluster_state actual;

  fixture() {
    desired.has_all_nodes = true;
    for (auto id : {1, 2, 3})
      add_broker(id);
    desired.nodes[1].is_controller = true;
    actual.voters = {1};
    desired.topics["t"] = {3, 2};
    actual.topics["t"] = {
        {{{1, 2}, 100}, {{2, 3}, 100}, {{3, 1}, 100}}, {}, {{"retention.ms", "50"}, {"cleanup.policy", "delete"}}};
  }

  void add_broker(std::int32_t id) {
    desired.nodes[id] = {"n" + std::to_string(id)};
    actual.brokers[id] = {};
    actual.workers[id] = {desired.nodes[id].name, {"copy"}};
  }

  /// Problems as "?kind name key", then changes with their details; "!" marks discarded data.
  std::string summary(plan_scope scope = plan_scope::everything) const {
    auto made = make_plan(desired, actual, scope);
    std::string text;
    for (auto& one : made.problems)
      text += '?' + one.kind + ' ' + one.name + ' ' + one.key;
    for (auto& [what, how] : made.changes) {
      text += "+~->SR"[static_cast<int>(what.action)] + what.name + (what.discards_data ? "!" : "");
      for (auto& detail : what.details)
        text += '[' + detail + ']';
    }
    return text;
  }

  void move_replicas() {
    for (auto& [what, how] : make_plan(desired, actual, plan_scope::placement).changes)
      for (auto& one : std::get<move_partitions>(how).moves)
        actual.topics[one.topic].partitions.at(static_cast<std::size_t>(one.partition)).replicas = one.to;
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(plans, fixture)

CAF_TEST(partitions can only be added) {
  CAF_CHECK_EQUAL(summary(), "");
  desired.topics["t"].partitions = 4;
  CAF_CHECK_EQUAL(summary(), "~t[partitions: 3 -> 4]");
  CAF_CHECK_EQUAL(summary(plan_scope::missing), "");
  desired.topics["t"].partitions = 2;
  CAF_CHECK_EQUAL(summary(), "?topic t partitions");
}

CAF_TEST(new options of an aggregate are marked unless its state fits them) {
  actual.workers[1].types.insert("aggregate");
  actual.topics["a-changelog"] = actual.topics["t"];
  auto& actor = desired.actors["a"] = actual.actors["a"] = {"a", "aggregate", {"t"}};
  static constexpr std::string_view tuning_options[] = {"grace"};
  desired.traits["a"] = {.state_depends_on_options = true, .tuning_options = tuning_options};
  actor.options = {{"grace", "1s"}};
  CAF_CHECK(summary().starts_with("~a["));
  actor.options = {{"sum", "bytes"}};
  CAF_CHECK(summary().starts_with("~a![") && summary().find("troupe actor reset a") != std::string::npos);
  desired.traits["a"] = {};
  CAF_CHECK(summary().starts_with("~a["));
}

CAF_TEST(an option is refused while an older node would ignore it) {
  for (auto& [id, host] : actual.workers)
    host.level = 15;
  actual.workers[1].level = 16;
  auto& actor = desired.actors["a"] = {.name = "a", .type = "copy", .inputs = {"t"}, .options = {{"drop", "password"}}};
  desired.option_levels["a"]["drop"] = 16;
  CAF_CHECK_EQUAL(summary(), "?actor a options.drop");
  actor.nodes = {"n1"};
  CAF_CHECK(summary().starts_with("+a["));
  actor.options["format"] = "syslog";
  desired.option_levels["a"]["format"] = 17;
  CAF_CHECK_EQUAL(summary(), "?actor a options.format");
  actual.workers[1].level = 17;
  CAF_CHECK(summary().starts_with("+a["));
}

CAF_TEST(configs that discard records are marked) {
  auto& configs = desired.topics["t"].configs;
  configs = {{"retention.ms", "-1"}};
  CAF_CHECK_EQUAL(summary(), "~t[retention.ms: 50 -> -1]");
  configs = {{"cleanup.policy", "compact,delete"}};
  CAF_CHECK_EQUAL(summary(), "~t![cleanup.policy: delete -> compact,delete]");
  configs = {};
  actual.topics["t"].overrides = {{"retention.ms", "-1"}};
  CAF_CHECK_EQUAL(summary(), "~t![retention.ms: -1 -> 50 (default)]");
  CAF_CHECK_EQUAL(summary(plan_scope::additive), "");
}

CAF_TEST(turning off tiering or a backup is marked) {
  auto& topic = actual.topics["t"];
  topic.defaults["remote.storage.enable"] = topic.defaults["remote.log.copy.disable"] = "false";
  topic.overrides = {{"remote.storage.enable", "true"}};
  CAF_CHECK_EQUAL(summary(), "~t![remote.storage.enable: true -> false (default)]");
  desired.topics["t"].configs = {{"remote.storage.enable", "false"}};
  CAF_CHECK_EQUAL(summary(plan_scope::additive), "~t![remote.storage.enable: true -> false]");
  desired.topics["t"].configs = {{"remote.storage.enable", "true"}, {"remote.log.copy.disable", "true"}};
  CAF_CHECK_EQUAL(summary(), "~t[remote.log.copy.disable: false -> true]");
  topic.overrides.clear();
  desired.topics["t"].configs = {{"remote.log.copy.disable", "true"}};
  CAF_CHECK_EQUAL(summary(), "~t![remote.log.copy.disable: false -> true]");
}

CAF_TEST(counting the retention from timestamps instead of writes is marked) {
  auto& topic = actual.topics["t"];
  topic.defaults["retention.from"] = "timestamp";
  desired.topics["t"].configs = {{"retention.from", "write"}};
  topic.overrides = {};
  CAF_CHECK_EQUAL(summary(), "~t[retention.from: timestamp -> write]");
  topic.overrides = {{"retention.from", "write"}};
  desired.topics["t"].configs = {{"retention.from", "timestamp"}};
  CAF_CHECK_EQUAL(summary(), "~t![retention.from: write -> timestamp]");
}

CAF_TEST(an actor needs its topics and a node with its type) {
  auto& actor = desired.actors["a"] = {"a", "count", {"t"}, {"u"}};
  CAF_CHECK_EQUAL(summary(), "?actor a outputs?actor a type");
  desired.topics["u"] = {};
  actual.workers[2].types.insert("count");
  CAF_CHECK_EQUAL(summary(), "+u+a[inputs: t][outputs: u][type: count]");
  actor.nodes = {"n1"};
  CAF_CHECK_EQUAL(summary(), "?actor a type+u");
  actor.nodes = {"n9"};
  CAF_CHECK_EQUAL(summary(), "?actor a nodes+u");
}

CAF_TEST(a renamed actor does not replay its input unasked) {
  actual.actors["old"] = {"old", "copy", {"t"}};
  auto& renamed = desired.actors["new"] = {"new", "copy", {"t"}};
  CAF_CHECK(summary().starts_with("+new![inputs: t][type: copy][looks like actor old under another name"));
  CAF_CHECK(summary(plan_scope::missing).starts_with("+new!"));
  renamed.options = {{"match", "other records"}};
  CAF_CHECK(summary().starts_with("+new["));
  renamed.options = {};
  desired.actors["old"] = actual.actors["old"];
  CAF_CHECK_EQUAL(summary(), "+new[inputs: t][type: copy]");
}

CAF_TEST(a declared rename keeps the actor) {
  actual.actors["old"] = {"old", "copy", {"t"}};
  desired.actors["new"] = {"new", "copy", {"t"}};
  desired.former_names["new"] = "old";
  CAF_CHECK_EQUAL(summary(), "~new[renamed from old, with its state and offsets]");
  CAF_CHECK_EQUAL(summary(plan_scope::missing), "");
  CAF_CHECK_EQUAL(summary(plan_scope::additive), "");
  desired.actors["old"] = actual.actors["old"];
  CAF_CHECK_EQUAL(summary(), "?actor new renamed_from");
  desired.actors.erase("old");
  actual.actors = desired.actors;
  CAF_CHECK_EQUAL(summary(), "");
}

CAF_TEST(an entity is rescaled with its input) {
  desired.actors["a"] = actual.actors["a"] = {"a", "copy", {"t"}};
  actual.topics["a-changelog"] = actual.topics["t"];
  desired.topics["t"].partitions = 4;
  CAF_CHECK(summary().starts_with("~t!"));
  actual.workers[1].keyed_types = {"copy"};
  CAF_CHECK_EQUAL(summary(), "~t[partitions: 3 -> 4]~a[moves the state of each key to its instance, of 4]");
  CAF_CHECK(summary(plan_scope::additive).starts_with("~t!"));
  desired.topics["t"].partitions = 3;
  CAF_CHECK_EQUAL(summary(), "");
  actual.topics["a-repartition"].partitions = {{{1, 2}}};
  CAF_CHECK(summary().starts_with("~a[moves the state of each key to its instance, of 3]"));
}

CAF_TEST(tells that can repeat are pointed out) {
  actual.workers[1].keyed_types = {"copy"};
  desired.actors["entity"] = actual.actors["entity"] = {"entity", "copy", {"t"}};
  auto& teller = desired.actors["teller"] = {"teller", "copy", {}, {"t"}};
  CAF_CHECK(summary().find("what it tells entity can repeat") != std::string::npos);
  desired.traits["teller"] = {.repartitions = true};
  CAF_CHECK(summary().find("+teller") != std::string::npos && summary().find("warning") == std::string::npos);
  desired.traits.clear();
  teller.guarantee = metadata::actor_guarantee::exactly_once;
  CAF_CHECK(summary().find("warning") == std::string::npos);
}

CAF_TEST(an actor that no node can host is a difference) {
  desired.actors["a"] = actual.actors["a"] = {"a", "count", {"t"}};
  CAF_CHECK_EQUAL(summary(), "Sa[no running node can host it; start one with the type count]");
  actual.workers[2].types.insert("count");
  CAF_CHECK_EQUAL(summary(), "");
}

CAF_TEST(a new actor that would split the state of a key is refused and a stored one keeps running) {
  desired.topics["u"] = {2};
  auto& actor = desired.actors["a"] = {"a", "copy", {"t", "u"}};
  for (const handler_traits& right :
       {handler_traits{.is_stateless = true}, {.repartitions = true}, {.is_entity = true}, {.writes_files = true}}) {
    desired.traits["a"] = right;
    CAF_CHECK_EQUAL(summary(), "+u[partitions: 2]+a[inputs: t,u][type: copy]");
  }
  desired.traits["a"] = {};
  CAF_CHECK_EQUAL(summary(), "?actor a inputs+u[partitions: 2]");
  actor.placement = metadata::actor_placement::singleton;
  CAF_CHECK(!summary().starts_with('?'));
  actor = {"a", "copy", {"t", "u"}};
  actual.actors["a"] = {"a", "copy", {"t"}};
  CAF_CHECK(summary().starts_with("?actor a inputs"));
  actual.actors["a"] = actor;
  actor.max_restarts = 7;
  CAF_CHECK(!summary().starts_with('?') && summary().find("equal keys reach different") != std::string::npos);
}

CAF_TEST(a dead letter topic keeps 30 days unless the file or a longer default says otherwise) {
  desired.dead_letter_topics = {"t"};
  CAF_CHECK_EQUAL(summary(), "~t[retention.ms: 50 -> 2592000000 (default)]");
  for (const auto* longer : {"-1", "2592000001"}) {
    actual.topics["t"].defaults["retention.ms"] = longer;
    CAF_CHECK_EQUAL(summary(), "");
  }
  actual.topics["t"].defaults["retention.ms"] = "50";
  desired.topics["t"].configs["retention.ms"] = "60";
  CAF_CHECK_EQUAL(summary(), "~t[retention.ms: 50 -> 60]");
}

CAF_TEST(a table keeps its rows unless the file says otherwise) {
  desired.actors["a"] = {"a", "copy", {"other"}};
  desired.actors["a"].tables = {"t", "u"};
  desired.topics["other"] = desired.topics["u"] = {1};
  CHECK_CONTAINS(summary(), "~t[retention.ms: 50 -> -1 (default)]");
  CHECK_CONTAINS(summary(), "+u[partitions: 1][retention.ms: -1]");
  actual.topics["t"].overrides = {{"retention.ms", "-1"}};
  CAF_CHECK(!summary().contains("~t"));
  desired.topics["u"].configs["retention.ms"] = "60";
  CHECK_CONTAINS(summary(), "+u[partitions: 1][retention.ms: 60]+");
  actual.actors["a"] = desired.actors.extract("a").mapped();
  CAF_CHECK(!summary().contains("~t"));
  desired.dropped_actors = {"a"};
  const auto pruning = make_plan(desired, actual, plan_scope::everything, true).changes;
  CAF_CHECK(std::ranges::any_of(pruning, [](const auto& one) {
    const auto& [what, how] = one;
    return what.name == "t" && what.discards_data;
  }));
}

CAF_TEST(uploads do not begin only because the file omits their config) {
  actual.topics["t"].defaults["remote.log.copy.disable"] = "false";
  actual.topics["t"].overrides["remote.log.copy.disable"] = "true";
  CHECK_CONTAINS(summary(), "would be uploaded");
  desired.topics["t"].configs["remote.log.copy.disable"] = "false";
  CAF_CHECK_EQUAL(summary(), "~t[remote.log.copy.disable: true -> false]");
}

CAF_TEST(inputs with different partition counts are pointed out for an unknown type) {
  desired.topics["u"] = {2};
  desired.actors["a"] = {"a", "copy", {"t", "u"}};
  CAF_CHECK(summary().find("equal keys reach different instances") != std::string::npos);
  desired.topics["u"] = {3};
  CAF_CHECK_EQUAL(summary(), "+u[partitions: 3]+a[inputs: t,u][type: copy]");
}

CAF_TEST(a cycle in which wait_for_upstream has no effect is pointed out) {
  desired.topics["rows"] = desired.topics["refresh"] = {3};
  desired.actors["writer"] = {"writer", "copy", {"refresh"}, {"rows"}};
  auto& reader = desired.actors["reader"] = {"reader", "copy", {"t"}};
  reader.tables = {"rows"};
  reader.wait_for_upstream = true;
  CAF_CHECK(summary().find("cycle") == std::string::npos);
  for (const auto* output : {"refresh", "rows"}) {
    reader.outputs = {output};
    CAF_CHECK(summary().find("its own outputs can reach rows") != std::string::npos);
  }
}

CAF_TEST(an actor that closes such a cycle is pointed out too) {
  desired.topics["parsed"] = desired.topics["alerts"] = desired.topics["mails"] = {3};
  desired.actors["parser"] = {"parser", "copy", {"t"}, {"parsed"}};
  desired.actors["silence"] = {"silence", "copy", {"parsed"}, {"alerts"}};
  desired.actors["silence"].wait_for_upstream = true;
  actual.actors = desired.actors;
  auto& added = desired.actors["added"] = {"added", "copy", {"alerts"}, {"mails"}};
  CAF_CHECK(summary().find("cycle") == std::string::npos);
  added.outputs = {"t"};
  CAF_CHECK(summary().find("on a cycle with silence") != std::string::npos);
}

CAF_TEST(the traits of any type decide whether its state fits a change) {
  for (auto& [id, worker] : actual.workers)
    worker.types = {"own"};
  actual.actors["a"] = desired.actors["a"] = {"a", "own", {"t"}};
  desired.actors["a"].options = {{"by", "user"}};
  actual.topics["a-changelog"] = actual.topics["t"];
  actual.traits["a"] = desired.traits["a"] = {.takes_timers = true};
  CAF_CHECK_EQUAL(summary(), "~a[options.by: (none) -> user]");
  desired.traits["a"] = {};
  CAF_CHECK(summary().starts_with("~a!") && summary().find("each timer that is still set") != std::string::npos);
  desired.traits["a"] = {.takes_timers = true, .key_option = "by"};
  CAF_CHECK(summary().starts_with("~a!") && summary().find("former keys") != std::string::npos);
  desired.traits["a"] = {.is_stateless = true};
  CAF_CHECK(summary().starts_with("~a!") && summary().find("abandons its state") != std::string::npos);
  actual.traits["a"] = {.is_stateless = true};
  CAF_CHECK_EQUAL(summary(), "~a[options.by: (none) -> user]");
}

CAF_TEST(a new type for existing state is marked whatever is known of the types) {
  for (auto& [id, worker] : actual.workers)
    worker.types = {"ledger", "other"};
  actual.actors["a"] = {"a", "ledger", {"t"}};
  desired.actors["a"] = {"a", "other", {"t"}};
  CAF_CHECK_EQUAL(summary(), "~a[type: ledger -> other]"); // it has never had state
  actual.topics["a-changelog"] = actual.topics["t"];
  for (const auto scope : {plan_scope::everything, plan_scope::additive})
    CAF_CHECK(summary(scope).starts_with("~a![type: ledger -> other][unless the new type reads the same state"));
  actual.traits["a"] = desired.traits["a"] = {.takes_timers = true};
  CAF_CHECK(summary().starts_with("~a!"));
  actual.traits["a"] = {.is_stateless = true};
  CAF_CHECK_EQUAL(summary(), "~a[type: ledger -> other]");
}

CAF_TEST(a default is listed when it changes an existing actor) {
  actual.level = metadata::metadata_level::lowest_served;
  desired.actors["new"] = {"new", "copy", {"t"}};
  desired.actors["old"] = actual.actors["old"] = {"old", "copy", {"t"}};
  desired.actors["stated"] = actual.actors["stated"] = {"stated", "copy", {"t"}};
  desired.actors["stated"].guarantee = metadata::actor_guarantee::at_least_once;
  add_defaults(desired, actual);
  CAF_CHECK_EQUAL(summary(), "+new[inputs: t][type: copy]~old[guarantee: at-least-once -> exactly-once (default)]");
  CAF_CHECK_EQUAL(summary(plan_scope::missing), "+new[inputs: t][type: copy]");
  actual.actors = desired.actors;
  CAF_CHECK(actual.actors["new"].guarantee == metadata::actor_guarantee::exactly_once);
  CAF_CHECK_EQUAL(summary(), "");
}

CAF_TEST(a stream is exactly once unless its results are outside the cluster) {
  auto is_exact = [](metadata::actor_definition actor, std::optional<handler_traits> traits) {
    return with_defaults(std::move(actor), {.traits = traits}).guarantee == metadata::actor_guarantee::exactly_once;
  };
  const metadata::actor_definition sink{"a", "any", {"t"}};
  const metadata::actor_definition filter{"a", "any", {"t"}, {"u"}};
  CAF_CHECK(is_exact(sink, std::nullopt) && is_exact(filter, std::nullopt));
  CAF_CHECK(is_exact({"a", "any", {}, {"u"}}, handler_traits{.reads_files = true}));
  CAF_CHECK(is_exact(filter, handler_traits{.posts_records = true}));
  CAF_CHECK(!is_exact(sink, handler_traits{.posts_records = true}));
  CAF_CHECK(!is_exact(sink, handler_traits{.writes_files = true}));
  auto queue = filter;
  queue.mode = metadata::actor_mode::queue;
  CAF_CHECK(!is_exact(queue, std::nullopt));
  CAF_CHECK(!is_exact(*metadata::parse_actor("a", {{"type", "any"}, {"guarantee", "at-least-once"}}), std::nullopt));
}

CAF_TEST(an actor with timers or with state and several inputs waits for the actors that write those) {
  std::map<std::string, metadata::actor_definition> all{{"parser", {"parser", "any", {"raw"}, {"t", "u"}}},
                                                        {"partner", {"partner", "any", {"out"}, {"back"}}}};
  auto waits = [&](std::vector<std::string> inputs, handler_traits traits = {}, std::vector<std::string> tables = {}) {
    all["a"] = {
        .name = "a", .type = "any", .inputs = std::move(inputs), .outputs = {"out"}, .tables = std::move(tables)};
    return with_defaults(all["a"], {.traits = traits, .actors = &all}).wait_for_upstream == true;
  };
  CAF_CHECK(waits({"t", "direct"}) && waits({"t", "u"}) && waits({"direct"}, {.is_stateless = true}, {"t"}));
  CAF_CHECK(!waits({"t"}) && !waits({"raw", "direct"}) && !waits({"direct", "back"}));
  CAF_CHECK(!waits({"t", "direct"}, {.is_stateless = true}) && !waits({"t", "direct"}, {.closes_in_rounds = true}));
  CAF_CHECK(waits({"t"}, {.takes_timers = true}));
  CAF_CHECK(!waits({"direct"}, {.takes_timers = true}) && !waits({"back"}, {.takes_timers = true}));
  CAF_CHECK(!waits({"t"}, {.takes_timers = true, .delays_records = true}));
}

CAF_TEST(a copy fails at a tombstone by default unless it has dropped them so far) {
  const metadata::actor_definition stated{.name = "a", .type = "copy", .inputs = {"t"}, .options = {{"where", "n=1"}}};
  auto fails = [&] {
    desired.actors["a"] = stated;
    desired.traits["a"] = {.sends_whole_records = true};
    add_defaults(desired, actual);
    return desired.actors["a"].options.contains("tombstones");
  };
  CAF_CHECK(fails());
  actual.actors = desired.actors;
  CAF_CHECK(fails());
  actual.actors["a"] = stated;
  CAF_CHECK(!fails());
  actual.actors.clear();
  actual.level = metadata::metadata_level::lowest_served;
  CAF_CHECK(!fails());
}

CAF_TEST(an actor keeps waiting for earlier ones while its type is unknown) {
  actual.actors["a"] = desired.actors["a"] = {"a", "any", {"t"}};
  actual.actors["a"].wait_for_upstream = true;
  add_defaults(desired, actual);
  CAF_CHECK(desired.actors["a"].wait_for_upstream == true);
}

CAF_TEST(an actor is marked if it makes the defaults of an actor outside its file wrong) {
  actual.topics["u"] = actual.topics["raw"] = actual.topics["t"];
  auto& stored = actual.actors["joiner"] = {"joiner", "any", {"t", "u"}};
  desired.actors["parser"] = {"parser", "copy", {"raw"}, {"t"}};
  CAF_CHECK(summary().starts_with("+parser!") && summary().contains("joiner has wait_for_upstream = true"));
  stored.wait_for_upstream = true;
  CAF_CHECK(summary().starts_with("+parser["));
  stored = {"joiner", "copy", {"u"}, {"raw"}};
  actual.traits["joiner"] = {.windows_show_results = true};
  desired.actors["parser"].options = {{"window", "1h"}};
  CAF_CHECK(summary().starts_with("+parser!") && summary().contains("joiner has timestamps = \"input\""));
  stored.states_default_timestamps = true;
  CAF_CHECK(summary().starts_with("+parser["));
}

CAF_TEST(new partitions are marked before a table and before an actor that no rescale keeps in order) {
  desired.topics["t"].partitions = 4;
  auto& reader = actual.actors["a"] = {.name = "a", .type = "any", .inputs = {"t"}};
  const auto is_marked = [&] { return summary().starts_with("~t!") && summary().contains("actor a can write"); };
  CAF_CHECK(is_marked()); // its type is unknown
  for (const handler_traits& traits : {handler_traits{.is_stateless = true}, handler_traits{.delays_records = true},
                                       handler_traits{.acts_exactly_once = true}}) {
    actual.traits["a"] = traits;
    CAF_CHECK(is_marked());
  }
  for (const handler_traits& traits :
       {handler_traits{.is_entity = true}, handler_traits{.repartitions = true, .posts_records = true},
        handler_traits{.writes_files = true, .acts_exactly_once = true}}) {
    actual.traits["a"] = traits;
    CAF_CHECK_EQUAL(summary(), "~t[partitions: 3 -> 4]");
  }
  reader = {.name = "a", .type = "any", .inputs = {"v"}, .tables = {"t"}};
  CAF_CHECK(summary().starts_with("~t!") && summary().contains("as a table"));
  desired.actors["b"] = {.name = "b", .type = "copy", .inputs = {"v"}, .tables = {"t"}};
  actual.topics["v"] = actual.topics["t"];
  actual.actors.clear();
  CAF_CHECK(summary().starts_with("~t!") && summary().contains("actor b reads t as a table"));
}

CAF_TEST(a topic keeps the retention of dead letters that an actor of another file writes) {
  actual.topics["t"].overrides = {{"retention.ms", "2592000000"}};
  CAF_CHECK(summary().starts_with("~t!"));
  actual.actors["other"].dead_letter_topic = "t";
  CAF_CHECK_EQUAL(summary(), "");
}

CAF_TEST(an existing topic gets a default retention only once the upgrade is finalized) {
  desired.dead_letter_topics = {"t"};
  CAF_CHECK_EQUAL(summary(), "~t[retention.ms: 50 -> 2592000000 (default)]");
  actual.level = metadata::metadata_level::lowest_served;
  CAF_CHECK_EQUAL(summary(), "");
  actual.topics["t"].overrides = {{"retention.ms", "2592000000"}};
  CAF_CHECK_EQUAL(summary(), "");
}

CAF_TEST(late records are kept by default once the cluster can store that) {
  auto keeps = [](const defaults_context& context) {
    return with_defaults({"a", "any", {"t"}}, context).uses_failed_topic();
  };
  CAF_CHECK(keeps({}) && keeps({.traits = handler_traits{.has_windows = true}}));
  CAF_CHECK(!keeps({.level = metadata::metadata_level::lowest_served}));
  const defaults_context stateless{.traits = handler_traits{.is_stateless = true}};
  CAF_CHECK(keeps(stateless)); // for the records that are skipped
  CAF_CHECK(!with_defaults({"a", "any", {"t"}, {"a-failed"}}, stateless).uses_failed_topic());
}

CAF_TEST(gaps and unknown zones fail by default once the cluster can store that) {
  const metadata::actor_definition actor{
      .name = "a", .type = "any", .inputs = {"t"}, .options = {{"time_format", "%T %Z"}}};
  const handler_traits traits{.windows_show_results = true};
  const auto finalized = with_defaults(actor, {.traits = traits});
  CAF_CHECK(finalized.on_gap == metadata::actor_on_gap::stop && finalized.options.at("unknown_zones") == "fail");
  const auto rolling = with_defaults(actor, {.traits = traits, .level = metadata::metadata_level::lowest_served});
  CAF_CHECK(rolling.on_gap == metadata::actor_on_gap::proceed && rolling.options == actor.options);
  const auto tolerant = metadata::parse_actor("a", {{"type", "any"}, {"inputs", "t"}, {"on.gap", "continue"}}).value();
  CAF_CHECK(with_defaults(tolerant, {}).on_gap == metadata::actor_on_gap::proceed);
}

CAF_TEST(an actor cannot use its own changelog) {
  for (const auto* key : {"inputs", "outputs", "dead.letter.topic"}) {
    CAF_CHECK(metadata::parse_actor("a", {{"type", "copy"}, {key, "b-changelog"}}).has_value());
    CAF_CHECK(!metadata::parse_actor("a", {{"type", "copy"}, {key, "a-changelog"}}).has_value());
  }
}

CAF_TEST(a changelog belongs to its actor whether that is declared or running) {
  actual.topics["b-changelog"] = actual.topics["t"];
  actual.actors["b"] = {"b", "copy", {"t"}};
  desired.actors["a"] = {"a", "copy", {"b-changelog"}};
  CAF_CHECK_EQUAL(summary(plan_scope::additive), "+a[inputs: b-changelog][type: copy]");
  desired.actors["a"] = {"a", "copy", {"t"}, {"b-changelog"}};
  CAF_CHECK_EQUAL(summary(plan_scope::additive), "?actor a outputs");
  std::swap(desired.actors, actual.actors);
  CAF_CHECK_EQUAL(summary(plan_scope::additive), "?actor b name");
}

CAF_TEST(a queue is limited by what the brokers run with or will run with) {
  auto& queue = desired.actors["a"] = {"a", "copy", {"t"}};
  queue.mode = metadata::actor_mode::queue;
  queue.instances = 300;
  actual.brokers[1].settings["group.share.max.size"] = "500";
  actual.brokers[2].settings["group.share.max.size"] = "200";
  CAF_CHECK_EQUAL(summary(plan_scope::additive), "?actor a instances");
  desired.nodes[2].settings["group.share.max.size"] = "300";
  CAF_CHECK(summary(plan_scope::additive).starts_with("+a"));
}

CAF_TEST(new topics are checked together with the existing ones) {
  actual.topics["a.b"].partitions.resize(99'990);
  desired.topics["a_b"] = {};
  CAF_CHECK_EQUAL(summary(plan_scope::additive), "?topic a_b name");
  desired.topics = {{"t", {10}}};
  CAF_CHECK_EQUAL(summary(plan_scope::additive), "~t[partitions: 3 -> 10]");
  desired.topics = {{"t", {11}}};
  CAF_CHECK_EQUAL(summary(plan_scope::additive), "?topic t partitions");
}

CAF_TEST(a declared actor keeps its pause and its topics) {
  actual.actors["a"] = desired.actors["a"] = {"a", "copy", {"used"}};
  actual.actors["a"].paused = true;
  for (auto name : {"used", "a-changelog", "__consumer_offsets"})
    actual.topics[name] = actual.topics["t"];
  CAF_CHECK_EQUAL(summary(), "");
  desired.actors.clear();
  CAF_CHECK_EQUAL(summary(), ""); // another file may have declared them
  desired.dropped_topics = {"used", "a-changelog", "__consumer_offsets"};
  CAF_CHECK_EQUAL(summary(), ""); // the actor still uses them
  desired.dropped_actors = {"a"};
  CAF_CHECK_EQUAL(summary(), "-a![with its committed offsets]-a-changelog!-used!");
  CAF_CHECK_EQUAL(summary(plan_scope::additive), "");
}

CAF_TEST(an actor with state keeps its number of instances) {
  auto& actor = desired.actors["a"] = actual.actors["a"] = {"a", "copy", {"t"}};
  actual.topics["a-changelog"] = actual.topics["t"];
  actor.placement = metadata::actor_placement::singleton;
  CAF_CHECK_EQUAL(summary(), "?actor a placement");
  actor = {"a", "copy", {"u"}};
  desired.topics["u"] = {2};
  CAF_CHECK_EQUAL(summary(), "?actor a inputs+u[partitions: 2]");
  desired.topics["u"] = {3};
  CAF_CHECK_EQUAL(summary(), "+u[partitions: 3]~a[inputs: t -> u]");
  desired.topics["u"] = {4};
  CAF_CHECK(summary().starts_with("+u[partitions: 4]~a!"));
}

CAF_TEST(only new replicas count as bytes to move) {
  desired.topics["t"].replication_factor = 3;
  CAF_CHECK(make_plan(desired, actual, plan_scope::everything).changes.at(0).what.bytes_to_move == 300);
  move_replicas();
  actual.topics["t"].partitions[1].is_moving = true;
  CAF_CHECK_EQUAL(summary(), ">[partitions: 1, 1 already in progress]");
}

CAF_TEST(an offline broker keeps its replicas while it is declared) {
  add_broker(4);
  actual.brokers[3].is_live = false;
  CAF_CHECK_EQUAL(summary(), "Sn3[it is not running; start it and apply again]");
  desired.nodes.erase(3);
  CAF_CHECK(summary().starts_with(">[drain broker 3: 2 -> 0 replicas][fill broker 4: 0 -> 2 replicas]"));
  move_replicas();
  CAF_CHECK_EQUAL(summary(), "~3[unregister the stopped broker]");
}

CAF_TEST(the balancer is left to fill and drain brokers) {
  actual.auto_balance = true;
  add_broker(4);
  CAF_CHECK_EQUAL(summary(), "");
  desired.nodes.erase(3);
  CAF_CHECK_EQUAL(summary(), ">[drain broker 3: 2 -> 0 replicas]");
  CAF_CHECK_EQUAL(std::get<drain_broker>(make_plan(desired, actual, plan_scope::placement).changes.at(0).how).node, 3);
}

CAF_TEST(a drained broker is not filled) {
  add_broker(4);
  actual.brokers[4].is_drained = true;
  CAF_CHECK_EQUAL(summary(), "");
}

CAF_TEST(a file with some of the nodes drains none) {
  desired.nodes.erase(1);
  desired.has_all_nodes = false;
  CAF_CHECK_EQUAL(summary(), "");
}

CAF_TEST(a controller is replaced only by one that runs) {
  desired.nodes[1].is_controller = false;
  desired.nodes[9] = {"c9", false, true};
  CAF_CHECK_EQUAL(summary(), "Sc9[it is not running; start it and apply again]");
  actual.caught_up = {9};
  CAF_CHECK_EQUAL(summary(), "~9[add to the controller quorum]~1[remove from the controller quorum]");
  actual.voters.insert(9);
  actual.caught_up.clear();
  CAF_CHECK_EQUAL(summary(), "Sc9[it is not running; start it and apply again]");
}

CAF_TEST(voters that are down are removed first) {
  actual.voters = {1, 2, 3};
  actual.caught_up = {1, 2};
  CAF_CHECK_EQUAL(summary(), "~3[remove from the controller quorum]~2[remove from the controller quorum]");
}

CAF_TEST(a changed startup option needs a restart) {
  desired.nodes[2].settings = {{"num.partitions", "6"}};
  actual.brokers[2].settings = {{"num.partitions", "1"}};
  CAF_CHECK_EQUAL(summary(), "Rn2[num.partitions: 1 -> 6]");
  desired.nodes[2].settings = {{"log.retention.ms", "1"}};
  actual.brokers[2].settings = {{"log.retention.ms", "2"}};
  CAF_CHECK_EQUAL(summary(), "Rn2![log.retention.ms: 2 -> 1]");
}

CAF_TEST(one round of moves leaves no difference) {
  random_source random{1};
  for (auto name : {"u", "v"})
    actual.topics[name].partitions.assign(1 + random.below(12), {{1}});
  for (int round = 0; round < 200; ++round) {
    for (std::int32_t id = 4; id <= 7; ++id) {
      add_broker(id);
      actual.brokers[id].rack = std::to_string(random.below(2));
      if (random.one_in(2))
        desired.nodes.erase(id);
    }
    for (auto& [name, topic] : actual.topics)
      desired.topics[name].replication_factor = static_cast<std::int32_t>(1 + random.below(3));
    move_replicas();
    CAF_REQUIRE_EQUAL(summary(), "");
    for (auto& [name, topic] : actual.topics)
      for (auto& partition : topic.partitions)
        CAF_REQUIRE_EQUAL(
            std::ranges::count_if(partition.replicas, [&](auto id) { return desired.nodes.contains(id); }),
            desired.topics[name].replication_factor);
  }
}

CAF_TEST(a cycle is drawn once) {
  desired.nodes.clear();
  desired.actors["t"] = {"t", "a\"b", {"t"}, {"t"}};
  CAF_CHECK_EQUAL(draw_text(desired), "actor t (a\"b)\n  -> topic t (3 partitions)\n    -> actor t (see above)\n");
  auto graph = draw_graphviz(desired);
  for (auto part : {R"("topic t" -> "actor t";)", R"("actor t" -> "topic t";)", R"(label="t (a\"b)"})
    CAF_CHECK(graph.find(part) != graph.npos);
}

CAF_TEST_FIXTURE_SCOPE_END()
