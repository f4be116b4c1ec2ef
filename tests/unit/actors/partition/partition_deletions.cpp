#define CAF_SUITE partition_deletions
#include "caf/test/dsl.hpp"

#include "runtime/metadata/link_state.hpp"
#include "tests/unit/actors/partition/partition_workshop.hpp"

using namespace troupe;

namespace {

/// As the partition manager tells it to a former replica.
partition_role without_this_node(partition_role role) {
  role.state.replicas = role.state.isr = {node_id{2}};
  role.state.leader = metadata::no_leader;
  return role;
}

/// The replica is removed, and gets the role `next`, while a flush is in flight.
bool is_emptied_after_slow_flush(partition_workshop& at, const partition_role& next) {
  at.start();
  at.write({.times = {1, 2, 3}});
  caf::anon_send(at.one, flush_now{});
  caf::anon_send(at.one, without_this_node(at.role(4)));
  caf::anon_send(at.one, next);
  at.run();
  auto has_cut = [&] { return !at.box.appends.empty() && at.box.appends.back().is_cut(); };
  CAF_REQUIRE(at.box.flushes.size() == 1 && !has_cut());
  at.flushed();
  return has_cut();
}

} // namespace

CAF_TEST_FIXTURE_SCOPE(partition_deletions_tests, partition_workshop)

CAF_TEST(a deletion is answered and seen only once it is durable) {
  start();
  write({.times = {1, 2, 3}});
  write({.times = {4}});
  remove_before(2);
  CAF_REQUIRE_EQUAL(box.flushes.size(), 1u);
  CAF_CHECK(box.flushes[0].request.moves_log_start);
  CAF_CHECK_EQUAL(box.flushes[0].request.checkpoint.log_start.value(), 2);
  CAF_CHECK(box.deleted.empty());
  CAF_CHECK_EQUAL(find(list_offset::earliest).found.value(), 0);
  flushed();
  CAF_REQUIRE_EQUAL(box.deleted.size(), 1u);
  CAF_CHECK_EQUAL(code_of(box.deleted[0]), "none");
  CAF_CHECK_EQUAL(box.deleted[0].low_watermark.value(), 2);
  CAF_CHECK_EQUAL(find(list_offset::earliest).found.value(), 2);
  fetch(1);
  CAF_CHECK_EQUAL(code_of(box.fetched.back()), "offset_out_of_range");
  fetch(2);
  CAF_CHECK_EQUAL(box.fetched.back().batches.size(), 2u); // the batch that holds offset 2 comes whole
  CAF_CHECK_EQUAL(box.fetched.back().log_start.value(), 2);
}

CAF_TEST(a deletion of all that is readable wakes those who wait) {
  start();
  write({.times = {1, 2, 3}});
  fetch(3, 1);
  remove_before(-1);
  CAF_CHECK(box.woken.empty());
  flushed();
  CAF_CHECK_EQUAL(box.woken.size(), 1u);
  CAF_CHECK_EQUAL(box.deleted.back().low_watermark.value(), 3);
  fetch(2);
  CAF_CHECK_EQUAL(code_of(box.fetched.back()), "offset_out_of_range");
  fetch(3);
  CAF_CHECK_EQUAL(code_of(box.fetched.back()), "none");
}

CAF_TEST(what is not readable cannot be deleted and what is gone is gone) {
  start();
  write({.times = {1, 2, 3}});
  append(batch({}));
  remove_before(4);
  CAF_CHECK_EQUAL(code_of(box.deleted.back()), "offset_out_of_range");
  remove_before(0);
  CAF_CHECK_EQUAL(code_of(box.deleted.back()), "none");
  CAF_CHECK_EQUAL(box.deleted.back().low_watermark.value(), 0);
  CAF_CHECK(box.flushes.empty());
  remove_before(3);
  flushed();
  remove_before(1);
  CAF_CHECK_EQUAL(box.deleted.back().low_watermark.value(), 3);
  CAF_CHECK_EQUAL(box.deleted.size(), 4u);
}

CAF_TEST(deletions gather while the flusher is busy) {
  start();
  write({.times = {1, 2, 3}});
  caf::anon_send(one, flush_now{});
  run();
  CAF_REQUIRE_EQUAL(box.flushes.size(), 1u);
  CAF_CHECK(!box.flushes[0].request.moves_log_start);
  remove_before(1);
  remove_before(3);
  CAF_CHECK_EQUAL(box.flushes.size(), 1u);
  flushed();
  CAF_CHECK(box.deleted.empty());
  CAF_REQUIRE_EQUAL(box.flushes.size(), 1u);
  CAF_CHECK_EQUAL(box.flushes[0].request.checkpoint.log_start.value(), 3);
  flushed();
  CAF_REQUIRE_EQUAL(box.deleted.size(), 2u);
  CAF_CHECK_EQUAL(box.deleted[0].low_watermark.value(), 3);
}

CAF_TEST(a deletion that the disk refuses does not happen later) {
  start();
  write({.times = {1, 2, 3}});
  remove_before(2);
  box.flushes.clear();
  caf::anon_send(one, flush_done{fail(errc::no_space)});
  run();
  CAF_CHECK_EQUAL(code_of(box.deleted.back()), "no_space");
  caf::anon_send(one, housekeep{true});
  run();
  for (auto& order : box.flushes)
    CAF_CHECK_EQUAL(order.request.checkpoint.log_start.value(), 0);
  CAF_CHECK_EQUAL(find(list_offset::earliest).found.value(), 0);
}

CAF_TEST(a deletion goes ahead when a flush of records finds no space) {
  start();
  write({.times = {1, 2, 3}});
  caf::anon_send(one, flush_now{});
  run();
  remove_before(2);
  box.flushes.clear();
  caf::anon_send(one, flush_done{fail(errc::no_space)});
  run();
  CAF_CHECK(box.deleted.empty());
  CAF_REQUIRE_EQUAL(box.flushes.size(), 1u);
  flushed();
  CAF_CHECK_EQUAL(box.deleted.at(0).low_watermark.value(), 2);
}

CAF_TEST(a follower deletes what has expired by itself only if its disk is full) {
  options.retention_ms = 1'000;
  start();
  write({.times = {1, 2, 3}});
  caf::anon_send(one, flush_now{});
  run();
  flushed();
  auto next = role(4);
  next.state.replicas = next.state.isr = {environment.self, node_id{2}};
  next.state.leader = node_id{2};
  caf::anon_send(one, next);
  caf::anon_send(one, housekeep{true});
  run();
  CAF_CHECK(box.flushes.empty());
  caf::anon_send(one, journal_room{false});
  caf::anon_send(one, housekeep{true});
  run();
  CAF_REQUIRE_EQUAL(box.flushes.size(), 1u);
  CAF_CHECK(box.flushes[0].request.moves_log_start);
  CAF_CHECK_EQUAL(box.flushes[0].request.checkpoint.log_start.value(), 3);
}

CAF_TEST(a former replica waits for its cut and not for its batches) {
  start();
  append(batch({}));
  auto removed = role(4);
  removed.state.replicas = removed.state.isr = {node_id{2}};
  removed.state.leader = metadata::no_leader;
  caf::anon_send(one, removed);
  run();
  CAF_REQUIRE(box.appends.back().is_cut());
  caf::anon_send(one, journal_durable{offset{1}});
  caf::anon_send(one, role(5));
  run();
  CAF_CHECK_EQUAL(code_of(find(list_offset::latest)), "not_leader");
  sync();
  CAF_CHECK_EQUAL(find(list_offset::latest).found.value(), 0);
}

CAF_TEST(a replica that returns during a slow flush is emptied all the same) {
  auto returned = role(5);
  returned.state.replicas = {node_id{2}, node_id{1}};
  returned.state.isr = {node_id{2}};
  returned.state.leader = node_id{2};
  CAF_REQUIRE(is_emptied_after_slow_flush(*this, returned));
  CAF_CHECK(box.appends.back().next_offset == offset{0});
}

CAF_TEST(a former replica keeps its log if the leader is lost during a slow flush) {
  auto leaderless = without_this_node(role(5));
  leaderless.has_leader = false;
  CAF_REQUIRE(!is_emptied_after_slow_flush(*this, leaderless));
  caf::anon_send(one, without_this_node(role(6)));
  run();
  CAF_CHECK(!box.appends.empty() && box.appends.back().is_cut());
}

CAF_TEST(a former replica keeps its log if it is elected during a slow flush) {
  CAF_REQUIRE(!is_emptied_after_slow_flush(*this, role(5)));
  CAF_CHECK_EQUAL(find(list_offset::latest).found.value(), 3);
}

CAF_TEST(a flush that finds no space still records the high watermark) {
  recovered.checkpoint.flushed_end = offset{5};
  recovered.checkpoint.settled = offset{3};
  recovered.checkpoint.segments = {{offset{0}, 100, timestamp_ms{1}, {}}};
  start();
  write({});
  auto replicated = role(3);
  replicated.state.replicas.emplace_back(2);
  caf::anon_send(one, replicated);
  for (auto orders : {1u, 0u}) {
    caf::anon_send(one, flush_now{});
    run();
    box.flushes.clear();
    caf::anon_send(one, flush_done{fail(errc::no_space)});
    run();
    CAF_REQUIRE_EQUAL(box.flushes.size(), orders);
    if (orders == 0)
      break;
    CAF_CHECK(box.flushes[0].request.batches.empty() && box.flushes[0].request.checkpoint.settled == offset{5});
    flushed();
  }
}

CAF_TEST(whoever waits for a deletion hears of the end) {
  start();
  write({});
  remove_before(1);
  caf::anon_send_exit(one, caf::exit_reason::user_shutdown);
  run();
  CAF_CHECK_EQUAL(code_of(box.deleted.back()), "not_leader");
}

CAF_TEST(a topic that is only compacted has no records deleted) {
  options.cleanup_delete = false;
  options.cleanup_compact = true;
  start();
  write({});
  remove_before(-1);
  CAF_CHECK_EQUAL(code_of(box.deleted.back()), "policy_violation");
  append(batch({.times = {1, 2}, .with_key = false}));
  CAF_CHECK_EQUAL(code_of(box.appended.back()), "invalid_record");
  CAF_CHECK_EQUAL(box.appended.back().refused.size(), 2u);
}

CAF_TEST(the largest timestamp is that of what is left) {
  start();
  write({.times = {900, 100, 300, 200}});
  write({.times = {150, 250}});
  CAF_CHECK_EQUAL(find(list_offset::max_timestamp).found.value(), 0);
  remove_before(1);
  flushed();
  CAF_CHECK_EQUAL(find(list_offset::max_timestamp).found.value(), 2);
  CAF_CHECK_EQUAL(box.found.back().timestamp.value(), 300);
  remove_before(3);
  flushed();
  CAF_CHECK_EQUAL(find(list_offset::max_timestamp).found.value(), 5);
  CAF_CHECK_EQUAL(find(220).found.value(), 5); // the batch before has 300, which is gone
  remove_before(-1);
  flushed();
  CAF_CHECK_EQUAL(find(list_offset::max_timestamp).found.value(), -1);
}

CAF_TEST(a segment that lost its largest timestamp is searched piece by piece) {
  start();
  write({.times = {900, 100}});
  write({.times = {300}});
  write({.times = {200}});
  caf::anon_send(one, flush_now{});
  run();
  flushed();
  remove_before(1);
  flushed();
  caf::anon_send(one, list_offset_request{{}, list_offset::max_timestamp, no_leader_epoch, client});
  run();
  CAF_REQUIRE_EQUAL(box.reads.size(), 1u);
  auto give = [&](std::vector<std::size_t> batches) {
    auto order = std::move(box.reads.back());
    box.reads.pop_back();
    for (auto i : batches)
      order.reply.batches.push_back(box.appends[i].batch);
    caf::anon_send(order.reply_to, std::move(order.reply));
    run();
  };
  CAF_CHECK_EQUAL(box.reads.back().read.from.value(), 1);
  give({0});
  CAF_REQUIRE_EQUAL(box.reads.size(), 1u);
  auto search = caf::actor_cast<caf::weak_actor_ptr>(box.reads.back().reply_to);
  CAF_CHECK_EQUAL(box.reads.back().read.from.value(), 2);
  give({1, 2});
  CAF_CHECK(box.reads.empty());
  CAF_REQUIRE_EQUAL(box.found.size(), 1u);
  CAF_CHECK_EQUAL(box.found.back().found.value(), 2);
  CAF_CHECK_EQUAL(box.found.back().timestamp.value(), 300);
  CAF_CHECK_EQUAL(search->weak_refs.load(), 1u); // nobody but this test remembers who searched
}

CAF_TEST(a search through segments ends with the one who asked) {
  start();
  write({.times = {900, 100}});
  write({.times = {300}});
  caf::anon_send(one, flush_now{});
  run();
  flushed();
  remove_before(1);
  flushed();
  caf::anon_send(one, list_offset_request{{}, list_offset::max_timestamp, no_leader_epoch, client});
  run();
  CAF_REQUIRE_EQUAL(box.reads.size(), 1u);
  caf::anon_send_exit(client, caf::exit_reason::user_shutdown);
  run();
  auto order = std::move(box.reads.back());
  box.reads.clear();
  order.reply.batches.push_back(box.appends[0].batch);
  caf::anon_send(order.reply_to, std::move(order.reply));
  run();
  CAF_CHECK(box.reads.empty());
}

CAF_TEST(a retention check during a flush runs before the next flush) {
  options.retention_bytes = 0;
  environment.log.flush_bytes = 1;
  start();
  write({});
  write({});
  check_retention();
  CAF_REQUIRE_EQUAL(box.flushes.size(), 1u);
  flushed();
  CAF_CHECK_EQUAL(box.flushes.at(0).request.removed.size(), 1u);
  flushed();
  CAF_CHECK_EQUAL(box.flushes.at(0).request.batches.size(), 1u);
  flushed();
  CAF_CHECK(box.flushes.empty());
}

CAF_TEST(a retention check survives a failed flush and its own failure) {
  options.retention_bytes = 0;
  environment.log.flush_bytes = 1;
  start();
  write({});
  flushed();
  write({});
  check_retention();
  auto fail_order = [&] {
    box.flushes.clear();
    caf::anon_send(one, flush_done{fail(errc::no_space)});
    run();
  };
  fail_order();
  CAF_CHECK_EQUAL(box.flushes.at(0).request.removed.size(), 1u);
  fail_order();
  CAF_CHECK(box.flushes.empty());
  caf::anon_send(one, housekeep{false});
  run();
  CAF_CHECK_EQUAL(box.flushes.at(0).request.removed.size(), 1u);
}

CAF_TEST(a flush that is requested during another one follows it) {
  start();
  for (int i = 0; i < 2; ++i) {
    write({});
    caf::anon_send(one, flush_now{.spares_unsettled = true});
    run();
  }
  flushed();
  CAF_CHECK_EQUAL(box.flushes.at(0).request.checkpoint.flushed_end.value(), 2);
}

CAF_TEST(records from before 1970 or without a timestamp expire by their append time) {
  options.retention_ms = 3'000;
  start();
  write({.times = {-1}});
  write({.times = {-86'400'000, -5}});
  CAF_CHECK_EQUAL(code_of(box.appended.back()), "none");
  CAF_CHECK_EQUAL(stored().base_timestamp().value(), -86'400'000);
  CAF_CHECK_EQUAL(stored().max_timestamp().value(), -1);
  CAF_CHECK_EQUAL(find(0).found.value(), -1);
  CAF_CHECK_EQUAL(find(list_offset::max_timestamp).found.value(), -1);
  clock.now = clock.now + 3'000;
  check_retention();
  CAF_CHECK(box.flushes.empty());
  ++clock.now;
  check_retention();
  CAF_REQUIRE_EQUAL(box.flushes.at(0).request.batches.size(), 2u);
  flushed();
  CAF_CHECK_EQUAL(box.flushes.at(0).request.checkpoint.log_start.value(), 3);
}

CAF_TEST(an empty cleanup policy deletes only on request) {
  options.cleanup_delete = options.cleanup_compact = false;
  options.retention_ms = options.retention_bytes = 0;
  environment.log.flush_bytes = 1;
  start();
  write({.times = {1}, .with_key = false});
  flushed();
  check_retention();
  CAF_CHECK(box.flushes.empty());
  remove_before(1);
  CAF_CHECK_EQUAL(box.flushes.at(0).request.checkpoint.log_start.value(), 1);
}

CAF_TEST(a cut of a link spares what the backup of a compacted topic has) {
  options.cleanup_compact = true;
  start();
  for (int i = 0; i < 3; ++i)
    write({});
  auto next = role(4);
  next.state.mirror = metadata::shared_state{metadata::mirror_progress{.cuts = {{offset{1}, leader_epoch{4}}}}};
  next.state.tier = metadata::shared_state{
      metadata::tier_state{.kind = metadata::tier_kind::backup, .end = offset{3}, .last_epoch = leader_epoch{3}}};
  caf::anon_send(one, next);
  run();
  CAF_CHECK_EQUAL(find(list_offset::latest).found.value(), 3);
  next.state.tier = {};
  ++next.state.leader_epoch;
  caf::anon_send(one, next);
  run();
  CAF_CHECK_EQUAL(box.appends.back().next_offset.value(), 1);
}

CAF_TEST(any other backup does not keep a link from cutting the log) {
  start();
  for (int i = 0; i < 3; ++i)
    write({});
  auto next = role(4);
  next.state.mirror = metadata::shared_state{metadata::mirror_progress{.cuts = {{offset{1}, leader_epoch{4}}}}};
  next.state.tier = metadata::shared_state{
      metadata::tier_state{.kind = metadata::tier_kind::backup, .end = offset{3}, .last_epoch = leader_epoch{3}}};
  caf::anon_send(one, next);
  run();
  CAF_CHECK_EQUAL(box.appends.back().next_offset.value(), 1);
}

CAF_TEST_FIXTURE_SCOPE_END()
