#define CAF_SUITE text
#include "caf/test/unit_test.hpp"

#include "runtime/base/text.hpp"

using namespace troupe;

CAF_TEST(ordinary text is unchanged) {
  for (const auto* text : {"", "billing-2", "a\\b 'c'", "größe", "注文", "🎭"})
    CAF_CHECK_EQUAL(printable(text), text);
  CAF_CHECK_EQUAL(character_count("größe🎭"), 6u);
}

CAF_TEST(control characters are escaped) {
  CAF_CHECK_EQUAL(printable("a\r\n\tb"), R"(a\r\n\tb)");
  CAF_CHECK_EQUAL(printable("\x1b[2J\x07\x7f"), R"(\x1b[2J\x07\x7f)");
  CAF_CHECK_EQUAL(printable(std::string(1, '\0')), R"(\x00)");
  CAF_CHECK_EQUAL(printable("\xc2\x9b"), R"(\xc2\x9b)");
  CAF_CHECK_EQUAL(printable("\xe2\x80\xaex\xe2\x80\xac"), R"(\xe2\x80\xaex\xe2\x80\xac)");
}

CAF_TEST(malformed sequences are escaped) {
  CAF_CHECK_EQUAL(printable("\x9b"), R"(\x9b)");
  CAF_CHECK_EQUAL(printable("x\xe2\x82"), R"(x\xe2\x82)");
  CAF_CHECK_EQUAL(printable("\xe0\x81\x81"), R"(\xe0\x81\x81)");
  CAF_CHECK_EQUAL(printable("\xed\xa0\x80"), R"(\xed\xa0\x80)");
  CAF_CHECK_EQUAL(printable("\xf4\x90\x80\x80"), R"(\xf4\x90\x80\x80)");
}

CAF_TEST(only a whole byte order mark at the start is removed) {
  CAF_CHECK(troupe::without_byte_order_mark("\uFEFFx\uFEFF") == "x\uFEFF");
  CAF_CHECK(troupe::without_byte_order_mark("\xef\xbb") == "\xef\xbb");
}
