#define CAF_SUITE conditions

#include "runtime/schema_client/record_filter.hpp"

#include "caf/test/unit_test.hpp"

namespace {

using troupe::schema_client::field_condition;

constexpr std::string_view an_order =
    R"({"id":9007199254740993,"debt":-20,"price":"12.50","zip":"01234","paid":true,"coupon":null,"key":"inner",)"
    R"("day":"2026-02-01","http.status":404,"customer":{"country":"DE"},"items":[{"sku":"A"},{"sku":"B"}]})";

bool holds(std::string_view condition, std::optional<std::string_view> value = an_order) {
  return troupe::schema_client::meets_all({field_condition::parse(condition).value()}, "alice", value);
}

void check_all(bool expected, std::initializer_list<std::string_view> conditions) {
  for (auto condition : conditions)
    if (holds(condition) != expected)
      CAF_ERROR(std::string{condition} << (expected ? " does not hold" : " holds"));
}

} // namespace

CAF_TEST(numbers compare exactly and also when they are strings) {
  check_all(true, {"id=9007199254740993", "id>9007199254740992", "debt<-3", "debt<=-20", "price=12.5", "price>9"});
  check_all(false, {"id=9007199254740992", "debt>-3", "zip=1234", "price='12.5'", "day>1", "debt='-20'", "coupon<1"});
  CAF_CHECK(holds("value>=2", "2"));
}

CAF_TEST(decimals compare exactly beyond the precision of a double) {
  constexpr auto amounts = R"({"a":1.000000000000000002,"b":-1.000000000000000002,"printed":19.989999999999998})";
  for (const auto* condition : {"a>1.000000000000000001", "a!=1", "a=1.0000000000000000020",
                                "a=10.00000000000000002e-1", "b<-1.000000000000000001", "printed=19.99"})
    CAF_CHECK(holds(condition, amounts));
  for (const auto* condition : {"a=1.000000000000000001", "a<=1", "b>=-1"})
    CAF_CHECK(!holds(condition, amounts));
}

CAF_TEST(paths reach nested fields and array elements and keys) {
  check_all(true, {" customer.country == \"DE\" ", ".paid=true", "http.status=404", "items.sku=B", "items.0.sku=A",
                   "items.sku!=C", "key=alice", "value.key=inner", "zip=01234", "day>=2026-01-31"});
  check_all(false, {"items.1.sku=A", "items.2.sku=A", "items.sku!=B", "customer=DE", "key=inner", "paid='true'"});
  CAF_CHECK(holds("value=not json", "not json"));
}

CAF_TEST(timestamps compare as instants) {
  constexpr auto event = R"({"at":"2026-01-31T12:00:00.250Z","until":"9999-12-31T00:00:00.000001Z"})";
  for (const auto* condition : {"at>2026-01-31T12:00:00Z", "at=2026-01-31T13:00:00.25+01:00", "at>2026-01-31",
                                "at<2026-01-31T08:00:00-05:00", "until>9999-12-31T00:00:00Z"})
    CAF_CHECK(holds(condition, event));
}

CAF_TEST(a missing field is null) {
  check_all(true, {"coupon=null", "nothing=null", "id.inner=null", "nothing!=1", "customer!=null"});
  CAF_CHECK(holds("value=null", std::nullopt));
  CAF_CHECK(!holds("id=1", "not json"));
}

CAF_TEST(and binds more tightly than or) {
  for (int bits = 0; bits < 8; ++bits) {
    const bool a = bits & 1, b = bits & 2, c = bits & 4;
    const auto value =
        "{\"a\":" + std::to_string(a) + ",\"b\":" + std::to_string(b) + ",\"c\":" + std::to_string(c) + '}';
    CAF_CHECK_EQUAL(holds("a=1 or b=1 and c=1", value), a || (b && c));
    CAF_CHECK_EQUAL(holds("a = 1  AND\r\n b>0 || c!=0\n", value), (a && b) || c);
    CAF_CHECK_EQUAL(holds("( (a=1) Or b=1 ) && (key='alice' and (c=1 or key=':('))", value), (a || b) && c);
  }
}

CAF_TEST(a word or parenthesis that joins nothing is text) {
  constexpr auto value = R"j({"g":"rock and roll!","q":"a=1 or b=2","f":"f(x)","(ms)":3,"this or that":1,"s":"OR"})j";
  for (const std::string condition :
       {"g=rock and roll!", "q='a=1 or b=2'", "f=f(x)", "(ms)=3", "this or that=1", "s = OR"}) {
    CAF_CHECK(holds(condition, value));
    CAF_CHECK(holds('(' + condition + ") and key=alice", value));
    CAF_CHECK(holds(condition + " and key=alice", value));
    CAF_CHECK(!holds(condition + " and key=bob", value));
  }
}

CAF_TEST(an object does not hide a name with dots) {
  for (const auto* value : {R"({"a":{"x":0},"a.b.c":1})", R"({"a":"text","a.b":{"c":1}})", R"({"a":{"b":{},"b.c":1}})",
                            R"({"a":[{"b":{"c":1}}],"a.b":2})", R"({"a":[],"a.b":{},"a.b.c":1})"}) {
    CAF_CHECK(holds("a.b.c=1", value));
    CAF_CHECK(!holds("a.b.c=null", value));
  }
}

CAF_TEST(JSON may have bytes of Latin 1) { CAF_CHECK(holds("name=René", "{\"name\":\"Ren\xE9\"}")); }

CAF_TEST(the last of repeated keys counts) { CAF_CHECK(holds("a=3", R"({"a":1,"b":2,"a":3})")); }

CAF_TEST(a deeply nested record matches nothing) {
  CAF_CHECK(!holds("value=1", std::string(100'000, '[') + "1" + std::string(100'000, ']')));
}

CAF_TEST(malformed conditions are refused) {
  for (const auto* text : {"", "id", "=1", "id!1", "id=>1", "id<>1", "id=~a", "items[0].sku=A", "(a=1 or b=2",
                           "a=1 and b=>2", "a=1 and not b=2"})
    CAF_CHECK(!field_condition::parse(text).has_value());
}
