#define CAF_SUITE lanes

#include "actors/peer/inbound_lanes.hpp"
#include "runtime/base/cursor.hpp"

#include "caf/test/unit_test.hpp"

using namespace troupe;
using namespace troupe::peer;

namespace {

bytes filled(std::size_t size, char with) {
  auto made = bytes::allocate(size);
  std::fill_n(made.mutable_data(), size, with);
  return made;
}

peer_send message(peer_service service, std::size_t head_size, std::vector<bytes> body = {}) {
  return {node_id{2}, service, filled(head_size, 'h'), std::move(body)};
}

/// As it arrives at the other side.
piece received(const piece& sent) {
  auto got = sent;
  auto whole = bytes::allocate(sent.content.size());
  std::size_t at = 0;
  for (auto& part : sent.content.parts) {
    std::copy_n(part.data(), part.size(), whole.mutable_data() + at);
    at += part.size();
  }
  got.content.parts.assign(1, whole);
  return got;
}

piece made_piece(peer_service service, std::uint32_t head_size, std::uint32_t message_size, std::size_t content_size) {
  piece made;
  made.service = static_cast<std::uint8_t>(service);
  made.head_size = head_size;
  made.message_size = message_size;
  made.content.parts.assign(1, filled(content_size, 'x'));
  return made;
}

} // namespace

CAF_TEST(a message comes out as it went in whatever its size) {
  for (std::size_t size : {0u, 1u, 1000u, 131'071u, 131'072u, 131'073u, 3'000'000u}) {
    outbound_lanes out;
    inbound_lanes in;
    CAF_REQUIRE(out.push(message(peer_service::replication, 5, {filled(size, 'a'), {}, filled(3, 'b')})));
    std::optional<inbound_message> got;
    for (int i = 0; i < 100 && !got; ++i) {
      auto next = out.next();
      CAF_REQUIRE(next);
      CAF_CHECK(next->content.size() <= piece_max_bytes);
      auto taken = in.take(received(*next));
      CAF_REQUIRE(taken);
      out.give_back(taken->which, taken->spent_bytes);
      if (!taken->messages.empty())
        got = std::move(taken->messages.front());
    }
    CAF_REQUIRE(got);
    CAF_CHECK_EQUAL(std::string{got->head.view()}, "hhhhh");
    CAF_CHECK_EQUAL(got->body.size(), size + 3);
    CAF_CHECK_EQUAL(std::string{got->body.view()}, std::string(size, 'a') + "bbb");
    out.give_back(lane::bulk, got->cost_bytes);
    CAF_CHECK_EQUAL(out.outstanding_bytes(), 0u);
    CAF_CHECK_EQUAL(out.queued_bytes(), 0u);
    CAF_CHECK_EQUAL(out.queued_messages(), 0u);
  }
}

CAF_TEST(no more is on the way than the window allows) {
  outbound_lanes out;
  for (int i = 0; i < 100; ++i)
    CAF_REQUIRE(out.push(message(peer_service::replication, 0, {filled(100'000, 'a')})));
  std::size_t sent = 0;
  while (auto next = out.next())
    sent += next->content.size() + piece_cost_bytes;
  CAF_CHECK_EQUAL(out.outstanding_bytes(), sent);
  CAF_CHECK(sent <= default_lane_limits[1].window_bytes);
  CAF_CHECK(sent + 100'000 + piece_cost_bytes > default_lane_limits[1].window_bytes);
  out.give_back(lane::bulk, 100'000 + piece_cost_bytes);
  CAF_CHECK(out.next());
  CAF_CHECK(!out.next());
}

CAF_TEST(tiny messages are bounded too) {
  outbound_lanes out;
  for (int i = 0; i < 10'000; ++i)
    CAF_REQUIRE(out.push(message(peer_service::raft, 1)));
  while (out.next()) {
  }
  auto sent = 10'000 - out.queued_messages();
  CAF_CHECK_EQUAL(sent, default_lane_limits[0].window_bytes / (piece_cost_bytes + 1));
}

CAF_TEST(small messages that wait share a piece and come out as they went in) {
  outbound_lanes out;
  inbound_lanes in;
  CAF_REQUIRE(out.push(message(peer_service::raft, 0)));
  for (std::size_t i = 1; i < 40; ++i)
    CAF_REQUIRE(out.push(message(i % 2 ? peer_service::controller : peer_service::raft, i, {filled(i * 30, 'a'), {}})));
  CAF_REQUIRE(out.push(message(peer_service::replication, 7))); // another lane
  std::size_t pieces = 0, whole = 0;
  while (auto next = out.next()) {
    ++pieces;
    CAF_CHECK(next->content.size() <= shared_piece_max_bytes);
    auto taken = in.take(received(*next));
    CAF_REQUIRE(taken);
    for (auto& got : taken->messages) {
      auto i = taken->which == lane::bulk ? 7 : whole;
      CAF_CHECK_EQUAL(got.head.view(), std::string(i, 'h'));
      CAF_CHECK_EQUAL(got.body.view(), std::string(taken->which == lane::bulk ? 0 : i * 30, 'a'));
      CAF_CHECK(taken->which == lane::bulk || got.service == (i % 2 ? peer_service::controller : peer_service::raft));
      out.give_back(taken->which, got.cost_bytes);
      whole += taken->which == lane::urgent ? 1 : 0;
    }
  }
  CAF_CHECK_EQUAL(whole, 40u);
  CAF_CHECK_EQUAL(pieces, 3u);
  CAF_CHECK_EQUAL(out.outstanding_bytes(), 0u);
  CAF_CHECK_EQUAL(out.queued_bytes(), 0u);
}

CAF_TEST(urgent messages overtake bulk but nothing in their own lane) {
  outbound_lanes out;
  for (int i = 0; i < 3; ++i)
    CAF_REQUIRE(out.push(message(peer_service::replication, 0, {filled(400'000, 'a')})));
  CAF_REQUIRE(out.next()); // the first message of megabytes has begun
  CAF_REQUIRE(out.push(message(peer_service::controller, 1)));
  CAF_REQUIRE(out.push(message(peer_service::raft, 2)));
  auto first = out.next();
  auto second = out.next();
  CAF_REQUIRE(first && second);
  inbound_lanes in;
  auto urgent = in.take(received(*first));
  CAF_REQUIRE(urgent && urgent->messages.size() == 2);
  CAF_CHECK(urgent->messages[0].service == peer_service::controller);
  CAF_CHECK(urgent->messages[1].service == peer_service::raft);
  CAF_CHECK(second->service == static_cast<std::uint8_t>(peer_service::replication));
  while (out.next()) {
  }
  CAF_REQUIRE(out.push(message(peer_service::raft, 3)));
  CAF_CHECK(out.next()); // the bulk window is used up, the urgent one is not
}

CAF_TEST(a full queue takes no more and loses nothing of what it has) {
  std::array<lane_limits, lane_count> tiny{{{1000, 500, 4}, {1000, 500, 4}}};
  outbound_lanes out{tiny};
  CAF_CHECK(out.push(message(peer_service::raft, 300)));
  CAF_CHECK(!out.push(message(peer_service::raft, 300)));
  CAF_CHECK(out.push(message(peer_service::raft, 200)));
  CAF_CHECK(!out.push(message(peer_service::raft, 1)));
  CAF_CHECK(out.push(message(peer_service::replication, 1))); // the other lane has its own
  CAF_CHECK_EQUAL(out.queued_messages(), 3u);
  CAF_CHECK_EQUAL(out.queued_bytes(), 501u);
  for (int i = 0; i < 3; ++i)
    CAF_CHECK(out.push(message(peer_service::replication, 1)));
  CAF_CHECK(!out.push(message(peer_service::replication, 1)));
  outbound_lanes whole;
  CAF_CHECK(!whole.push(message(peer_service::replication, 0, {filled(message_max_bytes + 1, 'a')})));
}

CAF_TEST(pieces that contradict each other are refused) {
  auto refused = [](std::vector<piece> pieces) {
    inbound_lanes in;
    for (std::size_t i = 0; i + 1 < pieces.size(); ++i)
      CAF_REQUIRE(in.take(std::move(pieces[i])));
    return !in.take(std::move(pieces.back()));
  };
  using enum peer_service;
  auto nobody = made_piece(raft, 0, 1, 1);
  nobody.service = peer_service_count;
  CAF_CHECK(refused({nobody}));
  CAF_CHECK(refused({made_piece(raft, 2, 1, 1)}));
  CAF_CHECK(refused({made_piece(raft, 0, 1, 2)}));
  CAF_CHECK(refused({made_piece(raft, 0, 2, 0)}));
  CAF_CHECK(refused({made_piece(raft, 0, message_max_bytes + 1, 1)}));
  CAF_CHECK(refused({made_piece(raft, 0, 10, 5), made_piece(raft, 0, 0, 6)}));
  CAF_CHECK(refused({made_piece(raft, 0, 10, 5), made_piece(raft, 0, 5, 5)}));
  CAF_CHECK(refused({made_piece(raft, 0, 10, 5), made_piece(controller, 0, 0, 5)}));
  CAF_CHECK(refused({made_piece(raft, 0, 10, 5), made_piece(raft, 0, 0, 0)}));
  auto second = [](std::uint8_t service, std::uint32_t head_size, std::uint32_t message_size) {
    auto both = made_piece(raft, 0, 1, 1 + shared_header_bytes + 5);
    auto* header = both.content.parts.front().mutable_data() + 1;
    store_be(header, service);
    store_be(header + 1, head_size);
    store_be(header + 5, message_size);
    return both;
  };
  CAF_CHECK(!refused({second(1, 2, 5)}));
  CAF_CHECK(refused({second(1, 6, 5)})); // a head that is longer than all
  CAF_CHECK(refused({second(1, 2, 4)})); // a rest that is no header
  CAF_CHECK(refused({second(1, 2, 6)})); // more than there is
  CAF_CHECK(refused({second(1, 2, UINT32_MAX)}));
  CAF_CHECK(refused({second(2, 2, 5)}));                  // of the other lane
  CAF_CHECK(refused({second(peer_service_count, 2, 5)})); // for nobody
  CAF_CHECK(!refused({made_piece(raft, 0, 10, 5), made_piece(replication, 0, 9, 5), made_piece(raft, 0, 0, 5)}));
}

CAF_TEST(more credit than was owed opens the window no further) {
  outbound_lanes out;
  out.give_back(lane::bulk, UINT64_MAX);
  CAF_CHECK_EQUAL(out.outstanding_bytes(), 0u);
}

CAF_TEST(acknowledgements overtake records that have not begun and keep their own order) {
  outbound_lanes out;
  CAF_REQUIRE(out.push(message(peer_service::replication, piece_max_bytes + 20'000)));
  CAF_REQUIRE(out.next());
  for (const std::size_t size : {20'001u, 20'002u, 20'003u}) {
    auto one = message(peer_service::replication, size);
    one.overtakes = size > 20'001;
    CAF_REQUIRE(out.push(std::move(one)));
  }
  CAF_CHECK(!out.next(true));
  for (const std::size_t size : {20'000u, 20'002u, 20'003u, 20'001u})
    CAF_CHECK_EQUAL(out.next().value().content.size(), size);
}
