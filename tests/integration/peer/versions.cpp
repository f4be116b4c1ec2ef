#define CAF_SUITE versions

#include "actors/peer/peer_link.hpp"
#include "tests/integration/peer/peer_node.hpp"
#include "tests/integration/peer/raw_client.hpp"
#include "tests/support/captured_log.hpp"

#include "caf/test/unit_test.hpp"

#include <caf/binary_deserializer.hpp>

using namespace troupe;
using namespace troupe::peer;

namespace {

const std::string way_forward =
    " runs a release before 0.9.0: upgrade it to 0.9.0 first, or stop all nodes and start them with this release";

/// A frame of node 2 as 0.1.0 writes it: a greeting, or its refusal of a frame of version 5.
std::vector<char> frame_of_first_release(bool is_refusal) {
  std::vector<char> frame;
  write_cursor out{frame};
  auto put_text = [&](std::string_view text) {
    out.number(static_cast<std::uint16_t>(text.size()));
    out.put(text);
  };
  out.number(std::uint32_t{0});
  out.put(std::string_view{"TrPe"});
  out.number(std::uint16_t{4});
  out.number(static_cast<std::uint8_t>(is_refusal ? 2 : 1));
  if (is_refusal) {
    out.number(static_cast<std::uint8_t>(verdict_code::refused));
    put_text("it speaks version 5 of the protocol between nodes");
  }
  out.number(std::int32_t{2});
  out.number(std::int32_t{1});
  out.number(std::uint64_t{2});
  out.number(std::uint64_t{9});
  put_text("test");
  put_text("machine");
  out.number_at(0, static_cast<std::uint32_t>(frame.size() - greeting_frame_header_bytes));
  return frame;
}

/// What 0.9.0 makes of the machine_id in a greeting for the cluster "test". Empty if it refuses it.
caf::node_id machine_in(caf::actor_system& system, std::string_view body) {
  read_cursor in{body.substr(body.find("test") + 4)};
  const auto text = in.take(in.number<std::uint16_t>());
  caf::node_id machine;
  caf::binary_deserializer source{system, text.data(), text.size()};
  if (source(machine) || source.remaining() != 0)
    return {};
  return machine;
}

/// Node 1 runs this release. The test plays node 2 in another one.
struct mixed_releases {
  static constexpr std::size_t frame_version_at = 5;

  greeting two_with(peer_versions versions) {
    return {two.id(), one.id(), peer_incarnation{2}, 9, "test", std::move(versions)};
  }

  std::string reply_to(peer_versions versions) {
    raw_client client{one.port()};
    client.send(encode(two_with(std::move(versions))));
    return client.read_frame();
  }

  std::string refusal_of(peer_versions versions) {
    return decode_verdict(reply_to(std::move(versions))).value().sentence;
  }

  /// Node 1 dials three times, and gets this frame each time. It logs the cause once, and does not give up.
  void check_dials_fail(const std::vector<char>& refusal, const std::string& cause) {
    pollfd listener{listen_at(resolve("127.0.0.1", 0, false).value().front()).value(), POLLIN, 0};
    const auto port = port_of(listener.fd);
    one.want({{two.id(), "127.0.0.1", port}});
    for (int dials = 0; dials < 3; ++dials) {
      raw_client dialed{listener};
      CAF_CHECK_EQUAL(dialed.read_frame().at(frame_version_at), 5);
      dialed.send(refusal);
      CAF_CHECK(dialed.is_closed());
    }
    CAF_CHECK(one.in().wait_for_sentence(two.id(), cause));
    CAF_CHECK_EQUAL(one.welcome().verdict(1, 0, INT64_MAX), "");
    CAF_REQUIRE(one.stop());
    ::close(listener.fd);
    CAF_CHECK_EQUAL(log.count("no connection with node 2 at 127.0.0.1:" + std::to_string(port) + ": " + cause), 1U);
  }

  /// Node 1 is dialed three times with this frame. It refuses each, and logs the cause once.
  void check_is_refused(const std::vector<char>& hello_frame, const std::string& cause) {
    for (int dials = 0; dials < 3; ++dials) {
      raw_client client{one.port()};
      client.send(hello_frame);
      const auto said = decode_verdict(client.read_frame()).value();
      CAF_CHECK(said.code == verdict_code::refused);
      CAF_CHECK_EQUAL(said.sentence, cause);
      CAF_CHECK(client.is_closed());
    }
    CAF_REQUIRE(one.stop());
    CAF_CHECK(one.in().statuses().empty());
    CAF_CHECK_EQUAL(log.count("refused a connection from 127.0.0.1: " + cause), 1U);
  }

  test::captured_log log;
  peer_node one{settings_of(1)};
  peer_node two{settings_of(2)};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(version_tests, mixed_releases)

CAF_TEST(a dialer of the first release is refused with the way forward) {
  check_is_refused(frame_of_first_release(false), "it" + way_forward);
}

CAF_TEST(an acceptor of the first release is reported with the way forward) {
  check_dials_fail(frame_of_first_release(true), "it" + way_forward);
}

CAF_TEST(a dialer of protocol 11 is refused with the way forward) {
  check_is_refused(encode(two_with({{4, 11}})), "node 2" + way_forward);
}

CAF_TEST(an acceptor of protocol 11 is reported with the way forward) {
  const verdict refusal{verdict_code::refused, "no common peer protocol version", two_with({{4, 11}})};
  check_dials_fail(encode(refusal), "node 2" + way_forward);
}

CAF_TEST(the previous release is welcomed and gets the frames that it expects) {
  CAF_CHECK(decode_verdict(reply_to({{4, 12}})).value().code == verdict_code::welcome);
  pollfd listener{listen_at(resolve("127.0.0.1", 0, false).value().front()).value(), POLLIN, 0};
  peer_node three{settings_of(3)};
  three.want({{two.id(), "127.0.0.1", port_of(listener.fd)}});
  raw_client dialed{listener};
  CAF_CHECK(static_cast<bool>(machine_in(three.system(), dialed.read_frame())));
  dialed.send(encode(verdict{verdict_code::welcome, {}, two_with({{4, 12}})}));
  auto commit = dialed.read_frame();
  CAF_CHECK(decode_commit(commit) && commit.at(frame_version_at) == 4);
  ::close(listener.fd);
}

CAF_TEST(a later release is welcomed if the protocol ranges overlap) {
  CAF_CHECK_EQUAL(refusal_of({{20, 21}}), "no common peer protocol version: node 2 speaks 20-21, node 1 speaks 12");
  peer_versions later{{5, 21}, {{"metadata.version", {7, 20}}, {"other.version", {0, 1}}}};
  auto said = decode_verdict(reply_to(later)).value();
  CAF_CHECK(said.code == verdict_code::welcome && said.mine.versions == peer_versions{});
  CAF_CHECK(later.shared_protocol(said.mine.versions) == peer_protocol::latest);
}

CAF_TEST(a node below the finalized level is disconnected and then refused) {
  one.want({two.address()});
  CAF_REQUIRE(one.in().wait_for(two.id(), true));
  CAF_CHECK(one.in().statuses().back().protocol == peer_protocol::latest);
  caf::anon_send(one.gate(), peers_wanted{{}, {}, {{"metadata.version", 20}}});
  CAF_REQUIRE(one.in().wait_for_sentence(two.id(), "does not support metadata.version 20"));
  CAF_CHECK_EQUAL(refusal_of({{12, 12}, {{"metadata.version", {7, 7}}}}),
                  "node 2 does not support metadata.version 20 (only 7): run a newer release on it");
}

CAF_TEST_FIXTURE_SCOPE_END()
