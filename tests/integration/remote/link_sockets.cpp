#define CAF_SUITE link_sockets
#include "caf/test/unit_test.hpp"

#include "actors/remote/link.hpp"
#include "actors/remote/link_threads.hpp"
#include "runtime/net/stream.hpp"
#include "runtime/wire/api_versions.hpp"
#include "runtime/wire/produce.hpp"

#include <atomic>
#include <future>
#include <set>
#include <thread>

#include <poll.h>

using namespace troupe;
using namespace std::chrono_literals;

namespace {

/// Accepts one link and responds to its ApiVersions. It reads only when the test tells it to.
class silent_broker {
public:
  net::address address() const { return {"127.0.0.1", net::port_of(listener_.get())}; }

  void accept() {
    await_input(listener_.get());
    stream_.emplace(std::move(net::accept_from(listener_.get()).value()->socket), nullptr);
    while (requests_.empty())
      CAF_REQUIRE(read());
    wire::api_versions_response versions;
    versions.api_keys.push_back({static_cast<std::int16_t>(wire::api_key::produce), 3, 9});
    std::vector<char> out;
    wire::append_response(requests_[0].correlation_id, requests_[0].version, versions, out);
    const std::string_view response{out.data(), out.size()};
    CAF_REQUIRE(stream_->write({&response, 1}) == response.size());
  }

  /// Reads until the link closes, and returns the number of whole requests after ApiVersions.
  std::size_t read_all() {
    while (read()) {
    }
    return requests_.size() - 1;
  }

private:
  static void await_input(int descriptor) {
    pollfd wanted{descriptor, POLLIN, 0};
    CAF_REQUIRE_EQUAL(::poll(&wanted, 1, 20'000), 1);
  }

  bool read() {
    await_input(stream_->descriptor());
    auto size = stream_->read([this](std::string_view data) {
      while (!data.empty())
        if (auto frame = frames_.next(data).value())
          requests_.push_back(wire::open_request(*frame).value().header);
    });
    return size.has_value();
  }

  net::unique_socket listener_ = net::listen_at(net::address{"127.0.0.1", 0}).value();
  std::optional<net::stream> stream_;
  wire::frame_reader frames_{limits::frame_max_bytes};
  std::vector<wire::request_header> requests_;
};

/// Its actor system has no middleman.
struct fixture {
  remote::link_handle connect(silent_broker& broker) {
    remote::link_settings settings;
    settings.server = broker.address();
    settings.owner = caf::actor_cast<caf::actor>(self);
    auto link = remote::open_link(system, settings);
    broker.accept();
    self->receive([](const remote::link_up&) {}, caf::after(20s) >> [] { CAF_FAIL("the link has not connected"); });
    return link;
  }

  static void produce(const remote::link_handle& link, const bytes& records, std::function<void(bool)> done) {
    wire::produce_request request;
    request.topic_data.emplace_back().partition_data.emplace_back().records = records;
    caf::anon_send(link, remote::link_call{remote::make_call<wire::produce_response>(
                             std::move(request), {records.size(), 0, false},
                             [done](const result<wire::produce_response>& outcome) { done(outcome.has_value()); })});
  }

  /// 12 MiB with acks=0, which is more than the sockets hold.
  void flood(const remote::link_handle& link) {
    auto records = bytes::copy_of(std::string(256 * limits::kib, 'x'));
    for (std::size_t i = 0; i < flood_count; ++i)
      produce(link, records, [this](bool is_sent) { ++(is_sent ? sent : failed); });
  }

  std::thread::id thread_of(const remote::link_handle& link) {
    // A new link runs on the scheduler until its mailbox is empty for the first time.
    auto& actor = dynamic_cast<caf::scheduled_actor&>(*caf::actor_cast<caf::abstract_actor*>(link));
    const auto deadline = std::chrono::steady_clock::now() + 20s;
    while (!actor.mailbox().blocked() && std::chrono::steady_clock::now() < deadline)
      std::this_thread::yield();
    auto thread = std::make_shared<std::promise<std::thread::id>>();
    produce(link, {}, [thread](bool) { thread->set_value(std::this_thread::get_id()); });
    return thread->get_future().get();
  }

  static constexpr std::size_t flood_count = 48;
  std::atomic<std::size_t> sent{0};
  std::atomic<std::size_t> failed{0};
  caf::actor_system_config config;
  caf::actor_system system{config};
  caf::scoped_actor self{system};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(link_sockets_tests, fixture)

CAF_TEST(a closing link first sends its requests with acks 0) {
  silent_broker broker;
  auto link = connect(broker);
  flood(link);
  caf::anon_send(link, remote::link_close{});
  CAF_CHECK_EQUAL(broker.read_all(), flood_count);
  self->wait_for(link);
  CAF_CHECK_EQUAL(sent.load(), flood_count);
}

CAF_TEST(a closing link gives up on a broker that does not read and reports only what the socket took) {
  silent_broker broker;
  auto link = connect(broker);
  flood(link);
  caf::anon_send_exit(link, caf::exit_reason::user_shutdown);
  self->wait_for(link);
  CAF_CHECK_GREATER(failed.load(), 0U);
  CAF_CHECK_EQUAL(sent + failed, flood_count);
  CAF_CHECK_EQUAL(broker.read_all(), sent.load());
}

CAF_TEST(links to different brokers run on different threads up to the limit) {
  std::vector<silent_broker> brokers(remote::link_threads_max() + 2);
  std::vector<remote::link_handle> links;
  std::set<std::thread::id> threads;
  for (auto& broker : brokers)
    threads.insert(thread_of(links.emplace_back(connect(broker))));
  CAF_CHECK_EQUAL(threads.size(), remote::link_threads_max());
  for (auto& link : links)
    caf::anon_send_exit(link, caf::exit_reason::kill);
}

CAF_TEST(links to one broker share a thread that is not kept without them) {
  auto first = remote::link_thread_for(system, {"127.0.0.1", 1}).value();
  CAF_CHECK(remote::link_thread_for(system, {"127.0.0.1", 1}).value() == first);
  CAF_CHECK_EQUAL(first.use_count(), 1);
  caf::actor_system_config other_config;
  caf::actor_system other{other_config};
  CAF_CHECK(remote::link_thread_for(other, {"127.0.0.1", 1}).value() != first);
}

CAF_TEST_FIXTURE_SCOPE_END()

CAF_TEST(a large frame is read into its own memory) {
  auto listener = net::listen_at(net::address{"127.0.0.1", 0}).value();
  auto address = net::resolve({"127.0.0.1", net::port_of(listener.get())}, true).value().front();
  net::stream sender{net::unique_socket{net::begin_connect(address).value()}, nullptr};
  pollfd connected{listener.get(), POLLIN, 0};
  CAF_REQUIRE_EQUAL(::poll(&connected, 1, 20'000), 1);
  net::stream receiver{std::move(net::accept_from(listener.get()).value()->socket), nullptr};
  std::string body(limits::mib, 0), sent;
  for (std::size_t i = 0; i < body.size(); ++i)
    body[i] = static_cast<char>(i % 251);
  for (int i = 0; i < 4; ++i)
    sent += std::string{"\0\x10\0\0", 4} + body;
  wire::frame_reader frames;
  std::size_t whole = 0, in_place_bytes = 0;
  auto deliver = [&](std::string_view data) {
    in_place_bytes += data.data() == frames.room().data() ? data.size() : 0;
    while (!data.empty())
      if (auto frame = frames.next(data).value())
        whole += frame->view() == body ? 1 : 100;
  };
  for (std::string_view rest = sent; whole < 4;) {
    rest.remove_prefix(sender.write({&rest, rest.empty() ? 0u : 1u}).value());
    CAF_REQUIRE(receiver.read(deliver, net::stream::read_max_bytes, frames.room()));
  }
  CAF_CHECK_EQUAL(whole, 4u);
  CAF_CHECK_GREATER(in_place_bytes, sent.size() / 2);
}
