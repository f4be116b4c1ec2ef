#define CAF_SUITE client_replicas
#include "tests/unit/actors/client/consumer_workshop.hpp"

#include "runtime/client/partition_reader.hpp"

using namespace troupe;
using namespace troupe::client;

// Who says his rack is sent to the replica there, and reads from it as long as that goes well (KIP-392).

namespace {

struct fixture : consumer_workshop {
  fixture() {
    cluster.create("t", 1);
    log().names_replica = true;
    options.client_rack = "a";
  }

  test::fake_log& log() { return cluster.log("t"); }

  /// Ten more records are written and read, whether or not from a replica.
  void reads_ten(bool from_replica) {
    auto before = log().replica_fetches;
    auto wanted = fill(written_, 10);
    written_ += 10;
    box->values.clear();
    settle();
    CAF_CHECK_EQUAL(box->values, wanted);
    CAF_CHECK_EQUAL(log().replica_fetches > before, from_replica);
  }

private:
  std::uint64_t written_ = 0;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(client_replicas_tests, fixture)

CAF_TEST(a consumer reads where the leader sends it and waits there) {
  start();
  reads_ten(true);
  reads_ten(true);
  CAF_CHECK_EQUAL(log().waiters.size(), 1u);
}

CAF_TEST(a consumer that says no rack stays with the leader) {
  options.client_rack.clear();
  start();
  reads_ten(false);
}

CAF_TEST(a replica that refuses is left for the leader and tried again a moment later) {
  start();
  for (auto why : {errc::offset_out_of_range, errc::not_leader, errc::corrupt}) {
    log().refuse_fetch = {why};
    reads_ten(true); // it was asked, and the leader gave them
    reads_ten(false);
    pass(read_place::leader_alone_ms);
    reads_ten(true);
  }
  CAF_CHECK_EQUAL(box->count(partition_notice::kind::reset) + box->count(partition_notice::kind::stopped), 0u);
}

CAF_TEST(a replica that is silent is left for the leader) {
  options.request_timeout_ms = 1'000;
  start();
  log().drop = 1;
  auto wanted = fill(0, 10);
  settle();
  CAF_CHECK(box->values.empty());
  pass(options.request_timeout_ms);
  CAF_CHECK_EQUAL(box->values, wanted);
}

CAF_TEST(a replica that cannot be reached any more is left for the leader) {
  start();
  reads_ten(true);
  cluster.shows_readers = false;
  cluster.publish();
  settle();
  reads_ten(false);
  pass(read_place::leader_alone_ms);
  reads_ten(false); // the leader has named it again
  cluster.shows_readers = true;
  cluster.publish();
  settle();
  pass(read_place::leader_alone_ms);
  reads_ten(true);
}

CAF_TEST(another leader is asked first) {
  start();
  reads_ten(true);
  log().names_replica = false;
  cluster.elect();
  cluster.publish();
  settle();
  reads_ten(false);
}

CAF_TEST(a replica is to be named anew after a while) {
  read_place place;
  CAF_CHECK(!place.leave(0));
  place.move_to(node_id{2}, -5);
  place.expire(read_place::replica_ms - 6);
  CAF_CHECK(place.replica() == node_id{2});
  place.expire(read_place::replica_ms - 5);
  CAF_CHECK(!place.replica() && place.says_rack());
}

CAF_TEST(only a leader is asked whether the log has another history) {
  partition_reader reader{"t", partition_id{0}, start_point::at(offset{5}, leader_epoch{3}), options};
  reader.leader_changed(true);
  auto first = reader.ask_records(1, 0);
  CAF_CHECK(!first.replica && first.says_rack);
  CAF_CHECK_EQUAL(first.last_epoch.value(), 3);
  partition_reader::fetch_answer sent_away;
  sent_away.number = 1;
  sent_away.nearest = node_id{2};
  reader.take(std::move(sent_away), 0);
  CAF_REQUIRE(reader.next_question(0) == partition_reader::question::records);
  auto second = reader.ask_records(2, 0);
  CAF_CHECK(second.replica == node_id{2});
  CAF_CHECK_EQUAL(second.last_epoch.value(), -1);
}

CAF_TEST_FIXTURE_SCOPE_END()
