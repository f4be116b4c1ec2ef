#define CAF_SUITE routes
#include "caf/test/unit_test.hpp"

#include "tests/unit/runtime/registry/test_registry.hpp"

using namespace troupe;
using namespace troupe::test;

namespace {

const auto one = avro_record({"a"});
const auto two = avro_record({"a", "b?"});
const auto needs_b = avro_record({"a", "b"});
const std::string invoice = R"({"type":"record","name":"Invoice","fields":[{"name":"order","type":"Order"}]})";

json referring_to(const std::string& subject, int version) {
  return {{"references", {{{"name", "Order"}, {"subject", subject}, {"version", version}}}}};
}

bool mentions(const json& answer, std::string_view part) { return answer.dump().find(part) != std::string::npos; }

} // namespace

CAF_TEST_FIXTURE_SCOPE(route_tests, test_registry)

CAF_TEST(equal schemas share an id and registering again adds no version) {
  CAF_CHECK_EQUAL(add("a", one), 1);
  CAF_CHECK_EQUAL(add("a", two), 2);
  auto written = log.size();
  CAF_CHECK_EQUAL(add("a", json::parse(one).dump(4)), 1);
  CAF_CHECK_EQUAL(log.size(), written);
  compact_and_reload();
  CAF_CHECK_EQUAL(
      add("b", R"({"name": "Order", "type": "record", "fields": [{"type": {"type": "int"}, "name": "a"}]})"), 1);
  CAF_CHECK_EQUAL(text("GET /subjects/a/versions"), "[1,2]");
  CAF_CHECK_EQUAL(text("GET /schemas/ids/1/subjects"), R"(["a","b"])");
  CAF_CHECK_EQUAL(text("GET /schemas/ids/2/versions"), R"([{"subject":"a","version":2}])");
  CAF_CHECK(call("POST /subjects/a", {{"schema", two}}) == call("GET /subjects/a/versions/latest"));
  CAF_CHECK(call("GET /subjects/a/versions/-1")["schema"] == text("GET /schemas/ids/2/schema"));
  CAF_CHECK(call("GET /schemas/guids/" + call("GET /schemas/ids/2")["guid"].get<std::string>())["id"] == 2);
}

CAF_TEST(a normalized lookup finds a schema that was stored as it was sent) {
  const std::string stored = R"({"type":"array","items":"int","z":1,"y":2})";
  add("a", stored);
  auto normalized = schema::parse(schema::format::avro, stored).value()->normalized();
  CAF_CHECK(call("POST /subjects/a?normalize=true", {{"schema", normalized}})["id"] == 1);
  CAF_CHECK(call("POST /subjects/b/versions?normalize=True", {{"schema", stored}}).contains("id"));
  CAF_CHECK(call("POST /subjects/b", {{"schema", normalized}})["version"] == 1);
}

CAF_TEST(errors have Confluent codes) {
  add("a", one);
  for (const auto& [line, code] : std::map<std::string, int>{{"GET /subjects/x/versions", 40401},
                                                             {"GET /subjects/x/versions/1", 40401},
                                                             {"GET /subjects/a/versions/2", 40402},
                                                             {"GET /subjects/a/versions/0", 42202},
                                                             {"GET /subjects/a/versions/99999999999", 42202},
                                                             {"GET /schemas/ids/2", 40403},
                                                             {"GET /schemas/ids/x", 40403},
                                                             {"GET /schemas/guids/x", 40403},
                                                             {"GET /config/a", 40408},
                                                             {"GET /mode/a", 40409},
                                                             {"DELETE /config/a", 40401},
                                                             {"GET /subjects/:.other:a/versions", 42208},
                                                             {"GET /schemas/ids/1?subject=:.other:a", 42208},
                                                             {"GET /subjects/:.:a/versions/", 0},
                                                             {"GET /associations/resources/-/a", 404},
                                                             {"GET /internal/check/1", 404},
                                                             {"PUT /subjects", 405},
                                                             {"POST /subjects/a/versions", 400}})
    CAF_CHECK_EQUAL(line + ' ' + std::to_string(error_of(line)), line + ' ' + std::to_string(code));
  CAF_CHECK_EQUAL(error_of("POST /subjects/a", {{"schema", two}}), 40403);
  CAF_CHECK_EQUAL(error_of("POST /subjects/a/versions", {{"schema", json::parse(two)}}), 42201);
  CAF_CHECK_EQUAL(error_of("PUT /config", {{"compatibility", "sideways"}}), 42203);
  CAF_CHECK_EQUAL(error_of("PUT /config", json::object()), 42203);
  CAF_CHECK_EQUAL(error_of("PUT /config", {{"compatibility", "NONE"}, {"alias", "b"}}), 42205);
  CAF_CHECK_EQUAL(error_of("PUT /mode", {{"mode", 1}}), 42204);
  CAF_CHECK_EQUAL(add("a", "{"), -42201);
  CAF_CHECK_EQUAL(add("a", two, {{"schemaType", "XML"}}), -42201);
  CAF_CHECK_EQUAL(add("a", two, {{"id", 7}}), -42205);
  CAF_CHECK_EQUAL(add("a", one, {{"id", 7}}), -42207);
  CAF_CHECK_EQUAL(add("a", two, {{"ruleSet", {{"domainRules", {{{"name", "encrypt"}}}}}}}), -42205);
  for (const auto& subject : {std::string{"a\nb"}, std::string{"\xff"}, std::string(1025, 'a'), std::string{":.:"}})
    CAF_CHECK_EQUAL(add(subject, one), -42208);
  auto deep = R"({"schema":"\"int\"","metadata":)" + std::string(1'000'000, '[') + std::string(1'000'000, ']') + "}";
  CAF_CHECK_EQUAL(send(request_of("POST /subjects/b/versions", deep)).status, 400u);
  CAF_CHECK_EQUAL(log.size(), 1u);
  CAF_CHECK_EQUAL(add("a", two, {{"id", -1}, {"version", 0}, {"ruleSet", json::object()}, {"other", 1}}), 2);
}

CAF_TEST(the level of the subject or else the global one decides what is compatible) {
  add("a", one);
  auto refused = call("POST /subjects/a/versions", {{"schema", needs_b}});
  CAF_CHECK(refused["error_code"] == 409 && mentions(refused, "Order.b"));
  CAF_CHECK_EQUAL(text("GET /config"), R"({"compatibilityLevel":"BACKWARD"})");
  add("a", two);
  CAF_CHECK(call("POST /compatibility/subjects/a/versions", {{"schema", needs_b}})["is_compatible"] == true);
  CAF_CHECK(call("POST /compatibility/subjects/a/versions/1", {{"schema", needs_b}})["is_compatible"] == false);
  CAF_CHECK(call("POST /compatibility/subjects/new/versions/latest", {{"schema", one}})["is_compatible"] == true);
  CAF_CHECK(call("PUT /config", {{"compatibility", "backward_transitive"}})["compatibility"] == "BACKWARD_TRANSITIVE");
  CAF_CHECK(mentions(call("POST /compatibility/subjects/a/versions?verbose=true", {{"schema", needs_b}}), "Order.b"));
  CAF_CHECK_EQUAL(add("a", needs_b), -409);
  CAF_CHECK(call("GET /config/a?defaultToGlobal=true")["compatibilityLevel"] == "BACKWARD_TRANSITIVE");
  call("PUT /config/a", {{"compatibility", "NONE"}});
  CAF_CHECK_EQUAL(add("a", "\"string\""), 3);
  CAF_CHECK(call("DELETE /config/a")["compatibilityLevel"] == "NONE");
  CAF_CHECK_EQUAL(add("a", needs_b), -409);
  call("DELETE /subjects/a/versions/3");
  call("DELETE /subjects/a/versions/1");
  CAF_CHECK_EQUAL(add("a", needs_b), 4);
}

CAF_TEST(a soft delete keeps the id and a permanent one never frees it) {
  add("a", one);
  add("a", two);
  CAF_CHECK_EQUAL(error_of("DELETE /subjects/a/versions/2?permanent=true"), 40407);
  CAF_CHECK_EQUAL(error_of("DELETE /subjects/a?permanent=true"), 40405);
  CAF_CHECK_EQUAL(text("DELETE /subjects/a/versions/latest"), "2");
  CAF_CHECK_EQUAL(error_of("DELETE /subjects/a/versions/2"), 40406);
  CAF_CHECK_EQUAL(error_of("GET /subjects/a/versions/2"), 40402);
  CAF_CHECK(call("GET /subjects/a/versions/2?deleted=true")["deleted"] == true);
  CAF_CHECK_EQUAL(error_of("GET /schemas/ids/2"), 0);
  CAF_CHECK_EQUAL(error_of("POST /subjects/a", {{"schema", two}}), 40403);
  CAF_CHECK_EQUAL(error_of("POST /subjects/a?deleted=true", {{"schema", two}}), 0);
  CAF_CHECK_EQUAL(add("a", two), 2);
  call("PUT /config/a", {{"compatibility", "NONE"}});
  CAF_CHECK_EQUAL(text("DELETE /subjects/a"), "[1,3]");
  CAF_CHECK_EQUAL(error_of("DELETE /subjects/a"), 40404);
  CAF_CHECK(call("GET /config/a")["compatibilityLevel"] == "NONE");
  CAF_CHECK_EQUAL(text("GET /subjects") + text("GET /subjects?deletedOnly=true"), R"([]["a"])");
  CAF_CHECK_EQUAL(text("DELETE /subjects/a?permanent=true"), "[1,2,3]");
  CAF_CHECK_EQUAL(error_of("GET /config/a"), 40408);
  compact_and_reload();
  CAF_CHECK_EQUAL(log.size(), 1u);
  CAF_CHECK_EQUAL(error_of("GET /schemas/ids/2"), 40403);
  CAF_CHECK_EQUAL(add("a", needs_b), 3);
}

CAF_TEST(references are part of the identity and keep their target) {
  add("order", one);
  add("order", two);
  CAF_CHECK_EQUAL(add("invoice", invoice), -42201);
  CAF_CHECK_EQUAL(add("invoice", invoice, referring_to("order", 3)), -42201);
  CAF_CHECK_EQUAL(add("invoice", invoice, referring_to("order", 1)), 3);
  CAF_CHECK_EQUAL(add("invoice", invoice, referring_to("order", -1)), 4);
  CAF_CHECK(call("GET /schemas/ids/4")["references"] == referring_to("order", 2)["references"]);
  CAF_CHECK_EQUAL(text("GET /subjects/order/versions/1/referencedby"), "[3]");
  CAF_CHECK_EQUAL(error_of("DELETE /subjects/order"), 42206);
  CAF_CHECK_EQUAL(error_of("DELETE /subjects/order/versions/1"), 42206);
  call("DELETE /subjects/invoice");
  CAF_CHECK_EQUAL(error_of("DELETE /subjects/order"), 0);
  CAF_CHECK_EQUAL(add("other", invoice, referring_to("order", 1)), -42201);
  CAF_CHECK_EQUAL(error_of("DELETE /subjects/order?permanent=true"), 42206);
  call("DELETE /subjects/invoice?permanent=true");
  CAF_CHECK_EQUAL(error_of("DELETE /subjects/order?permanent=true"), 0);
}

CAF_TEST(an import keeps ids and texts and a read only registry still finds what it has) {
  add("a", one);
  CAF_CHECK_EQUAL(error_of("PUT /mode", {{"mode", "IMPORT"}}), 42205);
  CAF_CHECK_EQUAL(error_of("PUT /mode/b", {{"mode", "IMPORT"}}), 0);
  CAF_CHECK_EQUAL(add("b", two), -42205);
  CAF_CHECK_EQUAL(add("b", two, {{"id", 1}}), -42205);
  const json place{{"id", 500}, {"version", 7}, {"guid", "00000000-0000-0000-0000-0000000000aa"}};
  for (int i = 0; i < 2; ++i)
    CAF_CHECK_EQUAL(add("b", "not a schema", place), 500);
  CAF_CHECK_EQUAL(add("b", two, {{"id", 501}, {"version", 7}}), -42205);
  CAF_CHECK_EQUAL(add("b", one, {{"id", 20}, {"version", 3}}), 20);
  CAF_CHECK_EQUAL(text("GET /subjects/b/versions"), "[3,7]");
  CAF_CHECK(call("GET /schemas/guids/00000000-0000-0000-0000-0000000000AA")["schema"] == "not a schema");
  call("DELETE /mode/b");
  CAF_CHECK(mentions(call("POST /subjects/b/versions", {{"schema", two}}), "version 7 of subject 'b'"));
  CAF_CHECK_EQUAL(add("a", two), 501);
  call("PUT /mode", {{"mode", "READONLY"}});
  CAF_CHECK_EQUAL(add("a", one), 1);
  CAF_CHECK_EQUAL(add("c", one), -42205);
  CAF_CHECK_EQUAL(error_of("DELETE /subjects/a"), 42205);
  CAF_CHECK_EQUAL(error_of("PUT /config", {{"compatibility", "NONE"}}), 42205);
  call("PUT /mode/c", {{"mode", "READWRITE"}});
  CAF_CHECK_EQUAL(add("c", one), 1);
  call("PUT /mode", {{"mode", "READONLY_OVERRIDE"}});
  CAF_CHECK_EQUAL(add("c", two), -42205);
  rules.read_only_reason = "a mirror";
  CAF_CHECK_EQUAL(error_of("PUT /mode", {{"mode", "READWRITE"}}), 42205);
}

CAF_TEST(listings are filtered and paged) {
  for (const auto* subject : {"a", "ab", "ac", "b"}) {
    add(subject, one);
    add(subject, two);
  }
  call("DELETE /subjects/ab");
  call("DELETE /subjects/ac/versions/1");
  CAF_CHECK_EQUAL(text("GET /subjects?subjectPrefix=a"), R"(["a","ac"])");
  CAF_CHECK_EQUAL(text("GET /subjects?subjectPrefix=:*:&deleted=true&offset=1&limit=2"), R"(["ab","ac"])");
  CAF_CHECK_EQUAL(text("GET /subjects?limit=0"), text("GET /subjects"));
  CAF_CHECK_EQUAL(call("GET /schemas").size(), 5u);
  CAF_CHECK_EQUAL(call("GET /schemas?latestOnly=true").size(), 3u);
  CAF_CHECK_EQUAL(call("GET /schemas?deleted=true&limit=-1").size(), 8u);
}

CAF_TEST(a subject is authorized as its topic) {
  add("orders-value", one);
  add("secret", two);
  using registry::acl_operation;
  std::set granted{acl_operation::describe};
  rules.allows = [&](auto operation, auto topic, bool) { return topic == "orders" && granted.contains(operation); };
  CAF_CHECK_EQUAL(text("GET /subjects"), R"(["orders-value"])");
  CAF_CHECK_EQUAL(call("GET /schemas").size(), 1u);
  CAF_CHECK_EQUAL(error_of("GET /schemas/ids/1"), 0);
  CAF_CHECK(error_of("GET /schemas/ids/2") == 40301 && !mentions(call("GET /schemas/ids/2"), "secret"));
  for (const auto* line : {"GET /subjects/secret/versions", "GET /subjects/missing/versions", "GET /config/secret",
                           "DELETE /subjects/orders-value", "PUT /config/orders-value", "PUT /config", "PUT /mode"})
    CAF_CHECK_EQUAL(error_of(line), 40301);
  CAF_CHECK_EQUAL(add("orders-key", one), -40301);
  granted.insert({acl_operation::write, acl_operation::alter_configs});
  CAF_CHECK_EQUAL(add("orders-key", invoice, referring_to("secret", 1)), -40301);
  CAF_CHECK_EQUAL(error_of("PUT /mode/orders-key", {{"mode", "IMPORT"}}), 40301);
  CAF_CHECK_EQUAL(add("orders-key", one), 1);
}

CAF_TEST(no response shows a referenced schema that the client may not describe) {
  add("order", avro_record({"secret"}));
  add("invoice", invoice, referring_to("order", 1));
  auto changed = json::parse(invoice);
  changed["fields"][0]["type"] = json::parse(avro_record({}));
  call("PUT /config", {{"compatibility", "FULL"}});
  for (auto is_allowed : {true, false}) {
    rules.allows = [&](auto, auto topic, bool) { return is_allowed || topic == "invoice"; };
    for (const auto* line :
         {"GET /schemas/ids/2?format=resolved", "GET /subjects/invoice/versions/1?format=resolved",
          "POST /subjects/invoice/versions", "POST /compatibility/subjects/invoice/versions?verbose=true"})
      CAF_CHECK_EQUAL(mentions(call(line, {{"schema", changed.dump()}}), "secret"), is_allowed);
  }
}

CAF_TEST(a client gets a text that numbers nested messages as it does) {
  const std::string text = "syntax = 'proto3'; message E { map<int32, int32> m = 1; message A {} message B {} }";
  const auto descriptor = schema::parse(schema::format::protobuf, text).value()->serialized();
  const auto spelled = schema::parse(schema::format::protobuf, descriptor).value()->text();
  auto counts_entry = [&](const std::string& target, const std::string& sent) {
    return mentions(call("POST /subjects/" + target, {{"schemaType", "PROTOBUF"}, {"schema", sent}}).at("schema"),
                    "map_entry");
  };
  CAF_CHECK(!counts_entry("a/versions", text));
  CAF_CHECK(!counts_entry("a", descriptor)); // a lookup takes what there is
  for (const std::string subject : {"a", "a", "b"}) {
    CAF_CHECK(counts_entry(subject + "/versions?normalize=true", descriptor));
    CAF_CHECK(counts_entry(subject + "/versions", spelled));
    CAF_CHECK(!counts_entry(subject + "/versions?normalize=true", spelled));
    CAF_CHECK(counts_entry(subject, descriptor));
    CAF_CHECK_EQUAL(call("GET /subjects/" + subject + "/versions").size(), 2u);
    compact_and_reload();
  }
  call("PUT /config/c", {{"normalize", true}}); // the client does not know of that
  CAF_CHECK(counts_entry("c/versions", spelled));
  call("PUT /mode/c", {{"mode", "READONLY"}});
  CAF_CHECK(counts_entry("c/versions", text));
}

CAF_TEST(an Avro schema equals its references inlined) {
  add("order", one);
  auto id = add("invoice", invoice, {{"references", {{{"name", "Order"}, {"subject", "order"}, {"version", "1"}}}}});
  const std::string inlined = call("GET /subjects/invoice/versions/1?format=resolved")["schema"];
  CAF_CHECK(json::parse(inlined)["fields"][0]["type"] == json::parse(one));
  CAF_CHECK_EQUAL(add("invoice", inlined), id);
  CAF_CHECK(call("POST /subjects/invoice?format=resolved", {{"schema", inlined}})["schema"] == inlined);
  CAF_CHECK_EQUAL(text("GET /subjects/invoice/versions"), "[1]");
}

CAF_TEST(a setting is refused unless it says what the registry does) {
  for (const json& setting : {json{{"compatibilityPolicy", "LENIENT"}}, json{{"validateNewSchemas", false}},
                              json{{"validateFields", true}}, json{{"normalise", true}}}) {
    auto body = setting;
    body["compatibility"] = "FULL";
    CAF_CHECK_EQUAL(error_of("PUT /config/a", body), 42205);
  }
  CAF_CHECK_EQUAL(error_of("PUT /config/a", {{"compatibility", "FULL"}, {"alias", ""}, {"validateFields", false}}), 0);
  CAF_CHECK(call("PUT /config/a", {{"compatibilityLevel", "NONE"}, {"normalize", true}})["compatibility"] == "NONE");
  CAF_CHECK_EQUAL(error_of("PUT /mode", {{"mode", "READONLY"}, {"subject", "a"}}), 42205);
  CAF_CHECK_EQUAL(add("a", one, {{"schemaTagsToAdd", {{{"tags", {"PII"}}}}}}), -42205);
  CAF_CHECK_EQUAL(add("a", one, {{"guid", "12"}}), -400);
}

CAF_TEST(empty metadata count only as a whole and a version number asks for a new version) {
  const json owner{{"properties", {{"owner", "x"}}}};
  add("a", one, {{"metadata", owner}});
  auto padded = owner;
  padded["sensitive"] = json::array();
  CAF_CHECK_EQUAL(error_of("POST /subjects/a", {{"schema", one}, {"metadata", padded}}), 0);
  add("a", two, {{"metadata", json::object()}});
  CAF_CHECK(!call("GET /subjects/a/versions/2").contains("metadata"));
  add("a", one, {{"version", 3}});
  CAF_CHECK_EQUAL(text("GET /subjects/a/versions"), "[1,2,3]");
}

CAF_TEST(a GUID covers the metadata as in Confluents registry) {
  add("a", R"("int")", {{"metadata", {{"properties", {{"owner", "billing"}}}, {"sensitive", {"b", "a"}}}}});
  CAF_CHECK(call("GET /subjects/a/versions/1")["guid"]
            == registry::digest_text(registry::digest_of("\"int\"\1ownerbillingab")));
}

CAF_TEST_FIXTURE_SCOPE_END()
