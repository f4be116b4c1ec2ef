// Followers forget the producers that their leader has forgotten, and no others.
#define CAF_SUITE forgotten_producers
#include "runtime/memory/producer_pool.hpp"
#include "tests/integration/replicas/replica_workshop.hpp"

#include <spdlog/spdlog.h>

#include "caf/test/dsl.hpp" // last: its macros have everyday names

using namespace troupe;
using namespace std::chrono_literals;

namespace {

struct pooled_replicas : replica_workshop {
  static constexpr std::int64_t pool_bytes = 1'000'000;

  explicit pooled_replicas(std::uint64_t seed = 1) : replica_workshop{3, seed} {
    spdlog::set_level(spdlog::level::off);
    log_options.packs_producers = true;
    retention_check_interval_ms = 100;
    for (int id : {1, 2, 3}) {
      producer_pools[id] = std::make_shared<memory::producer_pool>(pool_bytes);
      crash(id);
      start(id);
    }
    make_topic({1, 2, 3}, {{"retention.ms", "-1"}});
  }

  /// The offset of the producer's first batch, whose timestamp is old.
  std::int64_t send_first(std::int64_t producer) {
    auto& replies = mail(leader()).appended;
    replies.clear();
    send_numbered(leader(), producer, 0);
    CAF_REQUIRE(pass_until([&] { return !replies.empty(); }));
    CAF_REQUIRE(replies.back().code == errc::none);
    return replies.back().base_offset.value();
  }

  void idle_for(std::chrono::milliseconds time) {
    set_clock_back(-time);
    pass(400ms);
  }

  void take_down(int id) {
    crash(id);
    fence(id);
  }

  void bring_back(int id) {
    start(id);
    CAF_REQUIRE(pass_until([&] { return state().isr.size() == 3; }));
  }

  std::int64_t remembered_by(int id) { return producer_pools.at(id)->producers(); }
};

} // namespace

CAF_TEST(a copy of the log revives no expired producer) {
  pooled_replicas w;
  w.take_down(3);
  for (int producer = 1; producer <= 10; ++producer) {
    w.send_first(producer);
    CAF_REQUIRE(w.put_in_transaction(producer, "key") >= 0 && w.commit(producer) >= 0);
    CAF_REQUIRE(w.commit(producer + 100) >= 0); // it has only a marker
  }
  CAF_REQUIRE(w.put_in_transaction(50, "open") >= 0);
  w.idle_for(25h);
  w.send_first(11);
  w.wipe(3);
  w.start(3);
  CAF_CHECK(!w.pass_until([&] { return w.remembered_by(3) > 2; }, 1s));
  for (int id : {1, 2, 3})
    CAF_CHECK_EQUAL(w.remembered_by(id), 2);
}

CAF_TEST(a follower that is short of memory makes its leader evict) {
  pooled_replicas w;
  w.send_first(1);
  w.idle_for(5min);
  w.send_first(2);
  w.idle_for(5min);
  CAF_CHECK_EQUAL(w.remembered_by(3), 2);
  w.producer_pools[3]->add(0, w.pool_bytes);
  w.idle_for(0min);
  for (int id : {1, 2, 3})
    CAF_CHECK_EQUAL(w.remembered_by(id), 1);
  CAF_CHECK_EQUAL(w.send_first(2), 1);
}

CAF_TEST(a follower forgets nothing without its leader) {
  pooled_replicas w;
  w.send_first(1);
  w.producer_pools[3]->add(0, w.pool_bytes);
  w.cut_off(3);
  w.idle_for(25h);
  CAF_CHECK_EQUAL(w.remembered_by(2), 0);
  CAF_CHECK_EQUAL(w.remembered_by(3), 1);
  w.mend(3);
  CAF_CHECK(w.pass_until([&] { return w.remembered_by(3) == 0; }));
}

CAF_TEST(replicas with full pools agree after every fault and recognize recent retries) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    pooled_replicas w{seed};
    random_source random{seed};
    for (auto& [id, pool] : w.producer_pools)
      pool->add(0, w.pool_bytes);
    for (int producer = 1; producer <= 12; ++producer) {
      auto stored_at = w.send_first(producer);
      auto victim = static_cast<int>(1 + random.below(3));
      auto is_restart = !random.one_in(3);
      is_restart ? w.take_down(victim) : w.kill_partition(victim);
      w.idle_for(5min);
      if (is_restart && random.one_in(2))
        w.wipe(victim);
      if (is_restart)
        w.bring_back(victim);
      w.idle_for(0min);
      CAF_CHECK_EQUAL(w.send_first(producer), stored_at);
      for (int id : {1, 2, 3})
        CAF_CHECK_EQUAL(w.remembered_by(id), w.remembered_by(w.leader()));
    }
    CAF_CHECK_LESS(w.remembered_by(1), 12);
  }
}
