#define CAF_SUITE name_cache
#include "caf/test/unit_test.hpp"

#include "runtime/net/name_cache.hpp"

#include <atomic>
#include <future>

using namespace troupe::net;

CAF_TEST(a failed lookup returns the last address and a good one the new address) {
  std::string host = "none";
  auto names = std::make_shared<name_cache>([&](const address& name) { return resolve(host, name.port, false); },
                                            std::chrono::hours{1});
  const address name{"n1.invalid", 9192};
  CAF_CHECK(!names->look_up(name));
  for (const std::string next : {"127.0.0.2", "127.0.0.3"}) {
    host = next;
    CAF_CHECK_EQUAL(names->look_up(name).value().front().host(), next);
    CAF_CHECK_EQUAL(names->problem_of(name), "");
    host = "none";
    CAF_CHECK_EQUAL(names->look_up(name).value().front().host(), next);
    CAF_CHECK(names->problem_of(name).starts_with("cannot find the host"));
  }
}

CAF_TEST(a lookup that hangs is neither awaited nor repeated) {
  std::promise<void> outage_end;
  auto calls = std::make_shared<std::atomic<int>>(0);
  auto hang_after_first = [calls, ended = outage_end.get_future().share()](const address& name) {
    if (++*calls > 1)
      ended.wait();
    return resolve("127.0.0.2", name.port, false);
  };
  auto names = std::make_shared<name_cache>(hang_after_first, std::chrono::milliseconds{1});
  for (int i = 0; i < 100; ++i)
    CAF_CHECK_EQUAL(names->look_up({"n1.invalid", 9192}).value().front().to_string(), "127.0.0.2:9192");
  CAF_CHECK_LESS_OR_EQUAL(calls->load(), 2);
  outage_end.set_value();
}
