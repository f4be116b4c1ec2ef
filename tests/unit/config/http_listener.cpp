#define CAF_SUITE config_http_listener

#include "config/node/http_listener.hpp"

#include "caf/test/unit_test.hpp"
#include "tests/support/one_node_options.hpp"

using namespace troupe::config;

namespace {

std::string mistake_of(std::vector<std::string> settings) {
  overrides changes;
  changes.settings = std::move(settings);
  auto parsed = parse_node_options("", "", changes);
  return parsed ? "none" : parsed.error().front().message();
}

} // namespace

CAF_TEST(the listener is off by default and serves other machines only if it is protected or marked) {
  CAF_CHECK(!http_address({}));
  for (const std::string good : {"off", "127.0.0.1:8080", "0.0.0.0:8080,insecure"})
    CAF_CHECK_EQUAL(mistake_of({"http_listener=" + good}), "none");
  const std::map<std::string, std::string> refused{{"0.0.0.0:8080", "without authentication"},
                                                   {"0.0.0.0:8080,tls", "misconfigured"},
                                                   {"127.0.0.1:0", "port 0"},
                                                   {"8080", "HOST:PORT"}};
  for (const auto& [bad, words] : refused)
    CAF_CHECK(mistake_of({"http_listener=" + bad}).find(words) != std::string::npos);
}

CAF_TEST(origins are written as browsers send them) {
  node_options node;
  node.http_allowed_origins = "HTTPS://Shop.example:443/, http://[::1]:8000,capacitor://localhost";
  CAF_CHECK_EQUAL(http_origins(node).value(),
                  (std::vector<std::string>{"https://shop.example", "http://[::1]:8000", "capacitor://localhost"}));
  for (const std::string bad :
       {"*", "null", "shop.example", "https://*.example", "https://shop.example/cart", "https://"})
    CAF_CHECK(mistake_of({"http_allowed_origins=" + bad}).find("list each origin") != std::string::npos);
}
