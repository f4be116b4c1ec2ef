#define CAF_SUITE partition
#include "caf/test/dsl.hpp"

#include "tests/unit/actors/partition/partition_workshop.hpp"

#include <array>

using namespace troupe;

CAF_TEST_FIXTURE_SCOPE(partition_tests, partition_workshop)

CAF_TEST(an append is answered once the journal has it and readable by then) {
  start();
  append(batch({}));
  CAF_REQUIRE_EQUAL(box.appends.size(), 1u);
  CAF_CHECK(box.appended.empty());
  fetch(0);
  CAF_CHECK(box.fetched.back().batches.empty());
  sync();
  CAF_REQUIRE_EQUAL(box.appended.size(), 1u);
  CAF_CHECK_EQUAL(code_of(box.appended[0]), "none");
  CAF_CHECK_EQUAL(box.appended[0].base_offset.value(), 0);
  CAF_CHECK_EQUAL(box.appended[0].log_append_time.value(), -1);
  fetch(0);
  CAF_CHECK_EQUAL(box.fetched.back().batches.size(), 1u);
  CAF_CHECK_EQUAL(box.fetched.back().high_watermark.value(), 1);
}

CAF_TEST(who names a leader epoch is refused in any other) {
  start();
  for (int epoch : {2, 4, 3})
    caf::anon_send(one, append_request{{}, batch({}), -1, true, client, leader_epoch{epoch}});
  run();
  CAF_REQUIRE_EQUAL(box.appended.size(), 2u);
  CAF_CHECK_EQUAL(code_of(box.appended[0]), "fenced_leader_epoch");
  CAF_CHECK_EQUAL(code_of(box.appended[1]), "unknown_leader_epoch");
  CAF_CHECK_EQUAL(box.appends.size(), 1u);
}

CAF_TEST(acks of nobody are answered at once and a batch that is kept as it came is not copied) {
  start();
  auto data = batch({});
  auto* where = data.data();
  append(std::move(data), 0);
  CAF_CHECK_EQUAL(box.appended.size(), 1u);
  CAF_CHECK(box.appends.back().batch.data() == where);
}

CAF_TEST(who wants no acknowledgement waits for the disk when it falls behind) {
  environment.log.straight_bytes = 1 << 30;
  start();
  constexpr int count = 40;
  for (int i = 0; i < count; ++i)
    append(batch({.value_bytes = 1'000'000}), 0);
  auto at_ease = box.appended.size();
  CAF_CHECK(at_ease > 30 && at_ease < count);
  sync();
  CAF_CHECK(box.appended.size() > at_ease);
}

CAF_TEST(a waiting reader is woken by what becomes readable) {
  start();
  fetch(0, 1);
  CAF_CHECK(box.woken.empty());
  append(batch({}));
  CAF_CHECK(box.woken.empty());
  sync();
  CAF_CHECK_EQUAL(box.woken.size(), 1u);
}

CAF_TEST(a client that goes away while it waits is forgotten and the others are woken) {
  start();
  auto gone = sys.spawn(listener, &box);
  auto kept = caf::actor_cast<caf::weak_actor_ptr>(gone);
  caf::anon_send(one, fetch_request{{}, offset{0}, no_leader_epoch, 1 << 20, true, 1, gone});
  fetch(0, 1);
  fetch(0, 1); // in place of the one before
  CAF_CHECK(kept.lock() != nullptr);
  caf::anon_send_exit(gone, caf::exit_reason::user_shutdown);
  gone = nullptr;
  run();
  CAF_CHECK(kept.lock() == nullptr);
  write({});
  CAF_CHECK_EQUAL(box.woken.size(), 1u);
  fetch(1, 1);
  write({});
  CAF_CHECK_EQUAL(box.woken.size(), 2u);
}

CAF_TEST(a partition that ends is remembered by nobody) {
  start();
  fetch(0, 1);
  auto gone = caf::actor_cast<caf::weak_actor_ptr>(one);
  caf::anon_send_exit(one, caf::exit_reason::user_shutdown);
  one = nullptr;
  run();
  CAF_CHECK_EQUAL(gone->weak_refs.load(), 1u);
}

CAF_TEST(in a new epoch as before nothing is readable or acknowledged that is not durable) {
  start();
  append(batch({.producer = 9, .sequence = 0}));
  caf::anon_send(one, role(4));
  run();
  CAF_REQUIRE_EQUAL(box.appended.size(), 1u);
  CAF_CHECK_EQUAL(code_of(box.appended[0]), "not_leader");
  CAF_CHECK_EQUAL(find(list_offset::latest).found.value(), 0);
  append(batch({.producer = 9, .sequence = 0}));
  CAF_CHECK_EQUAL(box.appends.size(), 1u);
  CAF_CHECK_EQUAL(box.appended.size(), 1u);
  sync();
  CAF_REQUIRE_EQUAL(box.appended.size(), 2u);
  CAF_CHECK_EQUAL(code_of(box.appended[1]), "none");
  CAF_CHECK_EQUAL(find(list_offset::latest).found.value(), 1);
}

CAF_TEST(sizes and producers are told) {
  start();
  write({.producer = 9, .sequence = 0});
  write({.times = {5, 6}, .producer = 9, .sequence = 1});
  auto admin = caf::actor_cast<partition_admin_actor>(one);
  caf::anon_send(admin, partition_size_request{{}, client});
  caf::anon_send(admin, active_producers_request{{}, client});
  run();
  CAF_CHECK_EQUAL(box.sizes.back().size_bytes, box.appends[0].batch.size() + box.appends[1].batch.size());
  auto& producers = box.producers.back().producers;
  CAF_REQUIRE_EQUAL(producers.size(), 1u);
  CAF_CHECK_EQUAL(producers[0].id.value(), 9);
  CAF_CHECK_EQUAL(producers[0].last_sequence, 2);
  CAF_CHECK_EQUAL(producers[0].last_timestamp.value(), 6);
}

CAF_TEST(a follower does not expire producers by its own clock) {
  start();
  write({.producer = 9, .sequence = 0});
  auto next = role(4);
  next.state.replicas = next.state.isr = {environment.self, node_id{2}};
  next.state.leader = node_id{2};
  caf::anon_send(one, next);
  clock.now = timestamp_ms{clock.now.value() + 2 * environment.log.producer_expiration_ms};
  caf::anon_send(one, housekeep{true});
  run();
  caf::anon_send(one, role(5));
  caf::anon_send(caf::actor_cast<partition_admin_actor>(one), active_producers_request{{}, client});
  run();
  CAF_REQUIRE_EQUAL(box.producers.size(), 1u);
  CAF_CHECK_EQUAL(box.producers[0].producers.size(), 1u);
}

CAF_TEST(a producer does not expire because a slow clock is corrected) {
  start();
  clock.peer_ahead_ms = 2 * environment.log.producer_expiration_ms;
  write({.producer = 9, .sequence = 0});
  clock.now = clock.now + std::exchange(clock.peer_ahead_ms, 0);
  caf::anon_send(one, housekeep{true});
  run();
  caf::anon_send(caf::actor_cast<partition_admin_actor>(one), active_producers_request{{}, client});
  run();
  CAF_REQUIRE_EQUAL(box.producers.size(), 1u);
  CAF_CHECK_EQUAL(box.producers[0].producers.size(), 1u);
}

CAF_TEST(a clock that is ahead on another node delays no flush) {
  start();
  clock.peer_ahead_ms = 10 * environment.log.flush_ms;
  write({.producer = 9, .sequence = 0});
  CAF_CHECK(box.flushes.empty());
  clock.now = clock.now + environment.log.flush_ms;
  caf::anon_send(one, housekeep{});
  run();
  CAF_CHECK_EQUAL(box.flushes.size(), 1u);
}

CAF_TEST(who leads no more keeps little of what is flushed in memory) {
  environment.cache = std::make_shared<cache_budget>(1 << 30);
  start();
  for (int i = 0; i < 50; ++i) {
    write({.value_bytes = 200'000});
    if (!box.flushes.empty())
      flushed();
  }
  CAF_CHECK(environment.cache->used_bytes() > 9'000'000);
  auto next = role(4);
  next.state.replicas = next.state.isr = {environment.self, node_id{2}};
  next.state.leader = node_id{2};
  caf::anon_send(one, next);
  caf::anon_send(one, housekeep{});
  run();
  CAF_CHECK(environment.cache->used_bytes() > 3'000'000);
  CAF_CHECK(environment.cache->used_bytes() <= 4'194'304);
}

CAF_TEST(without room in the journal new batches are refused and known ones are not ) {
  start();
  write({.producer = 9, .sequence = 0});
  caf::anon_send(one, journal_room{false});
  append(batch({.producer = 9, .sequence = 1}));
  CAF_CHECK_EQUAL(code_of(box.appended.back()), "no_space");
  append(batch({.producer = 9, .sequence = 0}));
  CAF_CHECK_EQUAL(code_of(box.appended.back()), "none");
  CAF_CHECK_EQUAL(box.appended.back().base_offset.value(), 0);
  caf::anon_send(one, journal_room{true});
  append(batch({.producer = 9, .sequence = 1}));
  CAF_CHECK_EQUAL(box.appends.size(), 2u);
}

CAF_TEST(readers of another epoch are told) {
  start();
  write({});
  caf::anon_send(one, fetch_request{{}, offset{0}, leader_epoch{2}, 1'000, true, 0, client});
  run();
  CAF_CHECK_EQUAL(code_of(box.fetched.back()), "fenced_leader_epoch");
  caf::anon_send(one, fetch_request{{}, offset{0}, leader_epoch{4}, 1'000, true, 0, client});
  run();
  CAF_CHECK_EQUAL(code_of(box.fetched.back()), "unknown_leader_epoch");
  CAF_CHECK_EQUAL(find(list_offset::earliest).epoch.value(), 3);
}

CAF_TEST(a reader of another history is told where that begins) {
  start();
  write({});
  caf::anon_send(one, role(5));
  write({});
  auto ask = [&](std::int64_t from, int last) {
    caf::anon_send(one,
                   fetch_request{{}, offset{from}, no_leader_epoch, 1'000, true, 1, client, false, leader_epoch{last}});
    run();
    return box.fetched.back();
  };
  CAF_CHECK_EQUAL(ask(1, 3).batches.size(), 1u);
  CAF_CHECK_EQUAL(ask(2, 5).diverging_end.value(), -1);
  for (auto [from, last, epoch, end] : {std::array{2, 3, 3, 1}, std::array{1, 4, 3, 1}, std::array{9, 5, 5, 2}}) {
    auto reply = ask(from, last);
    CAF_CHECK_EQUAL(code_of(reply), "none");
    CAF_CHECK(reply.batches.empty());
    CAF_CHECK_EQUAL(reply.diverging_epoch.value(), epoch);
    CAF_CHECK_EQUAL(reply.diverging_end.value(), end);
  }
  CAF_CHECK_EQUAL(code_of(ask(1, 6)), "unknown_leader_epoch");
  CAF_CHECK_EQUAL(code_of(ask(9, -1)), "offset_out_of_range");
}

CAF_TEST(a log that was being cut when its process ended begins anew before it plays a role) {
  auto from = std::make_shared<partition_start>();
  from->name.topic.bytes[0] = 1;
  from->role = role(3);
  from->options = options;
  from->recovered.checkpoint.log_start = from->recovered.checkpoint.flushed_end = offset{50};
  from->recovered.begins_at = offset{20};
  one = sys.spawn(partition, environment, from);
  run();
  CAF_REQUIRE_EQUAL(box.appends.size(), 1u);
  CAF_CHECK(box.appends[0].is_cut());
  CAF_CHECK_EQUAL(box.appends[0].base_offset.value(), 20);
  CAF_CHECK(box.flushes.empty());
  fetch(20);
  CAF_CHECK_EQUAL(code_of(box.fetched.back()), "not_leader");
  sync();
  CAF_REQUIRE_EQUAL(box.flushes.size(), 1u);
  CAF_CHECK(box.flushes[0].request.moves_log_start);
  CAF_CHECK_EQUAL(box.flushes[0].request.checkpoint.log_start.value(), 20);
  flushed();
  write({});
  CAF_REQUIRE_EQUAL(box.appended.size(), 1u);
  CAF_CHECK_EQUAL(box.appended[0].base_offset.value(), 20);
}

CAF_TEST(a partition stops if its manager was destroyed before it started) {
  auto from = std::make_shared<partition_start>();
  from->role = role(3);
  from->options = options;
  from->manager = sys.spawn([] {}).address();
  run();
  CAF_REQUIRE(!caf::actor_cast<caf::actor>(from->manager));
  one = sys.spawn(partition, environment, from);
  run();
  CAF_CHECK(one->getf(caf::abstract_actor::is_terminated_flag));
}

CAF_TEST_FIXTURE_SCOPE_END()
