#define CAF_SUITE config_language

#include "config/topology.hpp"

#include "caf/test/unit_test.hpp"

using namespace troupe;

namespace {

struct fixture {
  std::map<std::string, std::string> variables;
  config::topology_request request;
  const std::string actor = "[[actor]]\nname = 'a'\ntype = 'copy'\n";

  fixture() {
    request.variables = [this](const std::string& name) {
      return variables.contains(name) ? std::optional{variables[name]} : std::nullopt;
    };
  }

  config::topology parse(const std::string& text) const {
    auto parsed = config::parse_topology(text, "c.toml", request);
    if (!parsed)
      CAF_FAIL(parsed.error().front().message());
    return *parsed;
  }

  /// "FILE:LINE what" of each error.
  std::string errors(const std::string& text) const {
    std::string all;
    if (auto parsed = config::parse_topology(text, "c.toml", request); !parsed)
      for (auto& wrong : parsed.error())
        all += wrong.where.source + ':' + std::to_string(wrong.where.line) + ' ' + wrong.what;
    return all;
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(language, fixture)

CAF_TEST(an actor is read with units and its own options untouched) {
  metadata::actor_definition expected{"a", "copy", {"x", "y"}, {"z"}, metadata::actor_placement::with_leader};
  expected.guarantee = metadata::actor_guarantee::exactly_once;
  expected.restart = metadata::actor_restart::never;
  expected.handler_timeout_ms = 2000;
  expected.dead_letter_topic = "dead";
  expected.options = {{"my_key", " a,b "}, {"wait.ms", "1s"}, {"n", "3"}};
  CAF_CHECK(parse(actor + R"(inputs = ["x", "y"]
outputs = "z"
placement = "with-leader"
guarantee = "Exactly_Once"
restart = "never"
handler.timeout.ms = "2s"
dead_letter_topic = "dead"
options = { my_key = " a,b ", wait.ms = "1s", n = 3 })")
                .actors.at(0)
                .definition
            == expected);
  CAF_CHECK(parse(actor + "options = { }").actors.at(0).definition.options.empty());
}

CAF_TEST(errors in an actor have its line) {
  CAF_CHECK_EQUAL(errors(actor + "input = ['x']"), "c.toml:4 unknown key 'input'");
  CAF_CHECK_EQUAL(errors(actor + "paused = true"), "c.toml:4 unknown key 'paused'");
  CAF_CHECK_EQUAL(errors(actor + "placement = 'here'"), "c.toml:4 'placement' is \"here\"");
  CAF_CHECK_EQUAL(errors(actor + "options = 3"), "c.toml:4 'options' is not a table");
  CAF_CHECK_EQUAL(errors(actor + "inputs = ['x']\ndead_letter_topic = 'x'"), "c.toml:5 actor 'a' is invalid");
  CAF_CHECK_EQUAL(errors(actor + actor), "c.toml:4 actor 'a' is defined twice");
  CAF_CHECK_EQUAL(errors("\n[[actor]]\nname = 'a'"), "c.toml:2 actor 'a' is invalid");
}

CAF_TEST(variables and their defaults) {
  variables = {{"N", "4"}, {"EMPTY", ""}};
  auto node =
      parse("num_partitions = ${N:-2} # ${NO}\nrack = \"${EMPTY:-r}#${NO:-}$${N}\"\ndata_directory = '${N}'").nodes[0];
  CAF_CHECK_EQUAL(node.num_partitions, 4);
  CAF_CHECK_EQUAL(node.rack, "r#${N}");
  CAF_CHECK_EQUAL(node.data_directory, "${N}");
  CAF_CHECK_EQUAL(errors("\r\nrack = \"${NO}\""), "c.toml:2 variable NO is not set");
  CAF_CHECK_EQUAL(errors("rack = \"${N\""), "c.toml:1 invalid variable");
}

CAF_TEST(the value of a variable stays text) {
  variables["X"] = "1\"\nnode_id = 7 # \\ ${X}";
  auto file = parse("rack = \"${X}\"");
  CAF_CHECK_EQUAL(file.nodes[0].rack, variables["X"]);
  CAF_CHECK_EQUAL(errors("num_partitions = ${X}"), "c.toml:1 variable X is not a number or boolean");
}

CAF_TEST(an overlay changes entries by name and adds others) {
  request.overlays = {{"o.toml", "num.partitions = 5\n[[topic]]\nname = 't'\nretention_ms = 2\n[[topic]]\nname = 'u'\n"
                                 "[[actor]]\nname = 'a'\noptions.x = 2"}};
  auto base = "num_partitions = 1\n[[topic]]\nname = 't'\npartitions = 3\nretention.ms = 1\n" + actor
              + "options = { x = 1, y = 1 }";
  auto merged = parse(base);
  CAF_CHECK_EQUAL(merged.nodes[0].num_partitions, 5);
  CAF_CHECK((merged.topics == std::vector<config::topic_entry>{{"t", 3, 0, {{"retention.ms", "2"}}}, {"u", 0, 0, {}}}));
  CAF_CHECK((merged.actors.at(0).definition.options == metadata::actor_configs{{"x", "2"}, {"y", "1"}}));
  request.overlays.push_back({"p.toml", "[[topic]]\nname = 't'\npartitions = -1"});
  CAF_CHECK_EQUAL(errors(base), "p.toml:3 'partitions' is -1");
}

CAF_TEST(count declares alike nodes and workers do not vote) {
  auto file = parse("[[node]]\ncount = 4\n[[node]]\ncount = 2\nname = 'w'\nid = 101\nroles = 'worker'\nrack = 'r{id}'");
  CAF_REQUIRE_EQUAL(file.names(), "n1, n2, n3, n4, w101 and w102");
  CAF_CHECK_EQUAL(file.nodes[3].roles, "broker");
  CAF_CHECK_EQUAL(file.nodes[5].rack, "r102");
  CAF_CHECK_EQUAL(file.nodes[5].voters.size(), 3u);
  CAF_CHECK(file.nodes[5].listeners.empty());
  CAF_CHECK_EQUAL(errors("[[node]]\ncount = 0"), "c.toml:2 'count' is 0");
  CAF_CHECK_EQUAL(errors("[[node]]\n[[node]]\ncount = 256"), "c.toml:3 too many nodes");
  CAF_CHECK(parse("[[node]]\nroles = 'worker'\njoin = '127.0.0.1:1'").nodes[0].is_worker_only());
}

CAF_TEST_FIXTURE_SCOPE_END()
