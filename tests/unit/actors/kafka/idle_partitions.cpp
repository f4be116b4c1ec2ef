#define CAF_SUITE idle_partitions
#include "tests/unit/actors/kafka/kafka_node.hpp"

#include <troupe/node_options.hpp>

using namespace troupe;

namespace {

/// A consumer with ACLs in force, and one actor that plays 100 empty partitions.
struct idle_consumer : kafka_node {
  explicit idle_consumer(bool uses_session) {
    create("t", 100);
    config::node_options options;
    options.authorizer_enable = options.allow_everyone_if_no_acl_found = true;
    auto environment = session->environment();
    environment.security = security::node_security::create(options, clock).value();
    environment.fetch_sessions = std::make_shared<kafka::fetch_session_cache>(1, kafka::fetch_session_limits{});
    session = std::make_unique<kafka::session>(environment, view());
    request.max_wait_ms = request.min_bytes = 1;
    request.session_epoch = uses_session ? 0 : -1;
    request.topics.emplace_back().topic = "t";
    for (int index = 0; index < 100; ++index)
      request.topics[0].partitions.emplace_back().partition = index;
    for (const std::size_t expected : {100u, 0u, 0u}) {
      send(request, 11);
      CAF_REQUIRE_EQUAL(serve(), expected);
      time_out();
    }
    send(request, 11);
    CAF_REQUIRE(serve() == 0 && !has_answer());
  }
  ~idle_consumer() override { caf::anon_send_exit(partition, caf::exit_reason::user_shutdown); }

  view_ptr view() const {
    auto made = std::make_shared<broker_view>();
    made->image = core.image();
    made->set_routes(topic(), std::make_shared<std::vector<partition_actor>>(100, partition));
    return made;
  }
  topic_id topic() const { return core.image()->find_topic("t")->id; }

  /// Returns how many partitions were asked.
  std::size_t serve() {
    sched.run();
    for (const auto& one : inbox) {
      fetch_reply reply;
      reply.tag = one.tag;
      reply.idle = marks.emplace_back(std::make_shared<std::atomic<bool>>(true));
      session->on(reply);
    }
    return std::exchange(inbox, {}).size();
  }

  void time_out() {
    request_deadline deadline{{session->requests() - 1, 0}};
    session->on(deadline);
    request.session_id = take<wire::fetch_response>().session_id;
    if (request.session_id != 0) {
      ++request.session_epoch;
      request.topics.clear();
    }
  }

  void wake(std::uint32_t index) {
    *marks.at(index) = false;
    fetch_wakeup wakeup{{0, index}, {topic(), partition_id{static_cast<std::int32_t>(index)}}};
    session->on(wakeup);
  }

  wire::fetch_request request;
  std::vector<troupe::fetch_request> inbox;
  std::vector<std::shared_ptr<std::atomic<bool>>> marks;
  partition_actor partition = caf::actor_cast<partition_actor>(sys.spawn(
      [this]() -> caf::behavior { return {[this](const troupe::fetch_request& m) { inbox.push_back(m); }}; }));
};

} // namespace

CAF_TEST(a fetch asks only the partitions that woke it or its connection) {
  for (auto uses_session : {false, true}) {
    idle_consumer consumer{uses_session};
    consumer.wake(7);
    CAF_CHECK_EQUAL(consumer.serve(), 1u);
    consumer.time_out();
    consumer.wake(8);
    consumer.wake(9);
    consumer.send(consumer.request, 11);
    CAF_CHECK_EQUAL(consumer.serve(), 2u);
  }
}

CAF_TEST(a revoked ACL ends the wait for idle partitions) {
  for (auto uses_session : {false, true}) {
    idle_consumer consumer{uses_session};
    consumer.decide(metadata::alter_security{{{.name = "t", .principal = "User:other"}}});
    consumer.session->on(view_update{consumer.view()});
    auto refused = consumer.take<wire::fetch_response>().responses.at(0).partitions;
    CAF_CHECK_EQUAL(refused.size(), 100u);
    CAF_CHECK_EQUAL(refused.back().error_code, wire::number(wire::error_code::topic_authorization_failed));
  }
}

CAF_TEST(the former connection of a fetch session does not take its wakeups) {
  idle_consumer consumer{true};
  consumer.time_out();
  auto former = std::make_unique<kafka::session>(consumer.session->environment(), consumer.view());
  std::swap(former, consumer.session);
  consumer.send(consumer.request, 11);
  CAF_REQUIRE_EQUAL(consumer.serve(), 100u);
  consumer.time_out();
  consumer.send(consumer.request, 11);
  for (const auto& mark : consumer.marks)
    *mark = false;
  for (int connection = 0; connection < 2; ++connection) {
    std::swap(former, consumer.session);
    consumer.wake(7);
  }
  CAF_CHECK_EQUAL(consumer.serve(), 1u);
}
