#define CAF_SUITE cause
#include "caf/test/unit_test.hpp"

#include "runtime/worker/calls/call_rows.hpp"
#include "runtime/worker/causes/cause.hpp"

using namespace troupe::worker;

CAF_TEST(each kind of cause is read back as it was written) {
  for (const std::string text : {"a 0", "a 3 record in 2 17 1769860800000", "a.b 3 timer t-1 0 0 -1",
                                 "a 3 call t 1 2 3", "a 3 window 10000 20000 4294967295"})
    CAF_CHECK_EQUAL(encode_cause(parse_cause(text).value()), text);
  const cause longest{"a", INT64_MAX, {cause_kind::record, {std::string(249, 't'), INT32_MAX, INT64_MAX, INT64_MIN}}};
  CAF_CHECK(parse_cause(encode_cause(longest)) == longest);
}

CAF_TEST(malformed causes and unprintable names are refused) {
  for (const auto* text : {"", "a", "a x", "a\x1b 1", "a 1 record", "a 1 record in 0 0", "a 1 record in -1 0 0",
                           "a 1 record in 0 -1 0", "a 1 record i\nn 0 0 0", "a 1 record in 0 0 0 0",
                           "a 1 none in 0 0 0", "a 1 window 2 1 0", "a 1 window 1 2 4294967296"})
    CAF_CHECK(!parse_cause(text));
}

CAF_TEST(a call passes its cause to its result) {
  for (const std::string& stored : {std::string{}, std::string{"call in 0 1 2"} + '\0' + '7'}) {
    const open_call call{.task = "charge", .argument = "card", .cause = stored};
    CAF_CHECK(parse_call(encode_call(call)) == call);
    state_store stores{1'000};
    CAF_REQUIRE(stores.table(call_table).set("row", encode_call(call)));
    CAF_REQUIRE(store_outcome(stores, {"row", "receipt", "paid"}));
    const auto result = parse_result(*stores.table(result_table).find("row"));
    CAF_CHECK(result.type == "receipt" && result.value == "paid" && result.cause == stored);
  }
}
