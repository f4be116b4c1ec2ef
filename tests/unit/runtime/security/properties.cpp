#define CAF_SUITE properties
#include "caf/test/unit_test.hpp"

#include "runtime/security/key_store.hpp"
#include "runtime/security/properties.hpp"

#include <algorithm>

using namespace troupe::security;

CAF_TEST(properties follow the Java format) {
  auto read =
      parse_properties("# x=1 \\\r\n A.b = one \\\r\n   two \r\n!y\nc:\\u00e4\\ud83d\\ude00\\n\\\\\nd e=f\nempty");
  CAF_CHECK_EQUAL(read.size(), 4u);
  CAF_CHECK_EQUAL(read["a.b"].value, "one two");
  CAF_CHECK_EQUAL(read["c"].value, "\xc3\xa4\xf0\x9f\x98\x80\n\\");
  CAF_CHECK(read["c"].verbatim.starts_with("\\u00e4"));
  CAF_CHECK_EQUAL(read["d"].value, "e=f");
  CAF_CHECK_EQUAL(read["d"].line, 6u);
}

CAF_TEST(a JAAS file gives only the users of the server) {
  const auto users = parse_jaas_users(
      "\xef\xbb\xbf// user_a=\"1\"\r\nKafkaServer {\r\n x.PlainLoginModule required /* user_b=\"2\" */\r\n"
      " username=\"c\" user_d = \"p;}//\" user_e=bare; Other required user_f=\"4\"; };"
      "Server { x.PlainLoginModule required user_g=\"5\"; };");
  CAF_CHECK(users == (std::map<std::string, std::string>{{"d", "p;}//"}, {"e", "bare"}}));
}

CAF_TEST(JAAS values may be quoted in either way) {
  auto options = parse_jaas_options(R"(a.Module required username = 'a b' password="x\";=" n=1;)").value();
  CAF_CHECK(options == (std::map<std::string, std::string>{{"username", "a b"}, {"password", "x\";="}, {"n", "1"}}));
  for (auto bad : {"", "password=\"hunter2\";", "a.Module required password=\"hunter2;"})
    CAF_CHECK_EQUAL(parse_jaas_options(bad).error().detail.find("hunter2"), std::string::npos);
}

CAF_TEST(PEM that lost its line ends is readable) {
  auto pair = make_authority("ca", {.until_s = 60}).value();
  auto text = pair.key + pair.certificate;
  std::replace(text.begin(), text.end(), '\n', ' ');
  auto store = open_key_store(text, "").value();
  CAF_CHECK(store.certificate == pair.certificate && store.key == pair.key);
  CAF_CHECK(open_key_store("\xCE\xCE\xCE\xCE", "").error().detail.starts_with("JCEKS is not supported"));
  CAF_CHECK(!open_key_store("text", "") && !open_key_store("-----BEGIN CERTIFICATE-----", ""));
}
