#define CAF_SUITE login_queue

#include "actors/kafka/server/login_queue.hpp"

#include <map>
#include <string>

#include "caf/test/unit_test.hpp"

namespace {

struct logins {
  void enter(std::string_view names, bool has_started) {
    for (auto name : names)
      tickets[name] = queue.enter(has_started, [this, name] { order += name; });
  }
  std::string finish() {
    for (std::size_t next = 0; next != order.size();)
      tickets[order[next++]] = nullptr;
    return order;
  }

  troupe::kafka::login_queue queue{2};
  std::string order;
  std::map<char, troupe::kafka::login_queue::ticket> tickets;
};

} // namespace

CAF_TEST(started logins go first and new ones are taken from both ends) {
  logins all;
  all.enter("abcdefg", false);
  all.enter("XY", true);
  CAF_CHECK_EQUAL(all.order, "ab");
  CAF_CHECK_EQUAL(all.finish(), "abXYcgdfe");
}

CAF_TEST(a connection that closes while it waits neither takes nor frees a turn) {
  logins all;
  all.enter("abcd", false);
  all.tickets.erase('c');
  CAF_CHECK_EQUAL(all.order, "ab");
  CAF_CHECK_EQUAL(all.finish(), "abd");
  all.enter("efg", false);
  CAF_CHECK_EQUAL(all.order, "abdef");
}
