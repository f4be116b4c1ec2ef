#define CAF_SUITE delay

#include "actors/builtin/delay_actor.hpp"
#include "runtime/base/strings.hpp"

#include <troupe/test_handler.hpp>

#include "caf/test/unit_test.hpp"

using namespace troupe;
using namespace std::chrono_literals;

namespace {

testing::test_handler delaying(metadata::actor_configs options) {
  actor_definition definition{.name = "later", .inputs = {"in"}, .outputs = {"out"}};
  definition.options = std::move(options);
  return testing::test_handler{builtin::delay_type(), definition};
}

std::string keys_after(testing::test_handler& actor, std::chrono::milliseconds time) {
  actor.advance(time);
  return strings::join(actor.sent("out"), " ", [](const message& one) { return std::string{one.key()}; });
}

} // namespace

CAF_TEST(records come out whole and in order after the duration) {
  auto actor = delaying({{"after", "1h"}});
  for (int i = 0; i < 12; ++i)
    actor.handle("in", {"same", std::to_string(i)});
  actor.handle("in", {.headers = {{"a", "1"}, {"a", std::nullopt}}});
  CAF_CHECK_EQUAL(keys_after(actor, 1h - 1ms), "");
  actor.advance(1ms);
  const auto sent = actor.sent("out");
  CAF_REQUIRE_EQUAL(sent.size(), 13u);
  for (std::size_t i = 0; i < 12; ++i)
    CAF_CHECK(sent[i].key() == "same" && sent[i].value() == std::to_string(i));
  const auto headers = sent[12].headers();
  CAF_CHECK(!sent[12].has_key() && !sent[12].has_value() && headers.at(0).value == "1" && !headers.at(1).value);
  CAF_CHECK_EQUAL(keys_after(actor, 2h), "");
}

CAF_TEST(a header or a field gives the time) {
  auto actor = delaying({{"time", "at"}, {"time_header", "run-at"}});
  actor.handle("in", {"field", R"({"at":"2090-01-02T00:00:00Z"})"});
  actor.handle("in", {"header", R"({"at":null})", {{"run-at", "2090-01-01T00:00:00Z"}}});
  actor.handle("in", {"past", R"({"at":"1999-01-01T00:00:00Z"})"});
  actor.handle("in", {"null", R"({"at":null})"});
  actor.handle("in", {"tombstone"});
  CAF_CHECK_EQUAL(keys_after(actor, 1s), "past null tombstone");
  CAF_CHECK_EQUAL(keys_after(actor, std::chrono::years{90}), "header field");
}

CAF_TEST(the default store shows the value of a waiting record) {
  auto actor = delaying({{"time", "at"}, {"time_format", "%Y%m%d"}});
  actor.handle("in", {"k", R"({"at":20900131})"});
  CAF_CHECK_EQUAL(keys_after(actor, 1h), "");
  CAF_CHECK_EQUAL(actor.get(actor.keys().at(0)).value(), R"({"at":20900131})");
  CAF_CHECK_EQUAL(keys_after(actor, std::chrono::years{90}), "k");
  CAF_CHECK(actor.keys().empty());
}

CAF_TEST(a record without a valid time fails) {
  auto actor = delaying({{"time", "at"}, {"time_header", "run-at"}});
  auto failures = 0;
  for (const auto& record : std::vector<outgoing_message>{{"k", "{}"},
                                                          {"k", R"({"at":"soon"})"},
                                                          {"k", "", {{"run-at", "x"}}},
                                                          {"k", R"({"at":"20300131"})"},
                                                          {"k", R"({"at":20300131120000})"},
                                                          {"k", "", {{"run-at", "60"}}}})
    try {
      actor.handle("in", record);
    } catch (const decode_error&) {
      ++failures;
    }
  CAF_CHECK_EQUAL(failures, 6);
}

CAF_TEST(options that have no effect are refused) {
  for (const auto& options : std::vector<metadata::actor_configs>{{}, {{"after", "1s"}, {"time_format", "%Y"}}}) {
    builtin::option_reader read{options};
    const builtin::delay_options parsed{read};
    CAF_CHECK(!read.problems().empty());
  }
}

CAF_TEST(a time of day is the next one) {
  auto actor = delaying({{"time", "at"}, {"time_format", "%H:%M"}});
  for (const auto* time : {"00:30", "06:30", "12:30", "18:30"})
    actor.handle("in", {time, R"({"at":")" + std::string{time} + R"("})"});
  CAF_CHECK_EQUAL(keys_after(actor, 1s), "");
  actor.advance(24h);
  CAF_CHECK_EQUAL(actor.sent("out").size(), 4U);
}
