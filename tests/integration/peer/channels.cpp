#define CAF_SUITE channels

#include "actors/peer/link_channels.hpp"
#include "runtime/replication/replica_messages.hpp"
#include "tests/integration/peer/peer_node.hpp"
#include "tests/integration/peer/raw_client.hpp"
#include "tests/integration/peer/test_certificates.hpp"

#include "caf/test/unit_test.hpp"

#include <netinet/in.h>

using namespace troupe;
using namespace troupe::peer;

namespace {

constexpr int partitions = 16;

peer_settings with_connections(int node, std::size_t connections) {
  auto settings = settings_of(node);
  settings.connections = connections;
  settings.timeouts.greeting_ms = settings.timeouts.stop_ms = 60'000;
  return settings;
}

peer_send numbered(node_id to, int partition, int number) {
  const replication::replicated_end message{{{}, partition_id{partition}}, leader_epoch{0}, offset{number}};
  return {to, peer_service::replication, replication::encode(message), {bytes::copy_of(std::string(3'000, 'a'))}};
}

void send_series(peer_node& from, peer_node& to, int length) {
  CAF_REQUIRE(from.in().wait_for(to.id(), true));
  for (int i = 0; i < partitions * length; ++i)
    caf::anon_send(from.gate(), numbered(to.id(), i % partitions, i / partitions));
}

bool has_series(peer_node& node, int length) {
  std::array<std::int64_t, partitions> next{};
  return node.in().wait_for_messages(next.size() * length)
         && std::ranges::all_of(node.in().received(), [&](const peer_received& got) {
              auto message = std::get<replication::replicated_end>(replication::decode(got.head.view(), 0).value());
              return message.end.value() == next.at(message.partition.partition.value())++;
            });
}

/// The connections that the node has accepted.
std::vector<int> sockets_of(const peer_node& node) {
  std::vector<int> found;
  for (int descriptor = 0; descriptor < 256; ++descriptor) {
    sockaddr_in other{};
    socklen_t size = sizeof other;
    if (::getpeername(descriptor, reinterpret_cast<sockaddr*>(&other), &size) == 0 && other.sin_family == AF_INET
        && port_of(descriptor) == node.port())
      found.push_back(descriptor);
  }
  return found;
}

void exchange_over(std::size_t expected_connections, peer_settings dialer, peer_settings acceptor) {
  peer_node one{std::move(dialer)};
  peer_node two{std::move(acceptor)};
  one.want({two.address()});
  send_series(one, two, 100);
  send_series(two, one, 100);
  CAF_CHECK(has_series(one, 100) && has_series(two, 100));
  CAF_CHECK_EQUAL(sockets_of(two).size(), expected_connections);
  CAF_CHECK_EQUAL(two.counters(one.id()).received_messages.value(), 1'600U);
  CAF_CHECK_EQUAL(two.in().statuses().size(), 1U);
}

} // namespace

CAF_TEST(two nodes use the lower number of connections and keep the order of each partition) {
  exchange_over(4, with_connections(1, 4), with_connections(2, 8));
  exchange_over(3, with_connections(2, 8), with_connections(1, 3));
  exchange_over(1, with_connections(1, 4), with_connections(2, 1));
  exchange_over(1, with_connections(1, 1), with_connections(2, 4));
}

CAF_TEST(channels use TLS) {
  const test_certificates certificates;
  auto one = with_connections(1, 4);
  auto two = with_connections(2, 4);
  one.tls = certificates.files(1);
  two.tls = certificates.files(2);
  exchange_over(4, one, two);
}

CAF_TEST(losing any connection is announced once and replaces them all) {
  peer_node one{with_connections(1, 4)};
  peer_node two{with_connections(2, 4)};
  one.want({two.address()});
  for (std::size_t victim = 0; victim < 4; ++victim) {
    send_series(one, two, 10);
    CAF_REQUIRE(has_series(two, 10));
    CAF_CHECK_EQUAL(two.in().statuses().size(), victim == 0 ? 1U : 2U);
    one.in().clear();
    two.in().clear();
    ::shutdown(sockets_of(two).at(victim), SHUT_RDWR);
    CAF_REQUIRE(one.in().wait_for_sentence(two.id(), ""));
  }
}

CAF_TEST(a stop drains every channel) {
  peer_node one{with_connections(1, 4)};
  peer_node two{with_connections(2, 4)};
  one.want({two.address()});
  send_series(one, two, 1);
  CAF_REQUIRE(has_series(two, 1));
  two.in().clear();
  send_series(one, two, 300);
  CAF_CHECK(one.stop());
  CAF_CHECK(has_series(two, 300));
}

CAF_TEST(a link does without channels after they have failed to connect three times) {
  peer_node one{with_connections(1, 4)};
  peer_node two{settings_of(2)};
  greeting who{two.id(), one.id(), peer_incarnation{2}, 0, "test"};
  for (const int offer : {3, 3, 3, 0, 3}) {
    raw_client client{one.port()};
    ++who.session;
    client.send(encode(who));
    client.read_frame();
    client.send(encode_commit());
    CAF_CHECK_EQUAL(int{std::get<hello>(decode_frame(bytes::copy_of(client.read_frame())).value()).channels}, offer);
    client.send(encode_frame_header(hello{who.session, 3}).view());
    CAF_REQUIRE(one.in().wait_for(two.id(), true));

    auto stray = who;
    stray.channel = 1;
    --stray.session;
    raw_client late{one.port()};
    late.send(encode(stray));
    CAF_CHECK(late.is_closed());
    CAF_CHECK(one.in().statuses().back().connected);
  }
}

CAF_TEST(the partitions of one leader are spread evenly whatever the number of brokers) {
  for (int brokers = 1; brokers <= 12; ++brokers) {
    std::array<int, 4> shares{};
    for (int i = 0; i < 48; ++i)
      ++shares.at(channel_of(numbered(node_id{1}, i * brokers, 0), shares.size() - 1));
    CAF_CHECK_LESS_OR_EQUAL(std::ranges::max(shares), 16);
  }
}
