#define CAF_SUITE partition_caching
#include "caf/test/dsl.hpp"

#include "actors/partition/features/caching/cached_topics.hpp"
#include "runtime/simulated/simulated_file_system.hpp"
#include "tests/unit/actors/partition/partition_workshop.hpp"

using namespace troupe;

namespace {

struct with_disk {
  with_disk() { CAF_REQUIRE(files.make_directories("data")); }
  std::shared_ptr<cached_topics> reopen() { return cached_topics::open(files, "data").value(); }

  std::shared_ptr<cached_topics> after_reboot() {
    rebooted.push_back(files.durable_copy());
    return cached_topics::open(*rebooted.back(), "data").value();
  }

  test::simulated_file_system files;
  std::vector<std::unique_ptr<test::simulated_file_system>> rebooted;
};

struct caching_workshop : with_disk, partition_workshop {
  caching_workshop() {
    name.topic.bytes[0] = 1;
    environment.cached = reopen();
    CAF_REQUIRE(environment.cached->store({name.topic}));
    options = metadata::topic_defaults{}.resolve({{"write.caching", "true"}, {"flush.ms", "100"}});
    environment.gate = caf::actor_cast<peer_gate_actor>(gate);
  }

  ~caching_workshop() override { caf::anon_send_exit(gate, caf::exit_reason::user_shutdown); }

  void kill() {
    caf::anon_send_exit(one, caf::exit_reason::kill);
    run();
  }

  void pass(std::int64_t ms) {
    clock.now = timestamp_ms{clock.now.value() + ms};
    sched.advance_time(std::chrono::milliseconds{ms});
    run();
  }

  /// Makes broker 2 the leader of epoch 4, and returns an empty response to the first fetch.
  replication::replica_records follow() {
    auto follows = role(4);
    follows.state.replicas = follows.state.isr = {node_id{1}, node_id{2}};
    follows.state.leader = node_id{2};
    caf::anon_send(one, replica_connection{node_id{2}, true});
    caf::anon_send(one, follows);
    run();
    CAF_REQUIRE_EQUAL(sent->size(), 1u);
    auto fetch = std::get<replication::replica_fetch>(replication::decode(sent->front().head.view(), 0).value());
    return {name, fetch.epoch, fetch.round, replication::replica_code::none, {}, {}, {}};
  }

  void replicate_first_record(offset high_watermark) {
    std::string data{batch({}).view()};
    data.replace(12, 4, std::string{0, 0, 0, 4}); // the leader epoch, which the checksum does not cover
    auto response = follow();
    response.high_watermark = high_watermark;
    response.batches = 1;
    response.size_bytes = static_cast<std::uint32_t>(data.size());
    caf::anon_send(one, replica_answered{response, bytes::copy_of(data)});
    run();
  }

  topic_partition name;
  std::shared_ptr<std::vector<peer_send>> sent = std::make_shared<std::vector<peer_send>>();
  caf::actor gate = sys.spawn([sent = sent] { return caf::behavior{into(*sent)}; });
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(partition_caching_tests, caching_workshop)

CAF_TEST(a record is acknowledged and readable at once and synced later) {
  start();
  append(batch({.times = {5}}));
  CAF_CHECK(box.appended.size() == 1 && box.appends.empty());
  fetch(0);
  CAF_CHECK_EQUAL(box.fetched.back().batches.size(), 1u);
  CAF_CHECK_EQUAL(find(list_offset::max_timestamp).found.value(), 0);
  pass(49);
  CAF_CHECK(box.appends.empty());
  pass(1);
  CAF_CHECK_EQUAL(box.appends.size(), 1u);
}

CAF_TEST(producers wait for a disk that is a whole window behind) {
  start();
  append(batch({}));
  pass(100);
  append(batch({}));
  CAF_CHECK_EQUAL(box.appended.size(), 1u);
  sync();
  CAF_CHECK_EQUAL(box.appended.size(), 2u);
}

CAF_TEST(a stream is written once) {
  start();
  append(batch({}));
  pass(50);
  sync();
  box.appends.clear();
  for (int i = 0; i < 10; ++i)
    append(batch({.value_bytes = 10'000}));
  pass(50);
  CAF_REQUIRE_EQUAL(box.flushes.size(), 1u);
  CAF_CHECK(box.appends.empty() && box.flushes[0].request.bypassed_bytes > 100'000);
}

CAF_TEST(a topic that is not in the file stays synced) {
  CAF_REQUIRE(environment.cached->store({}));
  start();
  append(batch({}));
  CAF_CHECK(box.appended.empty() && box.appends.size() == 1);
}

CAF_TEST(the file lists a topic until its cached records are durable) {
  start();
  append(batch({}));
  options.write_caching = false;
  caf::anon_send(one, options_changed{options});
  append(batch({}));
  CAF_CHECK(box.appended.size() == 1 && box.appends.size() == 2);
  CAF_REQUIRE(environment.cached->store({}));
  CAF_CHECK(after_reboot()->left_unsynced() == std::vector{name.topic});
  sync();
  CAF_REQUIRE(environment.cached->store({}));
  CAF_CHECK(!after_reboot()->left_unsynced());
}

CAF_TEST(a damaged file stands for every topic) {
  files.flip_bit("data/cached-topics", 30, 1);
  CAF_CHECK(reopen()->left_unsynced() == std::vector<topic_id>{});
}

CAF_TEST(the next actor serves and syncs the cached records of a killed one) {
  start();
  append(batch({}));
  append(batch({}));
  kill();
  CAF_CHECK(environment.cached->is_held(name) && !environment.cached->has_running_holders());
  start();
  CAF_CHECK_EQUAL(box.appends.size(), 2u);
  fetch(0);
  CAF_CHECK_EQUAL(box.fetched.back().batches.size(), 2u);
  sync();
  CAF_CHECK(environment.cached->spool().partitions().empty());
}

CAF_TEST(a new process in the same boot has all cached records and is not unclean) {
  start();
  append(batch({}));
  kill();
  files.restart();
  environment.cached = reopen();
  CAF_CHECK(!environment.cached->left_unsynced());
  options.write_caching = false;
  start();
  CAF_CHECK_EQUAL(box.appends.size(), 1u);
}

CAF_TEST(a stop syncs the records that found no room in their log) {
  start();
  append(batch({}));
  kill();
  CAF_REQUIRE(environment.cached->seal());
  environment.cached = after_reboot();
  CAF_CHECK(!environment.cached->left_unsynced());
  start();
  CAF_CHECK_EQUAL(box.appends.size(), 1u);
}

CAF_TEST(a stop that cannot sync them fails) {
  start();
  append(batch({}));
  kill();
  files.fail_always("sync", "spool", errc::io_error);
  CAF_CHECK(!environment.cached->seal());
}

CAF_TEST(a spool that is damaged or missing makes every later start unclean) {
  start();
  append(batch({}));
  kill();
  files.flip_bit("data/spool/0", storage::spool_table_bytes(storage::spool_options{}.file_bytes) + 30, 1);
  CAF_CHECK(reopen()->left_unsynced() == std::vector{name.topic});
  CAF_CHECK(reopen()->left_unsynced() == std::vector{name.topic});
  CAF_REQUIRE(reopen()->store({name.topic}));
  CAF_CHECK(!reopen()->left_unsynced());
  CAF_REQUIRE(files.remove_all("data/spool"));
  CAF_CHECK(reopen()->left_unsynced() == std::vector{name.topic});
}

CAF_TEST(a record for which the spool has no room waits for its sync) {
  files.set_capacity(files.used_bytes());
  start();
  append(batch({}));
  CAF_CHECK(box.appended.empty() && box.appends.size() == 1);
  sync();
  CAF_CHECK_EQUAL(box.appended.size(), 1u);
}

CAF_TEST(cached records are synced before they are deleted) {
  start();
  append(batch({.times = {1, 2, 3}}));
  remove_before(2);
  CAF_CHECK(box.appends.size() == 1 && box.flushes.empty() && box.deleted.empty());
  sync();
  CAF_REQUIRE_EQUAL(box.flushes.size(), 1u);
  flushed();
  CAF_REQUIRE_EQUAL(box.deleted.size(), 1u);
  CAF_CHECK_EQUAL(box.deleted[0].low_watermark.value(), 2);
}

CAF_TEST(a truncation that waits for a full journal still flushes for it) {
  start();
  append(batch({}));
  pass(50);
  sync();
  append(batch({}));
  auto diverged = follow();
  diverged.code = replication::replica_code::diverged;
  diverged.diverging = {leader_epoch{3}, offset{1}};
  caf::anon_send(one, replica_answered{diverged, {}});
  caf::anon_send(one, flush_now{});
  run();
  CAF_REQUIRE_EQUAL(box.flushes.size(), 1u);
  flushed();
  sync();
  CAF_REQUIRE(box.cuts.size() == 1 && box.cuts[0].aside); // the record was committed
  caf::anon_send(one, cut_done{});
  run();
  CAF_CHECK(box.appends.back().is_cut());
}

CAF_TEST(a follower caches a record that is not committed yet) {
  start();
  replicate_first_record(offset{0});
  CAF_CHECK(box.appends.empty());
  pass(50);
  CAF_CHECK_EQUAL(box.appends.size(), 1u);
}

CAF_TEST(a follower that catches up syncs a committed record at once) {
  start();
  replicate_first_record(offset{1});
  CAF_CHECK_EQUAL(box.appends.size(), 1u);
}

CAF_TEST(cached records do not keep a replica from releasing the journal) {
  environment.gate = caf::actor_cast<peer_gate_actor>(sys.spawn([] { return caf::behavior{[](const peer_send&) {}}; }));
  start();
  append(batch({}));
  pass(50);
  sync();
  caf::anon_send(one, flush_now{});
  run();
  flushed();
  auto replicated = role(3);
  replicated.state.replicas.push_back(node_id{2});
  caf::anon_send(one, replicated);
  append(batch({}), 1);
  caf::anon_send(one, flush_now{}); // the journal has not heard of that flush
  run();
  CAF_REQUIRE_EQUAL(box.flushes.size(), 1u);
  CAF_CHECK_EQUAL(box.flushes[0].request.checkpoint.flushed_end.value(), 1);
  caf::anon_send_exit(environment.gate, caf::exit_reason::user_shutdown);
}

CAF_TEST_FIXTURE_SCOPE_END()
