#define CAF_SUITE any_reply
#include "caf/test/unit_test.hpp"

#include "actors/kafka/server/session.hpp"

using namespace troupe;

namespace {

struct first_reply {
  std::string text;
};
struct second_reply {
  std::string text;
};

struct receiver {
  void on(const kafka::operation_context&, first_reply& reply) { log += "1" + std::exchange(reply.text, {}); }
  void on(const kafka::operation_context&, second_reply& reply) { log += "2" + reply.text; }

  std::string log;
};

} // namespace

CAF_TEST(a reply of a type that the server does not know reaches its handler by reference) {
  const kafka::session_environment environment{};
  const broker_view view{};
  const kafka::operation_context context{environment, view, {}};
  first_reply first{"a"};
  second_reply second{"b"};
  receiver work;
  CAF_CHECK(!kafka::any_reply::of(second).pass_to<first_reply>(work, context));
  CAF_CHECK((kafka::any_reply::of(second).pass_to<first_reply, second_reply>(work, context)));
  CAF_CHECK((kafka::any_reply::of(first).pass_to<first_reply, second_reply>(work, context)));
  CAF_CHECK_EQUAL(work.log, "2b1a");
  CAF_CHECK(first.text.empty());
}
