#define CAF_SUITE string_helpers
#include "caf/test/unit_test.hpp"

#include "runtime/base/strings.hpp"

using namespace troupe;

CAF_TEST(trimming removes only the given blanks) {
  CAF_CHECK(strings::trim(" \t a b\r\n") == "a b");
  CAF_CHECK(strings::trim(" a\n ", " ") == "a\n");
  CAF_CHECK(strings::trim(" \n").empty() && strings::trim("").empty());
}

CAF_TEST(splitting and joining keep empty parts) {
  CAF_CHECK_EQUAL(strings::split("", ',').size(), 1u);
  CAF_CHECK_EQUAL(strings::join(strings::split(",a,,b,", ','), "|"), "|a||b|");
  CAF_CHECK_EQUAL(strings::join(std::vector<int>{}, ", "), "");
  CAF_CHECK_EQUAL(strings::join(std::vector{1, -2}, ", ", std::negate{}), "-1, 2");
}

CAF_TEST(letter case leaves other characters alone) {
  CAF_CHECK_EQUAL(strings::lower("@AZ[Ä"), "@az[Ä");
  CAF_CHECK_EQUAL(strings::upper("`az{ä"), "`AZ{ä");
  CAF_CHECK(strings::equal_ignoring_case("Stable", "sTABLE"));
  CAF_CHECK(!strings::equal_ignoring_case("@", "`") && !strings::equal_ignoring_case("a", "ab"));
}

CAF_TEST(a number takes the whole text and fits its type) {
  CAF_CHECK(strings::to_number<int>("-17") == -17 && strings::to_number<double>("1e3") == 1000.0);
  for (const auto* text : {"", " 1", "1 ", "+1", "-1", "1x", "256"})
    CAF_CHECK(!strings::to_number<unsigned char>(text));
}

CAF_TEST(digits) {
  CAF_CHECK_EQUAL(strings::hex({"\0\x7f\xab", 3}), "007fab");
  CAF_CHECK_EQUAL(strings::zero_padded("12", 4), "0012");
  CAF_CHECK_EQUAL(strings::zero_padded("12345", 4), "12345");
}

CAF_TEST(hexadecimal digits come in pairs) {
  CAF_CHECK_EQUAL(troupe::strings::hex("\x01\xaf"), "01af");
  CAF_CHECK_EQUAL(troupe::strings::from_hex("01aF").value(), "\x01\xaf");
  CAF_CHECK_EQUAL(troupe::strings::from_hex("").value(), "");
  for (const auto* digits : {"0", "0g", " 1", "-1", "0x01"})
    CAF_CHECK(!troupe::strings::from_hex(digits));
}
