#define CAF_SUITE frames

#include "actors/peer/peer_link.hpp"
#include "tests/integration/peer/peer_node.hpp"
#include "tests/integration/peer/raw_client.hpp"

#include "caf/test/unit_test.hpp"

using namespace troupe;
using namespace troupe::peer;
using namespace std::string_view_literals;

namespace {

peer_settings patient(int node) {
  auto settings = settings_of(node);
  settings.timeouts.greeting_ms = 60'000;
  return settings;
}

/// The test plays node 2, connected with node 1 in session 7.
struct scripted_peer {
  scripted_peer() {
    client.send(encode(greeting{two.id(), one.id(), peer_incarnation{2}, 7, "test"}));
    client.read_frame();
    client.send(encode_commit());
    CAF_CHECK(client.read_frame() == "\0\0\0\0\0\0\0\0\7"sv);
    client.send(encode_frame_header(hello{7}).view());
    CAF_REQUIRE(one.in().wait_for(two.id(), true));
  }

  peer_node one{patient(1)};
  peer_node two{patient(2)};
  raw_client client{one.port()};
};

} // namespace

CAF_TEST(a piece has the documented layout and may arrive byte by byte) {
  scripted_peer link;
  for (char byte : "\0\0\0\32\1\0\0\0\0\0\0\0\7\2\0\0\0\4\0\0\0\10headbody"sv)
    link.client.send(std::string_view{&byte, 1});
  CAF_REQUIRE(link.one.in().wait_for_messages(1));
  auto got = link.one.in().received().front();
  CAF_CHECK(got.service == peer_service::replication && got.head.view() == "head" && got.body.view() == "body");
}

CAF_TEST(an invalid frame ends the connection with its cause) {
  for (auto [frame, cause] : {std::pair{"\0\0\0\11\11\0\0\0\0\0\0\0\7"sv, "unknown kind 9"},
                              std::pair{"\0\0\0\11\1\0\0\0\0\0\0\0\7"sv, "kind 1 has the wrong size"},
                              std::pair{"\0\0\0\12\0\0\0\0\0\0\0\0\7x"sv, "kind 0 has the wrong size"},
                              std::pair{"\177\0\0\0"sv, "a frame of 2130706432 bytes"}}) {
    scripted_peer link;
    link.client.send(frame);
    CAF_CHECK(link.one.in().wait_for_sentence(link.two.id(), cause));
    CAF_CHECK(link.client.is_closed());
  }
}
