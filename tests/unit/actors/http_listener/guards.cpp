#define CAF_SUITE http_listener_guards

#include "caf/test/unit_test.hpp"

#include "actors/http_listener/browser_rules.hpp"
#include "actors/http_listener/recent_writes.hpp"
#include "actors/http_listener/waiting_requests.hpp"

using namespace troupe;
using namespace troupe::http_listener;

namespace {

const browser_rules open_rules{{"https://shop.example"}, "api.example"};

unsigned status_of(const browser_rules& rules, http::header_fields headers) {
  return rules.screen({.headers = std::move(headers)}).value_or(http::http_response{}).status;
}

struct admissions {
  std::shared_ptr<waiting_requests> waiting;
  std::vector<std::shared_ptr<void>> tickets{};

  unsigned operator()(const std::string& target, std::size_t size_bytes) {
    auto ticket = waiting->admit(target, size_bytes);
    if (ticket)
      tickets.push_back(*ticket);
    return ticket ? 200 : ticket.error().status;
  }
};

} // namespace

CAF_TEST(only listed origins and the own one pass) {
  for (const auto* origin : {"https://shop.example", "http://api.example:8080"})
    CAF_CHECK_EQUAL(status_of(open_rules, {{"host", "api.example:8080"}, {"origin", origin}}), 200u);
  for (const auto* origin : {"null", "http://shop.example", "https://shop.example.test", "http://api.example"})
    CAF_CHECK_EQUAL(status_of(open_rules, {{"host", "api.example:8080"}, {"origin", origin}}), 403u);
  CAF_CHECK_EQUAL(status_of(open_rules, {{"host", "localhost"}, {"sec-fetch-site", "cross-site"}}), 403u);
  CAF_CHECK(open_rules.headers_for({.headers = {{"origin", "https://other.example"}}}).empty());
}

CAF_TEST(a foreign host name passes only where clients log in) {
  const http::header_fields rebound{{"host", "other.example"}, {"origin", "http://other.example"}};
  CAF_CHECK_EQUAL(status_of(open_rules, rebound), 403u);
  CAF_CHECK_EQUAL(status_of({}, rebound), 200u);
}

CAF_TEST(one target cannot take all places) {
  admissions admit{std::make_shared<waiting_requests>(1'000'000)};
  for (std::size_t i = 0; i < waiting_requests::per_target_max; ++i)
    CAF_REQUIRE(admit("stuck", 1) == 200);
  CAF_CHECK_EQUAL(admit("stuck", 1), 429u);
  CAF_CHECK_EQUAL(admit("other", 1), 200u);
  admit.tickets.clear();
  CAF_CHECK_EQUAL(admit.waiting->size() + admit.waiting->used_bytes(), 0u);
}

CAF_TEST(large requests leave room for small ones) {
  admissions admit{std::make_shared<waiting_requests>(1'000'000)};
  for (const auto* target : {"a", "a", "b"})
    CAF_CHECK_EQUAL(admit(target, 600'000), 200u);
  CAF_CHECK_EQUAL(admit("c", 100'000), 503u);
  admit.tickets.pop_back();
  CAF_CHECK_EQUAL(admit("a", 100'000), 429u);
  CAF_CHECK_EQUAL(admit("b", 600'000), 200u);
  CAF_CHECK_EQUAL(admit("c", 100'000), 503u);
  CAF_CHECK_EQUAL(admit("a", 1'000), 200u);
}

CAF_TEST(no single request causes a refusal) {
  admissions admit{std::make_shared<waiting_requests>(1'000'000)};
  CAF_CHECK_EQUAL(admit("a", 50'000'000), 200u);
  CAF_CHECK_EQUAL(admit("a", 100'000), 200u);
  CAF_CHECK_EQUAL(admit("b", 100'000), 200u);
  CAF_CHECK_EQUAL(admit.waiting->used_bytes(), 50'200'000u);
}

CAF_TEST(a write is remembered until it is a day old or the newer ones need its memory) {
  recent_writes writes;
  const auto first = writes.find_or_add("a", 1, 0);
  CAF_CHECK(writes.find_or_add("a", 1, recent_writes::retention_ms - 1) == first);
  const auto now_ms = recent_writes::retention_ms;
  const auto second = writes.find_or_add("a", 1, now_ms);
  CAF_CHECK(second != first);
  for (int large = 0; large < 40; ++large)
    writes.find_or_add(std::to_string(large), 50'000, now_ms);
  CAF_CHECK(writes.find_or_add("a", 1, now_ms) != second);
}
