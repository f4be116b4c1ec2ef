#define CAF_SUITE partition_memory
#include "caf/test/dsl.hpp"

#include "tests/unit/actors/partition/partition_workshop.hpp"

using namespace troupe;

namespace {

struct short_of_memory : partition_workshop {
  short_of_memory() {
    environment.cache = std::make_shared<cache_budget>(1 << 20, unflushed);
    start();
  }

  std::shared_ptr<unflushed_budget> unflushed = std::make_shared<unflushed_budget>(100'000);
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(partition_memory_tests, short_of_memory)

CAF_TEST(a batch does not pin the rest of its request) {
  auto data = batch({});
  append(bytes::copy_of(std::string{data.view()} + std::string(500'000, 'x')).slice(0, data.size()));
  CAF_CHECK_LESS(box.appends.back().batch.retained_bytes(), 1'000u);
}

CAF_TEST(flushing starts at half the limit and writers wait at the limit) {
  write({.value_bytes = 40'000});
  CAF_CHECK(box.flushes.empty());
  write({.value_bytes = 40'000});
  CAF_REQUIRE_EQUAL(box.flushes.size(), 1u);
  CAF_CHECK(unflushed->pressure() == write_pressure::none && !unflushed->admits_follower(false));
  write({.value_bytes = 40'000});
  CAF_CHECK(unflushed->pressure() == write_pressure::wait && unflushed->admits_follower(true));
  write({.value_bytes = 40'000});
  CAF_CHECK(!unflushed->admits_follower(true));
  while (!box.flushes.empty())
    flushed();
  CAF_CHECK_EQUAL(unflushed->used_bytes(), 0);
  CAF_CHECK(unflushed->pressure() == write_pressure::none);
}

CAF_TEST(an idle partition flushes when another one needs the memory) {
  write({.value_bytes = 40'000});
  unflushed_budget::account other{*unflushed, client.address()};
  CAF_CHECK(other.hold(20'000, false) == std::vector{one.address()});
  CAF_CHECK(other.hold(21'000, false).empty());
  CAF_CHECK(!other.must_flush());
}

CAF_TEST(writes are refused at the limit while flushes fail) {
  write({.value_bytes = 120'000});
  CAF_REQUIRE_EQUAL(box.flushes.size(), 1u);
  box.flushes.clear();
  caf::anon_send(one, flush_done{fail(errc::no_space)});
  append(batch({}));
  CAF_CHECK(box.appended.back().code == errc::no_space);
  check_retention();
  CAF_REQUIRE_EQUAL(box.flushes.size(), 1u);
  flushed();
  write({});
  CAF_CHECK(box.appended.back().code == errc::none);
}

CAF_TEST(the cache gets what unflushed batches leave) {
  environment.cache->limit_with_unflushed(100'000);
  write({.value_bytes = 70'000});
  flushed();
  CAF_CHECK_GREATER(environment.cache->used_bytes(), 70'000);
  write({.value_bytes = 40'000});
  check_retention();
  CAF_CHECK_EQUAL(environment.cache->used_bytes(), 0);
}

CAF_TEST(beyond the limit for all peers each catches up one response at a time) {
  catch_up_window window{100, 100, 50};
  auto first = window.take(node_id{2}, 60);
  CAF_CHECK(window.is_full(node_id{2}) && !window.is_full(node_id{3}));
  auto second = window.take(node_id{3}, 10);
  CAF_CHECK(window.is_full(node_id{3}));
  first = nullptr;
  CAF_CHECK(!window.is_full(node_id{3}));
}

CAF_TEST_FIXTURE_SCOPE_END()
