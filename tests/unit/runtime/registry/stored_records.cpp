#define CAF_SUITE stored_records
#include "caf/test/unit_test.hpp"

#include "tests/unit/runtime/registry/test_registry.hpp"

using namespace troupe;
using namespace troupe::test;

namespace {

struct foreign_log : test_registry {
  static std::string key(const std::string& subject, int version) {
    return R"({"keytype":"SCHEMA","subject":")" + subject + R"(","version":)" + std::to_string(version)
           + R"(,"magic":1})";
  }

  void store(const std::string& spelling, int id, const std::string& schema, json value = json::object()) {
    auto named = json::parse(spelling);
    value.update({{"subject", named["subject"]}, {"version", named["version"]}, {"id", id}, {"schema", schema}});
    CAF_REQUIRE(replay(spelling, value.dump()).has_value());
  }

  std::string last_key() const { return {log.back().key.begin(), log.back().key.end()}; }
  json last_value() const { return json::parse(log.back().value.value()); }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(stored_record_tests, foreign_log)

CAF_TEST(keys are spelled as by Confluent) {
  add("a", "\"int\"");
  CAF_CHECK_EQUAL(last_key(), key("a", 1));
  auto value = last_value();
  CAF_CHECK(value["subject"] == "a" && value["version"] == 1 && value["id"] == 1 && value["schema"] == "\"int\""
            && value["deleted"] == false);
  call("PUT /config", {{"compatibility", "FULL"}});
  CAF_CHECK_EQUAL(last_key() + last_value().dump(),
                  R"({"keytype":"CONFIG","subject":null,"magic":0}{"compatibilityLevel":"FULL"})");
  call("DELETE /subjects/a");
  CAF_CHECK_EQUAL(last_key() + last_value().dump(),
                  R"({"keytype":"DELETE_SUBJECT","subject":"a","magic":0}{"subject":"a","version":1})");
  call("PUT /mode/a", {{"mode", "READONLY"}});
  CAF_CHECK_EQUAL(last_key(), R"({"keytype":"MODE","subject":"a","magic":0})");
}

CAF_TEST(a delete writes a tombstone for every spelling of the key) {
  store(R"({"subject": "a", "version": 1, "magic": 1, "keytype": "SCHEMA"})", 1, "\"int\"");
  store(R"({"keytype":"SCHEMA","subject":"a","version":1,"magic":0})", 1, "\"int\"");
  CAF_REQUIRE(replay(R"({"keytype":"CONFIG","magic":0})", R"({"compatibilityLevel":"NONE"})").has_value());
  call("DELETE /subjects/a/versions/1");
  call("DELETE /subjects/a/versions/1?permanent=true");
  call("DELETE /config");
  compact_and_reload();
  CAF_CHECK_EQUAL(text("GET /subjects?deleted=true"), "[]");
  CAF_CHECK(call("GET /config")["compatibilityLevel"] == "BACKWARD");
}

CAF_TEST(unknown fields and rules survive) {
  const json rule_set{{"domainRules", {{{"name", "encrypt"}}}}};
  store(key("a", 1), 9, avro_record({"a"}), {{"ts", 17}, {"ruleSet", rule_set}, {"metadata", {{"sensitive", {"a"}}}}});
  CAF_CHECK_EQUAL(add("a", avro_record({"a"})), 9);
  CAF_CHECK_EQUAL(add("b", avro_record({"a"})), 10);
  CAF_CHECK_EQUAL(add("a", avro_record({"a", "b?"})), 11);
  CAF_CHECK(call("GET /schemas/ids/11")["ruleSet"] == rule_set && call("GET /schemas/ids/11").contains("metadata"));
  call("DELETE /subjects/a/versions/1");
  CAF_CHECK(last_value()["ts"] == 17 && last_value()["ruleSet"] == rule_set);
  CAF_REQUIRE(
      replay(R"({"keytype":"CONFIG","subject":"b","magic":0})", json{{"defaultRuleSet", rule_set}}.dump()).has_value());
  call("PUT /config/b", {{"compatibility", "NONE"}});
  CAF_CHECK(last_value()["defaultRuleSet"] == rule_set);
  CAF_CHECK_EQUAL(add("b", "\"int\""), -42205);
}

CAF_TEST(records that cannot be used are reported and change nothing) {
  store(key("a", 1), 1, "\"int\"");
  for (const auto* ignored :
       {R"({"keytype":"NOOP","magic":0})", R"({"keytype":"CLEAR_SUBJECT","subject":"a","magic":0})"})
    CAF_CHECK(replay(ignored, "{}").has_value() && replay(ignored, std::nullopt).has_value());
  const std::string other = R"({"id":1,"schema":"\"long\""})";
  for (const auto& bad : {std::string{"junk"}, std::string{R"({"keytype":"CONTEXT","tenant":"x","magic":0})"},
                          key(":.staging:a", 1), key("a", -1), key("", 1)})
    CAF_CHECK(replay(bad, other).error().detail.starts_with(bad));
  CAF_CHECK(!replay(key("a", 1), R"({"id":"1"})"));
  CAF_CHECK_EQUAL(call("GET /schemas").size(), 1u);
  CAF_CHECK_EQUAL(text("GET /schemas/ids/1/schema"), "\"int\"");
}

CAF_TEST(an id that an import reused belongs to the live schema) {
  store(key("z", 1), 1, "\"int\"", {{"deleted", true}});
  store(key("a", 1), 1, "\"long\"");
  CAF_CHECK_EQUAL(text("GET /schemas/ids/1/schema"), "\"long\"");
  CAF_CHECK_EQUAL(add("b", "\"int\""), 2);
}

CAF_TEST(cyclic and endless references fail with their place) {
  auto to = [](const std::string& subject) -> json {
    return {{"references", {{{"name", "x"}, {"subject", subject}, {"version", 1}}}}};
  };
  store(key("a", 1), 1, "\"int\"", to("b"));
  store(key("b", 1), 2, "\"long\"", to("a"));
  auto request = to("a");
  request["schema"] = "\"int\"";
  CAF_CHECK(call("POST /subjects/c/versions", request)["message"]
            == "Invalid schema: the references of version 1 of subject 'a' form a cycle");
  for (int i = 0; i < 1'100; ++i)
    store(key("s" + std::to_string(i), 1), 10 + i, "\"int\"", to("s" + std::to_string(i + 1)));
  CAF_CHECK_EQUAL(add("c", "\"int\"", to("s0")), -42209);
  CAF_CHECK_EQUAL(error_of("GET /schemas/ids/1"), 0);
}

CAF_TEST(loading parses no schema and a lookup only those of its subject) {
  store(key("a", 1), 1, avro_record({"a"}));
  store(key("b", 1), 2, avro_record({"b"}));
  CAF_CHECK(!state.find_id(1)->content->memo.get());
  CAF_CHECK_EQUAL(add("a", json::parse(avro_record({"a"})).dump(2)), 1);
  CAF_CHECK(state.find_id(1)->content->memo.get() && !state.find_id(2)->content->memo.get());
}

CAF_TEST_FIXTURE_SCOPE_END()
