#define CAF_SUITE actor_secrets
#include "caf/test/unit_test.hpp"

#include "runtime/metadata/actor_secrets.hpp"

using namespace troupe::metadata;

namespace {

void check_masked(const std::string& key, const std::string& value, const std::string& shown) {
  CAF_CHECK_EQUAL(masked_value(key, value), shown);
  CAF_CHECK_EQUAL(masked_value(key, shown), shown);
  CAF_CHECK(!is_masked(key, value));
  CAF_CHECK_EQUAL(is_masked(key, shown), shown != value);
}

} // namespace

CAF_TEST(the user and the query of a URL are masked under any name) {
  const std::pair<std::string, std::string> cases[] = {
      {"https://host/hook?token=a&b=c'd#e", "https://host/hook?(hidden)"},
      {"https://ada:p@ss@host:8443/a@b", "https://(hidden)@host:8443/a@b"},
      {"postgresql://ada@db/shop?password=x", "postgresql://ada@db/shop?(hidden)"},
      {"postgres://ada:pa/s?s@db/shop", "postgres://(hidden)@db/shop"},
      {"jdbc:mysql://db/shop?password=a", "jdbc:mysql://db/shop?(hidden)"},
      {"http://a:b@one:1,http://c:d@two:2", "http://(hidden)@one:1,http://(hidden)@two:2"},
      {R"(["http://a?x=1","http://b?y=2"])", R"x(["http://a?(hidden)","http://b?(hidden)"])x"},
      {"local url = 'https://a?key=b'\nreturn url", "local url = 'https://a?(hidden)'\nreturn url"},
      {"cannot call https://a?key=b: refused", "cannot call https://a?(hidden): refused"}};
  for (const auto& [value, shown] : cases)
    check_masked("options.anything", value, shown);
}

CAF_TEST(other text is unchanged) {
  for (const std::string value :
       {"https://host:8443/@ada", "http://[::1]:80/a@b", "https?://(?P<host>.*)", "a?b@c", ""})
    check_masked("options.anything", value, value);
}

CAF_TEST(the values of all headers are masked) {
  check_masked("options.headers.X-Plain", "a", "(hidden)");
  check_masked("options.headers", "X-Plain: a: \"b\"", "X-Plain: (hidden)");
  check_masked("options.headers", R"(["A: b\":c","D:e"])", R"x(["A: (hidden)","D: (hidden)"])x");
}
