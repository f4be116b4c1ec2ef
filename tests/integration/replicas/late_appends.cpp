#define CAF_SUITE late_appends
#include "tests/integration/replicas/replica_workshop.hpp"

#include <spdlog/spdlog.h>

#include "caf/test/dsl.hpp" // last: its macros have everyday names

using namespace troupe;
using namespace std::chrono_literals;

// Producers that have not heard yet who leads now.

namespace {

struct workshop : replica_workshop {
  workshop() : replica_workshop(3) {
    spdlog::set_level(spdlog::level::off);
    make_topic({1, 2, 3});
    CAF_CHECK_EQUAL(send(1, 0), name(errc::none));
    fence(1);
    unfence(1);
    CAF_REQUIRE_EQUAL(leader(), 2);
  }

  /// What becomes of the next batch of a producer.
  std::string send(int id, std::int32_t sequence) {
    auto count = mail(id).appended.size();
    send_numbered(id, 7, sequence);
    pass_until([&] { return mail(id).appended.size() > count; }, 5s);
    return mail(id).appended.size() == count ? "no answer" : std::string{name(mail(id).appended.back().code)};
  }
};

} // namespace

CAF_TEST(the leader of before refuses what comes at once and passes on what comes then) {
  workshop w;
  CAF_CHECK_EQUAL(w.send(1, 1), name(errc::not_leader));
  w.pass(100ms);
  CAF_CHECK_EQUAL(w.send(1, 1), name(errc::none));
  CAF_CHECK_EQUAL(w.mail(1).appended.back().base_offset.value(), 1);
  CAF_CHECK_EQUAL(w.mail(1).appended.back().tag.request, 1u);
  CAF_CHECK_EQUAL(w.send(2, 1), name(errc::none)); // the same one, by the other way
  CAF_CHECK_EQUAL(w.mail(2).appended.back().base_offset.value(), 1);
  CAF_CHECK_EQUAL(w.send(2, 2), name(errc::none));
  CAF_CHECK_EQUAL(w.latest(), "3");
  w.pass(10s);
  CAF_CHECK_EQUAL(w.send(1, 3), name(errc::not_leader));
}

CAF_TEST(who never led passes nothing on and neither does the leader of before for producers without numbers) {
  workshop w;
  w.pass(100ms);
  CAF_CHECK_EQUAL(w.send(3, 1), name(errc::not_leader));
  w.send_numbered(1, no_producer_id.value(), -1);
  w.pass(10ms);
  CAF_CHECK_EQUAL(name(w.mail(1).appended.back().code), name(errc::not_leader));
}

CAF_TEST(what was passed on and is not answered may have been written) {
  workshop w;
  w.pass(100ms);
  w.crash(3);
  w.crash(2); // its connections are still there
  CAF_CHECK_EQUAL(w.send(1, 1), name(errc::timed_out));
}
