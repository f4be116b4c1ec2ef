#define CAF_SUITE partition_producers
#include "caf/test/dsl.hpp"

#include "runtime/memory/producer_pool.hpp"
#include "tests/unit/actors/partition/partition_workshop.hpp"

using namespace troupe;

namespace {

constexpr std::int64_t pool_bytes = 40'000;
constexpr auto idle_min_ms = memory::producer_pool::idle_min_ms;

struct fixture : partition_workshop {
  fixture() {
    environment.producers = pool;
    environment.log.packs_producers = true;
    start();
  }

  /// The offset of the batch, or -1 if it has to be sent again.
  std::int64_t send(std::int64_t producer, std::int32_t sequence, bool is_heavy_user = true) {
    append_request request{{}, batch({.producer = producer, .sequence = sequence}), -1, true, client};
    request.from_heavy_user = is_heavy_user;
    caf::anon_send(one, std::move(request));
    run();
    sync();
    const auto& reply = box.appended.back();
    CAF_REQUIRE(reply.code == errc::none || reply.code == errc::not_enough_replicas);
    return reply.base_offset.value();
  }

  /// Until a producer is refused; that one is next_id.
  void flood(bool is_heavy_user = true) {
    while (next_id < 100'000 && send(next_id, 0, is_heavy_user) >= 0)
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
    CAF_CHECK_LESS(pool->used_bytes(), pool_bytes);
    wait(idle_min_ms);
    CAF_CHECK_EQUAL(send(1, sequence - 1), last);
    auto next = send(1, sequence);
    CAF_CHECK_GREATER(next, last);
    last = next;
  }
  CAF_CHECK_GREATER(pool->evictions.load(), 500u);
  CAF_CHECK_EQUAL(pool->refusals.load(), 11u);
}

CAF_TEST(other users and evicted producers get the last tenth of the pool) {
  flood();
  CAF_CHECK_GREATER(send(1, 0, false), 0);
  CAF_CHECK(box.appended.back().has_new_producer);
  CAF_CHECK_GREATER(send(2, 77), 0);
  flood(false);
  CAF_CHECK_LESS(pool->used_bytes(), pool_bytes + 1'000);
  CAF_CHECK_GREATER(send(1, 1), 0);
  CAF_CHECK(!box.appended.back().has_new_producer);
  CAF_CHECK_GREATER(send(-1, -1), 0);
}

CAF_TEST(a later batch does not overtake one that was refused) {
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

CAF_TEST(only a replica that is out of sync evicts by the timestamps of batches) {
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
  CAF_CHECK_EQUAL(pool->producers(), 0);
}

CAF_TEST(a replica that ends returns its memory) {
  flood();
  caf::anon_send_exit(one, caf::exit_reason::kill);
  run();
  CAF_CHECK_EQUAL(pool->producers(), 0);
  CAF_CHECK_EQUAL(pool->used_bytes(), 0);
}

CAF_TEST(the warning names the user with most new producers among any number of users) {
  CAF_CHECK_EQUAL(pool->warning(), "");
  pool->add(300, pool_bytes);
  for (const std::string heavy : {"User:web", "User:batch"}) {
    for (int i = 0; i < 1'000; ++i) {
      pool->count_new_producer(heavy);
      pool->count_new_producer("User:" + std::to_string(i));
    }
    CAF_CHECK(pool->warning().find(heavy) != std::string::npos);
    CAF_CHECK(pool->is_heavy(heavy) && !pool->is_heavy("User:999"));
  }
  CAF_CHECK(!pool->is_heavy("User:web"));
  CAF_CHECK_LESS_OR_EQUAL(pool->users().size(), memory::producer_pool::users_max);
}

CAF_TEST_FIXTURE_SCOPE_END()
