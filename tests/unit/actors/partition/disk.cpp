#define CAF_SUITE disk
#include "caf/test/dsl.hpp"

#include "actors/storage/disk.hpp"
#include "runtime/record/batch_view.hpp"
#include "runtime/record/builder.hpp"
#include "runtime/simulated/simulated_file_system.hpp"
#include "runtime/storage/checkpoint.hpp"
#include "runtime/storage/journal/journal_format.hpp"
#include "tests/support/captured_log.hpp"
#include "tests/unit/actors/partition/empty_journal.hpp"

using namespace troupe;

namespace {

struct fixture : test_coordinator_fixture<> {
  fixture() {
    auto journal = test::empty_journal(files);
    CAF_REQUIRE(journal);
    one = sys.spawn(disk, *journal, &files, "/data", metrics);
    self->monitor(one);
  }
  ~fixture() {
    caf::anon_send_exit(one, caf::exit_reason::user_shutdown);
    sched.run();
  }

  /// Long enough for the disk to find that it has nothing to do.
  void idle() {
    caf::anon_send(one, journal_member{});
    sched.run();
    for (int i = 0; i < 20; ++i) {
      sched.advance_time(std::chrono::milliseconds{100});
      sched.run();
    }
  }

  /// One after the other, each written before the next one is there; how many writes there were of zeros only.
  int zeros_written_by_appends(int count, std::size_t size_bytes) {
    int zeros = 0;
    files.on_durable_write = [&](const std::string&, std::string_view data) {
      zeros += data.find_first_not_of('\0') == std::string_view::npos;
    };
    for (int i = 0; i < count; ++i, ++next) {
      caf::anon_send(
          one, journal_append{{}, offset{next}, offset{next + 1}, bytes::copy_of(std::string(size_bytes, 'x')), {}});
      sched.run();
    }
    files.on_durable_write = {};
    return zeros;
  }

  /// One batch with one record of some partition.
  void hand_over(std::size_t size_bytes) {
    record::batch_builder builder{{}};
    CAF_REQUIRE(builder.add(timestamp_ms{1}, std::nullopt, std::string(size_bytes, 'x'), {}));
    auto batch = builder.build();
    record::assign_offsets(batch, offset{next}, leader_epoch{0});
    caf::anon_send(one, journal_append{some, offset{next}, offset{next + 1}, std::move(batch), {}});
    ++next;
  }

  /// Where the partition ends that a new actor gets, and whether some of it was lost.
  std::pair<std::int64_t, bool> recall() {
    CAF_REQUIRE(storage::write_checkpoint_file(files, "/data", storage::encode_checkpoint({})));
    caf::anon_send(one, recall_partition{some, caf::actor_cast<recall_client>(self)});
    sched.run();
    std::pair<std::int64_t, bool> got{-1, false};
    self->receive(
        [&](const partition_recalled& m) {
          CAF_REQUIRE(m.state);
          got = {m.state->tail.empty() ? 0 : m.state->tail.back().facts.end().value(), m.lost_some};
        },
        caf::after(std::chrono::seconds{0}) >> [] {});
    return got;
  }

  /// Each group takes a millisecond. Leaves a group of three written, and the disk waiting for three more batches.
  void write_three_slowly() {
    files.on_durable_write = [this](const std::string&, std::string_view data) {
      if (storage::decode_journal_group_header(data))
        sched.clock().current_time += std::chrono::milliseconds{1};
    };
    for (int i = 0; i < 3; ++i)
      hand_over(100);
    sched.run();
    CAF_REQUIRE_EQUAL(metrics->journal_writes.value(), 1u);
  }

  bool has_ended() {
    bool ended = false;
    self->receive([&](const caf::down_msg& down) { ended = down.reason == caf::exit_reason::unhandled_exception; },
                  caf::after(std::chrono::seconds{0}) >> [] {});
    return ended;
  }

  test::simulated_file_system files;
  storage_metrics_ptr metrics = std::make_shared<storage_metrics>();
  disk_actor one;
  topic_partition some;
  std::int64_t next = 0;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(disk_tests, fixture)

CAF_TEST(a journal that breaks while nobody writes ends the disk at once) {
  files.fail_always("write", "/journal", errc::io_error);
  idle();
  CAF_CHECK(has_ended());
}

CAF_TEST(removed partitions are released only with the last journal file that has their entries) {
  hand_over(100);
  caf::anon_send(one, partitions_forgotten{{some}, 1'000});
  sched.run();
  some.partition = partition_id{1};
  hand_over(100);
  for (int round = 0; round < 2; ++round) { // so many removals make the journal leave its file
    sched.advance_time(std::chrono::seconds{2});
    hand_over(100);
    sched.run();
  }
  CAF_CHECK_LESS(metrics->released_removal.load(), 1'000u);
  caf::anon_send(one, segments_synced{{{some, offset{next}}}});
  sched.run();
  CAF_CHECK_EQUAL(metrics->released_removal.load(), 1'000u);
  some = {};
  CAF_CHECK_EQUAL(recall().first, 0);
}

CAF_TEST(a journal that breaks says so once) {
  test::captured_log log;
  files.fail_always("open", "/journal/", errc::io_error); // the next file
  zeros_written_by_appends(20, 10'000);
  CAF_CHECK(has_ended());
  CAF_CHECK_EQUAL(log.count("fatal error writing the journal"), 1u);
}

CAF_TEST(a disk that is full while nobody writes is no reason to end) {
  files.fail_always("write", "/journal", errc::no_space);
  idle();
  CAF_CHECK(!has_ended());
}

CAF_TEST(a full journal takes any number of cuts and drops what waits of their partitions) {
  auto acknowledged = [&](const topic_partition& name) {
    caf::anon_send(one, journal_append{name, offset{0}, offset{0}, {}, caf::actor_cast<partition_internal>(self)});
    sched.run();
    sched.advance_time(std::chrono::milliseconds{100});
    sched.run();
    auto is_durable = false;
    self->receive([&](const journal_durable&) { is_durable = true; }, caf::after(std::chrono::seconds{0}) >> [] {});
    return is_durable;
  };
  while (metrics->wait->full_since_ns == 0) {
    sched.advance_time(std::chrono::milliseconds{1});
    hand_over(60'000);
    sched.run();
  }
  for (int i = 1; i <= 100; ++i)
    CAF_REQUIRE(acknowledged({{}, partition_id{i}}));
  CAF_CHECK_NOT_EQUAL(metrics->wait->full_since_ns.load(), 0);
  hand_over(100);
  CAF_CHECK(acknowledged(some));
  CAF_CHECK_EQUAL(metrics->wait->full_since_ns.load(), 0);
  CAF_CHECK(recall() == std::pair(std::int64_t{0}, false));
}

CAF_TEST(others see since when there has been no room) {
  auto& full_since_ns = metrics->wait->full_since_ns;
  sched.advance_time(std::chrono::seconds{1});
  hand_over(100);
  sched.run();
  CAF_CHECK_EQUAL(full_since_ns.load(), 0);
  files.fail_always("write", "/journal", errc::no_space);
  hand_over(100);
  sched.run();
  auto since_ns = full_since_ns.load();
  CAF_CHECK_EQUAL(since_ns, sched.clock().now().time_since_epoch().count());
  for (int i = 0; i < 20; ++i) {
    sched.advance_time(std::chrono::milliseconds{100});
    sched.run();
  }
  CAF_CHECK_EQUAL(full_since_ns.load(), since_ns);
  files.clear_failures();
  sched.advance_time(std::chrono::milliseconds{100});
  sched.run();
  CAF_CHECK_EQUAL(full_since_ns.load(), 0);
}

CAF_TEST(blocks are made ready for small writes though the disk is never idle and not for large ones) {
  CAF_CHECK_EQUAL(zeros_written_by_appends(100, 1000), 4); // of 32 blocks
  CAF_CHECK_EQUAL(zeros_written_by_appends(10, 40'000), 0);
}

CAF_TEST(blocks are not made ready for small writes among large ones) {
  for (int i = 0; i < 5; ++i)
    CAF_CHECK_EQUAL(zeros_written_by_appends(1, 40'000) + zeros_written_by_appends(3, 1000), 0);
  CAF_CHECK_EQUAL(zeros_written_by_appends(20, 1000), 1);
}

CAF_TEST(on a slow disk a group waits for as many batches as were just acknowledged) {
  write_three_slowly();
  for (auto writes : {1u, 1u, 2u}) {
    hand_over(100);
    sched.run();
    CAF_CHECK_EQUAL(metrics->journal_writes.value(), writes);
  }
}

CAF_TEST(a group whose batches do not come is written after half the time of a write) {
  write_three_slowly();
  hand_over(100);
  sched.run();
  sched.advance_time(std::chrono::microseconds{499});
  sched.run();
  CAF_CHECK_EQUAL(metrics->journal_writes.value(), 1u);
  sched.advance_time(std::chrono::microseconds{1});
  sched.run();
  CAF_CHECK_EQUAL(metrics->journal_writes.value(), 2u);
}

CAF_TEST(a new actor gets the batches of a group that waits) {
  write_three_slowly();
  hand_over(100);
  sched.run();
  CAF_CHECK(recall() == std::pair(std::int64_t{4}, false));
}

CAF_TEST(a new actor gets all that the dead one had handed over) {
  for (int i = 0; i < 3; ++i)
    hand_over(40'000); // a group takes one of them
  CAF_CHECK(recall() == std::pair(std::int64_t{3}, false));
}

CAF_TEST(what there was no room for is lost and said to be) {
  hand_over(100);
  sched.run();
  files.fail_always("write", "/journal", errc::no_space);
  hand_over(100);
  CAF_CHECK(recall() == std::pair(std::int64_t{1}, true));
}

CAF_TEST(a batch that a restarted partition did not get never reaches the journal) {
  auto lost = some;
  topic_partition other{{}, partition_id{1}};
  hand_over(100);
  sched.run();
  files.fail_always("write", "/journal", errc::no_space);
  hand_over(30'000);
  some = other;
  next = 0;
  hand_over(200);
  some = lost;
  CAF_CHECK(recall() == std::pair(std::int64_t{1}, true));
  files.clear_failures();
  idle();
  CAF_CHECK(recall() == std::pair(std::int64_t{1}, false));
  some = other;
  CAF_CHECK(recall() == std::pair(std::int64_t{1}, false));
}

CAF_TEST_FIXTURE_SCOPE_END()
