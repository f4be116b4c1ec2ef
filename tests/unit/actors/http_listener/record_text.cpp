#define CAF_SUITE record_text

#include "caf/test/unit_test.hpp"

#include "actors/http_listener/record_text.hpp"
#include "actors/http_listener/stream_position.hpp"

using namespace troupe;
using namespace troupe::http_listener;
using namespace std::string_literals;

namespace {

const std::string zero_topic = topic_id{}.to_string();

/// What follows the timestamp.
std::string members_of(client::new_record record) {
  record.timestamp = timestamp_ms{7};
  const auto batch = client::make_batch("t", partition_id{1}, offset{4}, {std::move(record)}).value();
  const auto event = record_event(partition_id{1}, *batch.begin());
  const std::string start = "data: {\"partition\":1,\"offset\":4,\"timestamp\":7,";
  CAF_REQUIRE(event.starts_with(start) && event.ends_with("}\n"));
  return event.substr(start.size(), event.size() - start.size() - 2);
}

std::string value_of(const std::string& value) {
  const auto members = members_of(client::make_record(value));
  return members.substr(11, members.size() - 11 - 13);
}

} // namespace

CAF_TEST(JSON objects and arrays are embedded with their digits) {
  CAF_CHECK_EQUAL(value_of("{\"n\":\r\n123456789012345678901.50}"), R"("value":{"n":  123456789012345678901.50})");
  CAF_CHECK_EQUAL(value_of("[]\n"), R"("value":[] )");
  CAF_CHECK_EQUAL(value_of("100"), R"("value":"100")");
  CAF_CHECK_EQUAL(value_of("\xff"), R"("value_base64":"/w==")");
}

CAF_TEST(an event leaves out the cause of its record) {
  auto record = client::make_record("v");
  record.headers = {{"troupe.cause", bytes::copy_of("a 1")}, {"own", bytes::copy_of("kept")}};
  CAF_CHECK_EQUAL(members_of(record), R"("key":null,"value":"v","headers":[{"key":"own","value":"kept"}])");
}

CAF_TEST(text cannot forge an event or a member) {
  CAF_CHECK_EQUAL(value_of("a\n\nid: 1\rdata: b"), R"("value":"a\n\nid: 1\rdata: b")");
  CAF_CHECK_EQUAL(value_of(R"({},"key":"root")"), R"("value":"{},\"key\":\"root\"")");
  CAF_CHECK_EQUAL(value_of("{}\0,1"s), R"("value":"{}\u0000,1")");
  CAF_CHECK_EQUAL(
      members_of({bytes::copy_of("k\n"), std::nullopt, {{"\xff", std::nullopt}, {"b", bytes::copy_of("[")}}}),
      R"("key":"k\n","value":null,"headers":[{"key_base64":"/w==","value":null},{"key":"b","value":"["}])");
}

CAF_TEST(event ids are read back and nothing else is one) {
  CAF_CHECK(parse_event_id(zero_topic + ".0.17") == stream_position{{}, {{offset{0}}, {offset{17}}}});
  const stream_position with_epoch{{}, {{offset{5}, leader_epoch{3}}, {offset{17}}}};
  CAF_CHECK(parse_event_id(zero_topic + ".5-3.17") == with_epoch);
  for (const auto& [format, rest] :
       {std::pair{id_format::offsets_and_epochs, ".5-3.17"}, {id_format::offsets, ".5.17"}}) {
    std::string id;
    append_event_id(with_epoch, id, format);
    CAF_CHECK_EQUAL(id, zero_topic + rest);
  }
  for (const auto* rest :
       {"", ".", ".1.", ".-1", ".1-", ".1--1", ".1-2-3", ".1-9999999999", ".1x", ". 1", ".99999999999999999999"})
    CAF_CHECK(!parse_event_id(zero_topic + rest));
  CAF_CHECK(!parse_event_id("") && !parse_event_id("1.5"));
}

CAF_TEST(a reply is never a web page) {
  CAF_CHECK_EQUAL(std::string{content_type_of(" {\"a\":1}")}, "application/json");
  CAF_CHECK_EQUAL(std::string{content_type_of("<html>")}, "text/plain; charset=utf-8");
  CAF_CHECK_EQUAL(std::string{content_type_of("\xc3")}, "application/octet-stream");
}
