#define CAF_SUITE control_link
#include "actors/interface/metadata_watch.hpp"
#include "actors/remote/broker_peer.hpp"
#include "actors/remote/gateway.hpp"
#include "runtime/metadata/records.hpp"
#include "runtime/wire/codec.hpp"

#include "caf/test/dsl.hpp"

using namespace troupe;
using namespace std::chrono_literals;

// A node that is paused keeps its connections and says nothing: nobody may wait for it who could ask another
// one.

namespace {

/// What became of one connection.
struct seen_link {
  remote::link_settings settings;
  remote::link_handle link;
  std::vector<remote::call_ptr> calls; ///< a call that goes is answered with an error
  bool left = false;
};

wire::metadata_response two_brokers() {
  wire::metadata_response answer;
  answer.cluster_id = "cluster";
  answer.brokers = {{1, "one", 1, {}}, {2, "two", 2, {}}};
  return answer;
}

/// One broker and one partition, which it leads.
wire::metadata_response led_in(std::int32_t epoch) {
  auto answer = two_brokers();
  answer.brokers.pop_back();
  wire::metadata_response::metadata_response_topic topic;
  topic.name = "orders";
  topic.topic_id.bytes[0] = 7;
  topic.partitions = {{0, 0, 1, epoch, {1}, {1}, {}}};
  answer.topics.push_back(topic);
  return answer;
}

struct fixture : test_coordinator_fixture<> {
  ~fixture() {
    anon_send_exit(gateway, caf::exit_reason::user_shutdown);
    for (auto& one : links)
      anon_send_exit(one->link, caf::exit_reason::user_shutdown);
    sched.run();
  }

  remote::link_handle open(remote::link_settings settings) {
    auto seen = std::make_shared<seen_link>();
    seen->settings = std::move(settings);
    seen->link = sys.spawn([seen](remote::link_handle::pointer) -> remote::link_handle::behavior_type {
      return {
          [seen](const remote::link_call& m) { seen->calls.push_back(m.call); },
          [](remote::link_close) {},
          [seen](remote::link_leave) { seen->left = true; },
      };
    });
    links.push_back(seen);
    return seen->link;
  }

  void start(std::vector<remote::server_address> servers, remote::gateway_settings settings = {}) {
    settings.servers = std::move(servers);
    settings.open = [this](caf::actor_system&, remote::link_settings wanted) { return open(std::move(wanted)); };
    gateway = sys.spawn(remote::gateway, std::move(settings));
    sched.run();
  }

  void connect(std::size_t which) {
    anon_send(gateway, remote::link_up{links.at(which)->link});
    sched.run();
  }

  /// Whatever the node was asked.
  void answer(std::size_t which, const wire::metadata_response& what) {
    constexpr wire::api_version version = 12; // topics have ids
    std::vector<char> body;
    wire::encode(what, version, body);
    for (auto& call : std::exchange(links.at(which)->calls, {}))
      CAF_CHECK(call->answer(bytes::copy_of({body.data(), body.size()}), version).has_value());
    sched.run();
  }

  void pass(std::chrono::milliseconds time) {
    for (auto left = time; left > 0ms; left -= 10ms)
      advance_time(10ms);
  }
  void advance_time(std::chrono::milliseconds time) {
    sched.advance_time(time);
    sched.run();
  }

  view_subscriber view_into(view_ptr& view, topic_scope topics, bool is_producer = false) {
    auto viewer = sys.spawn([&view](view_subscriber::pointer) -> view_subscriber::behavior_type {
      return {[&view](const view_update& m) { view = m.view; }};
    });
    anon_send(gateway, view_subscription{viewer, std::move(topics), is_producer});
    sched.run();
    return viewer;
  }

  /// With one broker that leads "orders". Returns the number of questions for metadata.
  int serve(std::chrono::milliseconds time) {
    auto questions = 0;
    for (; time > 0ms; time -= 10ms, advance_time(10ms)) {
      questions += static_cast<int>(links.at(0)->calls.size());
      answer(0, led_in(1));
      for (; connected < links.size(); ++connected)
        anon_send(links[connected]->settings.owner, remote::link_up{links[connected]->link});
    }
    return questions;
  }

  std::string server(std::size_t which) { return links.at(which)->settings.server.host; }

  std::vector<std::shared_ptr<seen_link>> links;
  std::size_t connected = 0; ///< by serve()
  remote::gateway_actor gateway;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(control_link_tests, fixture)

CAF_TEST(a node that owes its metadata for a second is left and another one is asked) {
  start({{"one", 1}, {"two", 1}, {"three", 1}});
  connect(0);
  CAF_REQUIRE_EQUAL(links.at(0)->calls.size(), 1u);
  pass(900ms);
  CAF_CHECK_EQUAL(links.size(), 1u);
  pass(200ms);
  CAF_REQUIRE_EQUAL(links.size(), 2u);
  CAF_CHECK(links[0]->left);
  CAF_CHECK_EQUAL(server(1), "two");
  connect(1);
  CAF_CHECK_EQUAL(links[1]->calls.size(), 1u); // asked at once
}

CAF_TEST(a node to which nothing connects is left and who is slow gets more time each time) {
  start({{"one", 1}, {"two", 1}});
  pass(1'100ms);
  CAF_REQUIRE_EQUAL(links.size(), 2u);
  CAF_CHECK_EQUAL(server(1), "two");
  pass(1'900ms);
  CAF_CHECK_EQUAL(links.size(), 2u);
  pass(300ms);
  CAF_REQUIRE_EQUAL(links.size(), 3u);
  CAF_CHECK_EQUAL(server(2), "one");
}

CAF_TEST(a node that is gone is followed by the next one at once and a pause is due when all are) {
  start({{"one", 1}, {"two", 1}, {"three", 1}});
  auto lose = [this](std::size_t which) {
    anon_send(gateway, remote::link_trouble{links.at(which)->link, "gone"});
    sched.run();
    advance_time(1ms);
  };
  connect(0);
  lose(0);
  CAF_REQUIRE_EQUAL(links.size(), 2u);
  CAF_CHECK_EQUAL(server(1), "two");
  lose(1);
  CAF_REQUIRE_EQUAL(links.size(), 3u);
  lose(2);
  CAF_CHECK_EQUAL(links.size(), 3u);
  pass(std::chrono::milliseconds{remote::remote_options{}.reconnect_backoff_ms});
  CAF_REQUIRE_EQUAL(links.size(), 4u);
  CAF_CHECK_EQUAL(server(3), "one");
}

CAF_TEST(the only node there is is never left) {
  start({{"one", 1}});
  connect(0);
  pass(5s);
  CAF_CHECK_EQUAL(links.size(), 1u);
  CAF_CHECK(!links[0]->left);
}

CAF_TEST(nodes that answer and then disconnect are asked less and less often) {
  start({{"one", 1}, {"two", 1}});
  wire::metadata_response without_topics;
  without_topics.cluster_id = "cluster";
  std::size_t served = 0;
  for (auto left = 1s + 0ms; left > 0ms; left -= 1ms, advance_time(1ms))
    if (served < links.size()) {
      connect(served);
      answer(served, without_topics);
      anon_send(gateway, remote::link_trouble{links[served++]->link, "this node is isolated"});
      sched.run();
    }
  CAF_CHECK_GREATER(served, 3U);
  CAF_CHECK_LESS(served, 30U); // about 12 pauses, from 20 ms on, fit into a second
}

CAF_TEST(a broker that is gone is tried again as soon as there are news) {
  start({{"one", 1}});
  connect(0);
  auto now = two_brokers();
  answer(0, now);
  CAF_REQUIRE_EQUAL(links.size(), 5u); // two for each broker
  CAF_REQUIRE_EQUAL(server(4), "two");
  anon_send(links[4]->settings.owner, remote::link_trouble{links[4]->link, "gone"});
  sched.run();
  CAF_CHECK_EQUAL(links.size(), 5u);
  answer(0, now);
  CAF_CHECK_EQUAL(links.size(), 5u); // it has a pause
  now.brokers[0].rack = "a";
  anon_send(gateway, remote::metadata_stale{});
  sched.run();
  advance_time(15ms);
  answer(0, now);
  CAF_REQUIRE_EQUAL(links.size(), 7u);
  CAF_CHECK_EQUAL(server(6), "two");
}

CAF_TEST(who cannot reach a broker does not ask more and more) {
  start({{"one", 1}});
  connect(0);
  auto now = two_brokers();
  answer(0, now);
  std::size_t asked = 0;
  std::size_t failures = 0;
  for (std::size_t seen = 1, ms = 0; ms < 10'000; ms += 10) {
    for (; seen < links.size(); ++seen)
      if (server(seen) == "two") {
        ++failures;
        anon_send(links[seen]->settings.owner, remote::link_trouble{links[seen]->link, "refused"});
        sched.run();
      }
    advance_time(10ms);
    asked += links[0]->calls.size();
    answer(0, now);
  }
  CAF_CHECK_GREATER(failures, 10u);
  CAF_CHECK_LESS(asked, 2 * failures + 20); // two for each, and some at first
}

CAF_TEST(a node whose metadata stay old although brokers contradict them is left) {
  start({{"one", 1}, {"two", 1}});
  connect(0);
  wire::metadata_response same;
  same.cluster_id = "cluster";
  answer(0, same);
  int complaints = 0;
  for (; !links[0]->left && complaints < 100; ++complaints) {
    anon_send(gateway, remote::metadata_stale{});
    sched.run();
    pass(50ms);
    answer(0, same);
  }
  CAF_CHECK(complaints >= 10 && complaints <= 25); // a second or so
  CAF_CHECK(links[0]->left);
  pass(50ms);
  CAF_REQUIRE_EQUAL(links.size(), 2u);
  CAF_CHECK_EQUAL(server(1), "two");
}

CAF_TEST(a node that tells of earlier leaders than are known is asked again) {
  start({{"one", 1}});
  view_ptr view;
  const auto viewer = view_into(view, {});
  connect(0);
  answer(0, led_in(5));
  auto known_epoch = [&] { return view->image->find_topic("orders")->partitions[0].leader_epoch.value(); };
  anon_send(gateway, remote::metadata_stale{});
  sched.run();
  for (int i = 0; i < 20; ++i) {
    pass(50ms);
    CAF_REQUIRE_EQUAL(links[0]->calls.size(), 1u);
    answer(0, led_in(4));
    CAF_CHECK_EQUAL(known_epoch(), 5);
  }
  for (int i = 0; i < 10; ++i) {
    pass(50ms);
    answer(0, led_in(4));
  }
  CAF_CHECK_EQUAL(known_epoch(), 4); // the cluster was set back, as it seems
  anon_send_exit(viewer, caf::exit_reason::user_shutdown);
}

CAF_TEST(a subscriber gets no view that lacks its topics) {
  start({{"one", 1}});
  serve(100ms);
  view_ptr view;
  const auto viewer = view_into(view, topic_scope::only("orders"));
  CAF_CHECK(view == nullptr);
  CAF_CHECK_EQUAL(serve(10ms), 1);
  CAF_REQUIRE(view != nullptr);
  CAF_CHECK(view->covers(topic_scope::only("orders")) && !view->covers(topic_scope::only("other")));
  anon_send_exit(viewer, caf::exit_reason::user_shutdown);
}

CAF_TEST(it asks every second only for a producer or a pattern or a missing topic) {
  start({{"one", 1}});
  view_ptr view;
  for (const auto& [topics, is_producer, questions] : {std::tuple{topic_scope::only("orders"), false, 2},
                                                       {topic_scope::only("orders"), true, 10},
                                                       {topic_scope::of(std::array{"orders", "other"}), false, 10},
                                                       {topic_scope{}, false, 10}}) {
    const auto viewer = view_into(view, topics, is_producer);
    serve(6s);
    CAF_CHECK_EQUAL(serve(10s), questions);
    anon_send_exit(viewer, caf::exit_reason::user_shutdown);
  }
}

CAF_TEST(inside a node it asks when its own topics change) {
  const auto watch = std::make_shared<metadata_watch>();
  start({{"one", 1}}, {.options = {.metadata_max_age_ms = 30'000}, .servers = {}, .watch = watch});
  view_ptr view;
  const auto viewer = view_into(view, topic_scope::only("orders"), true);
  serve(90s);
  CAF_CHECK_EQUAL(serve(60s), 2);
  for (const std::string name : {"other", "orders"}) {
    const std::vector<metadata::record> records{metadata::topic_record{name, topic_id{{9}}}};
    const auto change =
        metadata::apply(metadata::metadata_image::empty(), records, metadata::metadata_version{1}).value();
    watch->tell(change.delta, *change.image);
    sched.run();
    CAF_CHECK_EQUAL(serve(10ms), name == "orders" ? 1 : 0);
  }
  CAF_CHECK_GREATER(serve(200ms), 2); // the broker may not have had the change yet
  anon_send_exit(viewer, caf::exit_reason::user_shutdown);
}

CAF_TEST(a node that goes on telling of earlier leaders is left) {
  start({{"one", 1}, {"two", 1}});
  connect(0);
  answer(0, led_in(5));
  auto before = links.size();
  anon_send(gateway, remote::metadata_stale{});
  sched.run();
  int answers = 0;
  for (; !links[0]->left && answers < 100; ++answers) {
    pass(50ms);
    answer(0, led_in(4));
  }
  CAF_CHECK(answers >= 10 && answers <= 25); // a second or so
  pass(50ms);
  CAF_REQUIRE_EQUAL(links.size(), before + 1);
  CAF_CHECK_EQUAL(server(before), "two");
}

CAF_TEST(a broker that owes an answer makes its peer ask who leads) {
  std::size_t asked = 0;
  auto owner = sys.spawn([&asked](remote::peer_owner::pointer) -> remote::peer_owner::behavior_type {
    return {[](const remote::peer_up&) {}, [](const remote::peer_trouble&) {},
            [&asked](remote::metadata_stale) { ++asked; }};
  });
  remote::peer_settings settings;
  settings.server = {"one", 1};
  settings.open = [this](caf::actor_system&, remote::link_settings wanted) { return open(std::move(wanted)); };
  settings.owner = owner;
  auto peer = sys.spawn(remote::broker_peer, std::move(settings));
  sched.run();
  anon_send(caf::actor_cast<remote::peer_actor>(peer), remote::link_slow{links.at(0)->link});
  sched.run();
  CAF_CHECK_EQUAL(asked, 1u);
  anon_send_exit(peer, caf::exit_reason::user_shutdown);
  anon_send_exit(owner, caf::exit_reason::user_shutdown);
  sched.run();
}

CAF_TEST_FIXTURE_SCOPE_END()
