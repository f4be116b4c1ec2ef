#define CAF_SUITE versions

#include "actors/peer/peer_link.hpp"
#include "tests/integration/peer/peer_node.hpp"
#include "tests/integration/peer/raw_client.hpp"

#include "caf/test/unit_test.hpp"

using namespace troupe;
using namespace troupe::peer;

namespace {

/// Node 1 runs this release. The test plays node 2 in another one.
struct mixed_releases {
  static constexpr std::size_t frame_version_at = 5;

  greeting two_with(peer_versions versions) {
    auto machine = machine_id_of(two.system(), two.system().node());
    return {two.id(), one.id(), peer_incarnation{2}, 9, "test", machine, std::move(versions)};
  }

  std::string reply_to(peer_versions versions) {
    raw_client client{one.port()};
    client.send(encode(two_with(std::move(versions))));
    return client.read_frame();
  }

  std::string refusal_of(peer_versions versions) {
    return decode_verdict(reply_to(std::move(versions))).value().sentence;
  }

  peer_node one{settings_of(1)};
  peer_node two{settings_of(2)};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(version_tests, mixed_releases)

CAF_TEST(a dialer of the first release is welcomed in its own frame version) {
  auto frame = reply_to({});
  CAF_CHECK_EQUAL(frame.at(frame_version_at), 4);
  CAF_CHECK(decode_verdict(frame).value().code == verdict_code::welcome);
}

CAF_TEST(an acceptor of the first release is redialed in its own frame version) {
  pollfd listener{listen_at(resolve("127.0.0.1", 0, false).value().front()).value(), POLLIN, 0};
  one.want({{two.id(), "127.0.0.1", port_of(listener.fd)}});
  raw_client first{listener};
  CAF_CHECK(first.read_frame().at(frame_version_at) == 5);
  first.send(encode(verdict{verdict_code::refused, "it speaks version 5", two_with({})}));
  raw_client second{listener};
  CAF_CHECK(second.read_frame().at(frame_version_at) == 4);
  CAF_CHECK(one.in().statuses().empty());
  second.send(encode(verdict{verdict_code::welcome, {}, two_with({})}));
  auto commit = second.read_frame();
  CAF_CHECK(decode_commit(commit) && commit.at(frame_version_at) == 4);
  ::close(listener.fd);
}

CAF_TEST(a later release is welcomed if the protocol ranges overlap) {
  CAF_CHECK_EQUAL(refusal_of({{20, 21}}), "no common peer protocol version: node 2 speaks 20-21, node 1 speaks 4-12");
  peer_versions later{{5, 21}, {{"metadata.version", {7, 20}}, {"other.version", {0, 1}}}};
  auto said = decode_verdict(reply_to(later)).value();
  CAF_CHECK(said.code == verdict_code::welcome && said.mine.versions == peer_versions::of_this_release());
  CAF_CHECK(later.shared_protocol(said.mine.versions) == peer_protocol::latest);
}

CAF_TEST(a node below the finalized level is disconnected and then refused) {
  one.want({two.address()});
  CAF_REQUIRE(one.in().wait_for(two.id(), true));
  CAF_CHECK(one.in().statuses().back().protocol == peer_protocol::latest);
  caf::anon_send(one.gate(), peers_wanted{{}, {}, {{"metadata.version", 20}}});
  CAF_REQUIRE(one.in().wait_for_sentence(two.id(), "does not support metadata.version 20"));
  CAF_CHECK_EQUAL(refusal_of({}), "node 2 does not support metadata.version 20 (only 7): run a newer release on it");
}

CAF_TEST_FIXTURE_SCOPE_END()
