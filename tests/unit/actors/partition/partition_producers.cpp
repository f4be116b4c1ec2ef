#define CAF_SUITE partition_producers
#include "caf/test/dsl.hpp"

#include "runtime/memory/producer_pool.hpp"
#include "tests/unit/actors/partition/partition_workshop.hpp"

using namespace troupe;

namespace {

constexpr std::int64_t pool_bytes = 40'000;
constexpr std::uint64_t flooder = 1;
constexpr std::uint64_t bystander = 2;
constexpr auto idle_min_ms = memory::producer_pool::idle_min_ms;

struct fixture : partition_workshop {
  fixture() {
    environment.producers = pool;
    environment.log.packs_producers = true;
    start();
  }

  /// The offset of the batch, or -1 if it has to be sent again.
  std::int64_t send(std::int64_t producer, std::int32_t sequence, std::uint64_t user = flooder) {
    append_request request{{}, batch({.producer = producer, .sequence = sequence}), -1, true, client};
    request.user = user;
    caf::anon_send(one, std::move(request));
    run();
    if (!box.appends.empty())
      sync();
    const auto& reply = box.appended.back();
    CAF_REQUIRE(reply.code == errc::none || reply.code == errc::not_enough_replicas);
    return reply.base_offset.value();
  }

  /// Until a producer is refused; that one is next_id.
  void flood() {
    while (next_id < 100'000 && send(next_id, 0) >= 0)
      ++next_id;
  }

  void wait(std::int64_t duration_ms) {
    clock.now = clock.now + duration_ms;
    caf::anon_send(one, housekeep{false});
    run();
  }

  std::shared_ptr<memory::producer_pool> pool = std::make_shared<memory::producer_pool>(pool_bytes);
  std::int64_t next_id = 100;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(partition_producer_tests, fixture)

CAF_TEST(an established producer carries on without a duplicate beside a producer for each request) {
  auto last = send(1, 0);
  for (int sequence = 1; sequence < 12; ++sequence) {
    flood();
    CAF_CHECK_LESS(pool->used_bytes(), pool_bytes * 3 / 2 + 1'000);
    wait(idle_min_ms);
    CAF_CHECK_EQUAL(send(1, sequence - 1), last);
    auto next = send(1, sequence);
    CAF_CHECK_GREATER(next, last);
    last = next;
  }
  CAF_CHECK_GREATER(pool->evictions.load(), 500u);
  CAF_CHECK_EQUAL(pool->refusals.load(), 11u);
}

CAF_TEST(every instance of an application can be replaced unless there is a warning) {
  while (pool->warning().empty())
    send(next_id++, 0);
  for (auto instances = pool->producers(); instances > 0; --instances)
    CAF_REQUIRE_GREATER(send(next_id++, 0), 0);
}

CAF_TEST(a small user is neither throttled nor named for recovered producers or for its expired ones) {
  pool->add(1'000, 3 * pool_bytes);
  for (int i = 0; i < 100; ++i) {
    CAF_REQUIRE_EQUAL(send(next_id++, 0, bystander), i);
    pool->name_user(bystander, "User:cron");
    wait(idle_min_ms / 4);
  }
  CAF_CHECK_EQUAL(pool->users().at("User:cron"), 4);
  CAF_CHECK(pool->warning().find("User:cron") == std::string::npos);
}

CAF_TEST(many similar users are throttled together at twice the limit) {
  for (std::uint64_t i = 0; i < 700; ++i)
    send(next_id++, 0, 100 + i % 20);
  CAF_CHECK(pool->fill() >= 2 && pool->fill() < 2.05);
  for (int i = 0; i < 3; ++i)
    CAF_CHECK_GREATER(send(next_id++, 0, bystander), 0);
}

CAF_TEST(other users and evicted producers are not throttled) {
  wait(10'000); // a new partition first waits for sequence 0
  flood();
  CAF_CHECK_GREATER(send(1, 0, bystander), 0);
  CAF_CHECK(box.appended.back().has_new_producer);
  CAF_CHECK_GREATER(send(2, 77), 0);
  CAF_CHECK_GREATER(send(1, 1), 0);
  CAF_CHECK(!box.appended.back().has_new_producer);
  CAF_CHECK_GREATER(send(-1, -1), 0);
}

CAF_TEST(a later batch does not overtake one that was refused) {
  wait(10'000); // a new partition first waits for sequence 0
  flood();
  auto last = next_id + 1'100; // more than are noted one by one
  for (auto id = next_id; id <= last; ++id)
    send(id, 0);
  CAF_CHECK_GREATER(send(2, 77), 0);
  pool->add(0, -pool_bytes / 2);
  for (auto id : {next_id, last}) {
    CAF_CHECK_EQUAL(send(id, 1), -1);
    CAF_CHECK_GREATER(send(id, 0), 0);
    CAF_CHECK_GREATER(send(id, 1), 0);
  }
}

CAF_TEST(nothing is evicted while there is room and then the longest idle go first) {
  send(1, 0);
  wait(200 * idle_min_ms);
  CAF_CHECK_EQUAL(pool->producers(), 1);
  send(2, 0);
  pool->add(0, pool_bytes * 3 / 4);
  wait(2 * idle_min_ms);
  CAF_CHECK_EQUAL(pool->producers(), 1);
  CAF_CHECK_EQUAL(send(2, 0), 1);
}

CAF_TEST(no replica evicts by the timestamps of batches) {
  wait(2 * idle_min_ms);
  send(1, 0);
  pool->add(0, pool_bytes);
  wait(1);
  CAF_CHECK_EQUAL(pool->producers(), 1);
  auto next = role(4);
  next.state.leader = node_id{2};
  next.state.replicas.push_back(node_id{2});
  next.state.isr = {node_id{2}};
  caf::anon_send(one, next);
  wait(1);
  CAF_CHECK_EQUAL(pool->producers(), 1);
}

CAF_TEST(a mirror forgets its producers before they cause a warning) {
  send(1, 0);
  metadata::topic_options mirrored;
  mirrored.mirror_link = "source";
  caf::anon_send(one, options_changed{mirrored});
  wait(1);
  CAF_CHECK_EQUAL(pool->producers(), 1);
  pool->add(0, pool_bytes / 2);
  wait(1);
  CAF_CHECK_EQUAL(pool->producers(), 0);
}

CAF_TEST(a replica that ends returns its memory) {
  flood();
  pool->name_user(flooder, "User:web");
  caf::anon_send_exit(one, caf::exit_reason::kill);
  run();
  CAF_CHECK_EQUAL(pool->producers(), 0);
  CAF_CHECK_EQUAL(pool->used_bytes(), 0);
  CAF_CHECK(pool->users().empty());
}

CAF_TEST(the warning names only the large user among any number of users) {
  CAF_CHECK_EQUAL(pool->warning(), "");
  pool->add(2'000, pool_bytes);
  for (std::uint64_t user = 100; user < 1'100; ++user) {
    pool->hold(flooder);
    pool->hold(user);
    pool->name_user(user, "User:small" + std::to_string(user));
  }
  pool->name_user(flooder, "User:web");
  CAF_CHECK(pool->warning().find("User:web") != std::string::npos);
  CAF_CHECK(pool->warning().find("User:small") == std::string::npos);
  CAF_CHECK_EQUAL(pool->users().size(), memory::producer_pool::users_max);
}

CAF_TEST(in a new partition no batch overtakes the first one of its producer) {
  CAF_CHECK_EQUAL(send(1, 1), -1);
  CAF_CHECK_EQUAL(send(1, 0), 0);
  CAF_CHECK_EQUAL(send(1, 1), 1);
  CAF_CHECK_EQUAL(send(2, 5), -1);
  wait(10'000); // a producer may carry its sequence into a recreated topic
  CAF_CHECK_EQUAL(send(2, 5), 2);
}

CAF_TEST_FIXTURE_SCOPE_END()
