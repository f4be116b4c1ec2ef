#define CAF_SUITE typed_actors
#include "caf/test/unit_test.hpp"

#include "runtime/schema/framing.hpp"
#include "tests/system/typed_records/orders.hpp"
#include "tests/unit/actors/typed_records/versions.hpp"

#include <troupe/actor_handler.hpp>
#include <troupe/test_cluster.hpp>

using namespace std::chrono_literals;
using namespace std::string_literals;
using namespace troupe;
using namespace shop;

namespace {

constexpr auto typed_topology = R"(
  [[topic]]
  name = "orders"
  [[topic]]
  name = "copies"
  [[topic]]
  name = "prices"
  [[topic]]
  name = "invalid"
  [[actor]]
  name = "clerk"
  type = "clerk"
  inputs = ["orders"]
  outputs = ["copies"]
  tables = ["prices"]
  dead_letter_topic = "invalid"
)";

/// Reads Avro, keeps it in a store, and writes Protobuf.
struct clerk {
  void operator()(const message& input, context& in) const {
    const auto order = input.value<avro_order>();
    in.store<std::string, avro_order>("orders").put(input.key(), order);
    protobuf_order copy;
    copy.set_id(order.id + in.table<std::string, json_order>("prices").get("extra").value_or(json_order{}).id);
    copy.set_note(order.note.value_or("none"));
    in.send("copies", input.key(), copy);
    in.reply(copy);
  }
};

struct early_clerk {
  static constexpr int concurrency = 4;
  std::int64_t prepare(const message& input) const { return input.value<avro_order>().id; }
  void operator()(const message& input, std::int64_t id, context& in) const { in.send("copies", input.key(), id); }
};

caf::behavior actor_clerk(caf::event_based_actor*) {
  return {[](const message& input, context& in) { in.send("copies", input.key(), input.value<avro_order>().id); }};
}

std::string detail_of(const result<void>& outcome) { return outcome ? "ok" : outcome.error().detail; }

bool mentions(const std::string& text, std::string_view part) {
  if (text.find(part) == std::string::npos)
    CAF_MESSAGE(text);
  return text.find(part) != std::string::npos;
}

struct fixture {
  explicit fixture(handler_type handler = clerk{})
      : cluster{{.topology = typed_topology, .actors = application{}.add("clerk", std::move(handler))}} {}

  template <class Value, class Key = std::string>
  std::string write(const std::string& topic, const Value& value, const Key& key = "key") {
    producer writer{cluster.client()};
    writer.send(topic, key, value);
    return detail_of(writer.flush());
  }

  std::vector<message> await(const std::string& topic, std::size_t count) {
    CAF_REQUIRE(cluster.run_until([&] { return cluster.records(topic).size() >= count; }));
    return cluster.records(topic);
  }

  std::string last_error() const { return cluster.instances("clerk").at(0).last_error; }

  testing::test_cluster cluster;
};

} // namespace

CAF_TEST(an_actor_reads_older_and_newer_versions) {
  fixture at;
  CAF_CHECK_EQUAL(at.write("orders", old_order{1}), "ok");
  CAF_CHECK_EQUAL(at.write("orders", avro_order{.id = 2, .note = "gift"}), "ok");
  CAF_CHECK_EQUAL(at.write("orders", new_order{3, "unknown to the actor"}), "ok");
  std::string seen;
  for (const auto& copy : at.await("copies", 3))
    seen += std::to_string(copy.value<protobuf_order>().id()) + copy.value<protobuf_order>().note() + ' ';
  CAF_CHECK_EQUAL(seen, "1none 2gift 3none ");
  CAF_CHECK_EQUAL(std::string{at.cluster.records("orders")[0].value()}, "\0\0\0\0\1\2"s);
  CAF_CHECK_EQUAL(std::string{at.cluster.records("copies")[0].value().substr(5)}, "\4\2\2\x08\1\x2a\4none");
  CAF_CHECK(mentions(at.cluster.call_schema_registry("GET", "/subjects/copies-value/versions/1"),
                     R"("references":[{"name":"shop/customer.proto","subject":"shop/customer.proto","version":1}])"));
}

CAF_TEST(asks_tables_and_stores_take_the_same_types) {
  fixture at;
  CAF_CHECK_EQUAL(at.write("prices", json_order{.id = 100}, "extra"s), "ok");
  at.cluster.advance(2s);
  CAF_CHECK_EQUAL(at.cluster.client().ask<protobuf_order>("clerk", "ada", avro_order{.id = 5}).value().id(), 105);
  CAF_CHECK_EQUAL(at.cluster.records("orders").at(0).value<avro_order>().id, 5);
  CAF_CHECK_EQUAL(at.cluster.client().get("clerk", "ada", {.store = "orders"}).value().value(),
                  R"({"id":5,"items":{},"note":null,"placed_at":0})");
  CAF_CHECK(at.cluster.client().tell("missing", "ada", avro_order{}).error() == errc::not_found);
}

CAF_TEST(records_wait_while_the_registry_is_down) {
  for (const auto& handler : {handler_type{clerk{}}, handler_type{early_clerk{}}}) {
    fixture at{handler};
    at.cluster.call_schema_registry("POST", "/subjects/orders-value/versions",
                                    nlohmann::json{{"schema", codec<old_order>::schema}}.dump());
    at.cluster.stop_schema_registry();
    at.cluster.write("orders", {{"a", schema::frame(1, "\2")}, {"b", schema::frame(1, "\4")}});
    at.cluster.advance(40s);
    CAF_CHECK(at.cluster.records("copies").empty());
    CAF_CHECK(mentions(at.last_error(), "the schema registry is unavailable"));
    CAF_CHECK(mentions(at.write("orders", avro_order{}), "the schema registry is unavailable"));
    at.cluster.heal();
    CAF_CHECK_EQUAL(at.await("copies", 2).size(), 2U);
    CAF_CHECK(at.cluster.records("invalid").empty());
    const auto instances = at.cluster.instances("clerk");
    CAF_CHECK_EQUAL(instances.at(0).restarts, 0U);
  }
}

CAF_TEST(a_caf_actor_loses_no_record_either) {
  fixture at{actor_handler(actor_clerk)};
  CAF_CHECK_EQUAL(at.write("copies", old_order{}), "ok");
  at.cluster.stop_schema_registry();
  at.cluster.write("orders", {{"a", schema::frame(1, "\2")}});
  at.cluster.advance(5s);
  at.cluster.heal();
  CAF_CHECK_EQUAL(at.await("copies", 2).back().value<int>(), 1);
  CAF_CHECK(at.cluster.records("invalid").empty());
}

CAF_TEST(records_wait_while_the_output_schema_is_refused) {
  fixture at;
  CAF_CHECK_EQUAL(at.write("copies", avro_order{}), "ok");
  CAF_CHECK_EQUAL(at.write("orders", avro_order{.id = 7}), "ok");
  at.cluster.advance(5s);
  CAF_CHECK(mentions(at.last_error(), "cannot register the codec's schema under subject 'copies-value': "));
  at.cluster.call_schema_registry("PUT", "/config/copies-value", R"({"compatibility":"NONE"})");
  CAF_CHECK_EQUAL(at.await("copies", 2).back().value<protobuf_order>().id(), 7);
  CAF_CHECK(at.cluster.records("invalid").empty());
}

CAF_TEST(only_bad_records_become_dead_letters) {
  fixture at;
  CAF_CHECK_EQUAL(at.write("orders", json_order{}), "ok");
  at.cluster.call_schema_registry("POST", "/subjects/text/versions", R"({"schema":"\"string\""})");
  at.cluster.write("orders", {{"", "text"}, {"", schema::frame(99, "")}, {"", schema::frame(2, "\2x")}});
  const auto letters = at.await("invalid", 4);
  const char* causes[] = {"schema id 1 is of type JSON, not AVRO", "it does not start with byte 0",
                          "schema id 99: ", "as an Avro record: schema id 2: "};
  for (std::size_t i = 0; i < letters.size(); ++i)
    CAF_CHECK(mentions(std::string{letters[i].header("troupe.error").value()}, causes[i]));
}

CAF_TEST(protobuf_checks_the_message_and_reads_headers) {
  fixture at;
  CAF_CHECK_EQUAL(at.write("copies", Receipt{}), "ok");
  const auto header = schema::frame(schema::unframe(at.cluster.records("copies").at(0).value()).value().id, "\4\2\2");
  producer writer{at.cluster.client()};
  writer.send("copies", {.value = "\x08\x09", .headers = {{"__value_schema_id", header}}});
  writer.send("copies", {.value = header + "\x08"});
  CAF_REQUIRE(writer.flush());
  const auto records = at.cluster.records("copies");
  auto read = [&](std::size_t i) -> std::string {
    try {
      return std::to_string(records.at(i).value<protobuf_order>().id());
    } catch (const decode_error& thrown) {
      return thrown.what();
    }
  };
  CAF_CHECK(mentions(read(0), "as shop.Basket.Order: it is a shop.Receipt"));
  CAF_CHECK_EQUAL(read(1), "9");
  CAF_CHECK(mentions(read(2), "it is malformed"));
}

CAF_TEST(a_nested_message_is_registered_with_the_map_entries_that_its_indexes_count) {
  fixture at;
  CAF_CHECK_EQUAL(at.write("copies", protobuf_order{}), "ok");
  CAF_CHECK(at.cluster.records("copies").at(0).value().ends_with("\4\2\2"));
  CAF_CHECK(
      mentions(at.cluster.call_schema_registry("GET", "/subjects/copies-value/versions/1", ""), "message CountsEntry"));
}

CAF_TEST(options_choose_the_subject_and_the_schema) {
  fixture at;
  auto& cluster = at.cluster;
  CAF_CHECK_EQUAL(at.write("copies", named_order<subject_strategy::record>{}, old_order{}), "ok");
  CAF_CHECK_EQUAL(at.write("copies", named_order<subject_strategy::topic_record>{}), "ok");
  CAF_CHECK_EQUAL(cluster.call_schema_registry("GET", "/subjects"),
                  R"(["copies-key","copies-shop.Order","shop.Order"])");
  CAF_CHECK(
      mentions(at.write("copies", looked_up_order{}), "cannot find the codec's schema under subject 'copies-value'"));
  CAF_CHECK(
      mentions(at.write("copies", latest_order{}), "cannot write with the latest version of subject 'copies-value'"));
  CAF_CHECK_EQUAL(at.write("copies", old_order{}), "ok");
  CAF_CHECK_EQUAL(at.write("copies", avro_order{}), "ok");
  CAF_CHECK_EQUAL(at.write("copies", looked_up_order{4}), "ok");
  CAF_CHECK_EQUAL(at.write("copies", latest_order{4}), "ok");
  CAF_CHECK_EQUAL(at.write("copies", wrapped_order{{4}}), "ok");
  const auto records = cluster.records("copies");
  CAF_REQUIRE_EQUAL(records.size(), 7U);
  CAF_CHECK_EQUAL(std::string{records[4].value()}, schema::frame(1, "\x08"));
  CAF_CHECK_EQUAL(std::string{records[5].value()}, schema::frame(2, "\x08\0\0\0"s));
  CAF_CHECK_EQUAL(records[5].value<latest_order>().id, 4);
  CAF_CHECK_EQUAL(records[6].value<wrapped_order>().order.id, 4);
  CAF_CHECK(mentions(at.write("prices", json_order{.id = -1}),
                     "the value does not match schema id 4 of subject 'prices-value'"));
}

CAF_TEST(protobuf_with_the_latest_version_uses_its_indexes) {
  fixture at;
  auto evolve = [&](const std::string& messages) {
    const nlohmann::json body{{"schemaType", "PROTOBUF"}, {"schema", "syntax = 'proto3'; package shop;" + messages}};
    at.cluster.call_schema_registry("POST", "/subjects/copies-value/versions", body.dump());
  };
  at.cluster.call_schema_registry("PUT", "/config", R"({"compatibility":"NONE"})");
  evolve("message New {} message Customer { string name = 1; int32 age = 2; }");
  CAF_CHECK_EQUAL(at.write("copies", Customer{}), "ok");
  CAF_CHECK_EQUAL(std::string{at.cluster.records("copies").at(0).value()}, schema::frame(1, "\2\2"));
  evolve("message Customer { int32 name = 1; }");
  CAF_CHECK(mentions(at.write("copies", Customer{}), "shop.Customer.name: the type is int32 in the reader"));
}
