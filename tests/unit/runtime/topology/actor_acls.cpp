#define CAF_SUITE actor_acls

#include "runtime/topology/actor_acls.hpp"

#include "runtime/metadata/permission_text.hpp"

#include "caf/test/unit_test.hpp"

using namespace troupe;
using namespace troupe::topology;

namespace {

constexpr actor_usage stateless{
    .is_known = true, .has_changelog = false, .has_repartition_topic = false, .uses_event_time = false};

/// A line for each, with a question mark if it is not certain.
std::string needs_of(const std::string& name, const profiled_actors& actors, const std::set<std::string>& topics = {}) {
  std::string text;
  for (const auto& need : needed_acls(name, actors, topics))
    text +=
        permission_text(need.acl.operation, need.acl.resource) + ' ' + need.acl.name + (need.is_certain ? "\n" : "?\n");
  return text;
}

} // namespace

CAF_TEST(an actor without state needs only its topics and its group) {
  const profiled_actors actors{{"a", {{.name = "a", .inputs = {"in"}, .outputs = {"out"}}, stateless}}};
  CAF_CHECK_EQUAL(needs_of("a", actors), "Read on the topic in\nWrite on the topic out\nRead on the group a\n"
                                         "Read on the topic a-replay?\nDelete on the topic a-replay?\n");
}

CAF_TEST(a type that is not known may need its own topics) {
  const profiled_actors actors{{"a", {{.name = "a", .inputs = {"in"}}}}};
  const auto needs = needs_of("a", actors, {"a-repartition"});
  CAF_CHECK(needs.starts_with("Read on the topic in\nRead on the group a\nWrite on the transactional id a-?\n"));
  CAF_CHECK(needs.find("Create on the topic a-changelog?") != needs.npos);
  CAF_CHECK(needs.find("Write on the topic a-repartition?") != needs.npos);
  CAF_CHECK(needs.find("Create on the topic a-repartition") == needs.npos); // the file declares it
}

CAF_TEST(only an actor that waits for others on a node of 0.9.0 may describe them) {
  profiled_actors actors{
      {"source", {{.name = "source", .outputs = {"lines"}}, stateless}},
      {"parser", {{.name = "parser", .inputs = {"lines"}, .outputs = {"prices"}}, stateless}},
      {"queue", {{.name = "queue", .inputs = {"jobs"}, .outputs = {"in"}, .mode = metadata::actor_mode::queue}}},
      {"a", {{.name = "a", .inputs = {"in"}, .tables = {"prices"}}, stateless}}};
  const std::string own = "Read on the topic in\nRead on the topic prices\nRead on the group a\n"
                          "Read on the topic a-replay?\nDelete on the topic a-replay?\n";
  CAF_CHECK_EQUAL(needs_of("a", actors), own);
  actors["a"].definition.wait_for_upstream = true;
  CAF_CHECK_EQUAL(needs_of("a", actors), own);
  actors["a"].waits_by_acl = true;
  CAF_CHECK_EQUAL(needs_of("a", actors), own
                                             + "Describe on the group source\nDescribe on the topic source-changelog\n"
                                               "Describe on the group parser\nDescribe on the topic lines\n");
}

CAF_TEST(an actor may use all of its own transactional ids and none of another actor) {
  profiled_actors actors;
  for (const std::string name : {"pay", "pay-eu", "pay-2", "pay-2024", "payments"})
    actors[name] = {{.name = name, .inputs = {"in"}}};
  for (const auto& [name, actor] : actors) {
    const auto needs = needed_acls(name, actors, {});
    for (const auto& [owner, other] : actors)
      for (const auto instance : {0, 2, 20, 202, 2'024, 20'245}) {
        const auto id = owner + '-' + std::to_string(instance);
        const auto is_allowed = std::ranges::any_of(needs, [&](const needed_acl& need) {
          const auto& acl = need.acl;
          return acl.resource == metadata::acl_resource::transactional_id
                 && (acl.pattern == metadata::acl_pattern::prefixed ? id.starts_with(acl.name) : id == acl.name);
        });
        CAF_CHECK_EQUAL(is_allowed, owner == name);
      }
  }
}
