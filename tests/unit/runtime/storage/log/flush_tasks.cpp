// What the segment store may do while a flush or a removal is running, how it writes, and what it preallocates.
#define CAF_SUITE flush_tasks
#include "caf/test/unit_test.hpp"

#include "runtime/storage/segment/flush_task.hpp"
#include "runtime/storage/segment/removal_task.hpp"
#include "runtime/storage/segment/segment_files.hpp"
#include "tests/unit/runtime/storage/log/log_workshop.hpp"

using namespace troupe;
using namespace troupe::storage;
using namespace troupe::test;

namespace {

struct store_fixture {
  store_fixture() { CHECK(disk.make_directories("data").has_value()); }

  /// Appends one batch to the partition's only segment.
  flush_request next(int partition, std::size_t payload_bytes = 100) {
    auto& [end, content] = logs[partition];
    flush_request request;
    request.partition = log_partition(partition);
    request.segment = offset{0};
    request.position = content.size();
    request.creates_segment = content.empty();
    request.batches = {make_batch({.base = end, .payload_bytes = payload_bytes}).data};
    request.size_bytes = request.batches[0].size();
    content += request.batches[0].view();
    request.checkpoint.flushed_end = offset{++end};
    request.checkpoint.segments = {{offset{0}, content.size(), no_timestamp, {}}};
    return request;
  }

  flush_request next_bypass(int partition, std::size_t payload_bytes) {
    auto request = next(partition, payload_bytes);
    request.bypassed_bytes = request.size_bytes;
    return request;
  }

  /// Moves the partition's log as it would come from another data directory.
  flush_request next_adopted(int partition) {
    auto request = next(partition);
    request.adopted_from = "data/moving/0";
    request.creates_segment = false;
    request.batches.clear();
    auto path = path_of(partition);
    CAF_REQUIRE(disk.make_directories(request.adopted_from));
    CAF_REQUIRE(
        write_file_atomically(disk, request.adopted_from + path.substr(path.rfind('/')), logs[partition].second));
    return request;
  }

  void give_up_segment(int partition) {
    flush_request request;
    request.partition = log_partition(partition);
    request.removed = {offset{0}};
    flush(request);
    logs.erase(partition);
  }

  /// Gives up the partition's only segment, and returns the task that removes it.
  std::shared_ptr<removal_task> begin_removal_of_segment(int partition) {
    give_up_segment(partition);
    CAF_CHECK(!store->begin_removal()); // the checkpoint comes first
    CAF_REQUIRE(store->commit_checkpoint());
    auto task = store->begin_removal();
    CAF_REQUIRE(task);
    return task;
  }

  static std::string path_of(int partition) { return segment_path("data", log_partition(partition), offset{0}); }

  std::shared_ptr<flush_task> begin(flush_request request) {
    auto task = store->begin_flush();
    store->add(*task, std::move(request));
    return task;
  }

  void end(flush_task& task) {
    task.run();
    CAF_CHECK(store->end_flush(task).at(0).has_value());
  }

  void flush(flush_request request) { end(*begin(std::move(request))); }

  bool is_durable(int partition) {
    auto found = disk.durable_copy()->content(path_of(partition));
    return found && found->starts_with(logs[partition].second);
  }

  simulated_file_system disk;
  segment_store_options options{.directory = "data", .open_files_max = 3};
  std::unique_ptr<segment_store> store = std::make_unique<segment_store>(disk, options, checkpoint{});
  std::map<int, std::pair<std::int64_t, std::string>> logs;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(flush_task_tests, store_fixture)

CAF_TEST(a flush is durable by itself and keeps its file while others overtake it) {
  auto slow = begin(next(0));
  CAF_CHECK(!store->can_add(*store->begin_flush(), log_partition(0)));
  for (int partition = 1; partition < 10; ++partition) {
    flush(next(partition));
    CAF_CHECK(is_durable(partition));
  }
  end(*slow);
  CAF_CHECK(is_durable(0));
}

CAF_TEST(a checkpoint does not remove a segment whose name a running flush takes again) {
  checkpoint known;
  known.garbage.insert({log_partition(0), offset{0}});
  store = std::make_unique<segment_store>(disk, options, known);
  auto task = begin(next(0));
  CAF_REQUIRE(store->write_checkpoint());
  end(*task);
  CAF_REQUIRE(store->write_checkpoint());
  CAF_CHECK(is_durable(0));
}

CAF_TEST(a checkpoint does not remove a log that a running flush adopts) {
  auto task = begin(next_adopted(0));
  CAF_REQUIRE(store->write_checkpoint());
  end(*task);
  CAF_REQUIRE(store->write_checkpoint());
  CAF_CHECK(is_durable(0));
}

CAF_TEST(a refused flush does not keep the files of a deleted partition) {
  flush(next(0));
  store->remove_partition(log_partition(0));
  auto late = begin(next(0));
  CAF_REQUIRE(store->write_checkpoint());
  late->run();
  CAF_CHECK(store->end_flush(*late).at(0).error() == errc::unknown_topic_or_partition);
  CAF_CHECK(!store->checkpoint_due());
  CAF_CHECK(!disk.content(path_of(0)));
}

CAF_TEST(flushes and checkpoints do not wait for a removal) {
  flush(next(0));
  auto removal = begin_removal_of_segment(0);
  auto same_partition = next(0);
  same_partition.segment = same_partition.checkpoint.segments[0].base = offset{7};
  flush(same_partition);
  flush(next(1));
  CAF_REQUIRE(store->commit_checkpoint());
  CAF_CHECK(!store->begin_removal() && !removal->has_run() && disk.content(path_of(0)));
  removal->run();
  CAF_CHECK(!disk.durable_copy()->content(path_of(0)));
  CAF_CHECK(!store->begin_removal() && !store->checkpoint_due());
}

CAF_TEST(a removal that runs late spares a new segment of the same name) {
  flush(next(0));
  auto removal = begin_removal_of_segment(0);
  flush(next(0, 200));
  removal->run();
  CAF_REQUIRE(store->write_checkpoint());
  CAF_CHECK(disk.content(path_of(0)) && is_durable(0));
}

CAF_TEST(a name that is taken again during its removal needs another checkpoint before the next removal) {
  flush(next(0));
  begin_removal_of_segment(0);
  CAF_REQUIRE(store->commit_checkpoint());
  flush(next(0));
  give_up_segment(0);
  CAF_CHECK(!store->begin_removal());
  CAF_REQUIRE(store->write_checkpoint());
  CAF_CHECK(!disk.content(path_of(0)));
}

CAF_TEST(a removal that runs late spares a log that was adopted meanwhile) {
  flush(next(0));
  store->remove_partition(log_partition(0));
  CAF_REQUIRE(store->commit_checkpoint());
  auto removal = store->begin_removal();
  CAF_REQUIRE(removal);
  flush(next_adopted(0));
  removal->run();
  CAF_REQUIRE(store->write_checkpoint());
  CAF_CHECK(disk.content(path_of(0)) && is_durable(0));
}

CAF_TEST(a new segment is durable only after the garbage that recovery would take for a segment is gone) {
  flush(next(0));
  const segment_garbage expired{log_partition(0), offset{2}};
  const segment_garbage orphan{log_partition(0), offset{7}};
  auto is_on_disk = [&](const segment_garbage& one) {
    return disk.durable_copy()->content(segment_path("data", one.partition, one.segment)).has_value();
  };
  for (const auto& one : {expired, orphan})
    disk.plant_file(segment_path("data", one.partition, one.segment), "x");
  checkpoint known;
  known.garbage = {expired, orphan};
  store = std::make_unique<segment_store>(disk, options, known);
  logs.clear();
  auto roll = next(0);
  roll.segment = roll.checkpoint.segments[0].base = offset{9};
  roll.checkpoint.segments.insert(roll.checkpoint.segments.begin(), {offset{5}, 100, no_timestamp, {}});
  roll.finished = finished_segment{offset{5}, 100};
  disk.fail_always("remove", "", errc::io_error);
  CAF_CHECK(!store->flush({&roll, 1}).at(0));
  disk.clear_failures();
  flush(roll);
  CAF_CHECK(is_on_disk(expired) && !is_on_disk(orphan));
}

CAF_TEST(the first write to an empty segment spares what compaction has replaced since the checkpoint) {
  flush(next(0));
  const auto replaced = segment_path("data", log_partition(0), offset{5});
  disk.plant_file(replaced, "x");
  logs.clear();
  auto first = next(0);
  first.segment = first.checkpoint.segments[0].base = offset{9};
  first.checkpoint.segments.insert(first.checkpoint.segments.begin(), {offset{0}, 100, no_timestamp, {}, 1});
  flush_request replacement;
  replacement.partition = first.partition;
  replacement.removed = {offset{0}, offset{5}};
  flush(replacement);
  flush(first);
  CAF_CHECK(disk.content(replaced).has_value());
}

CAF_TEST(a removal that was not synced is repeated after the next checkpoint) {
  flush(next(0));
  auto removal = begin_removal_of_segment(0);
  disk.fail_always("sync_directory", "", errc::io_error);
  removal->run();
  disk.clear_failures();
  CAF_CHECK(!store->begin_removal() && disk.durable_copy()->content(path_of(0)));
  CAF_REQUIRE(store->write_checkpoint());
  CAF_CHECK(!disk.durable_copy()->content(path_of(0)));
}

CAF_TEST(only a small bypass of a synced topic is written directly) {
  flush(next(0));
  flush(next_bypass(0, 256 * limits::kib));
  auto cached = next_bypass(0, 100'000);
  cached.is_cached = true;
  flush(cached);
  CAF_CHECK_EQUAL(disk.direct_written_bytes(), 0u);
  flush(next_bypass(0, 16'000));
  CAF_CHECK_GREATER(disk.direct_written_bytes(), 16'000u);
  CAF_CHECK(is_durable(0));
}

CAF_TEST(a small bypass goes through the page cache without O_DIRECT or a free descriptor) {
  flush(next(0));
  disk.fail_always("open", ".log", errc::busy);
  flush(next_bypass(0, 16'000));
  disk.clear_failures();
  disk.set_direct(false);
  flush(next_bypass(0, 16'000));
  CAF_CHECK_EQUAL(disk.direct_written_bytes(), 0u);
  CAF_CHECK(is_durable(0));
}

CAF_TEST(a direct write that fills the disk keeps the earlier batches and can be repeated) {
  flush(next(0));
  auto earlier = logs[0].second;
  auto request = next_bypass(0, 16'000);
  auto task = begin(request);
  disk.set_capacity(disk.used_bytes() + block_size_bytes);
  task->run();
  CAF_CHECK(store->end_flush(*task).at(0).error() == errc::no_space);
  CAF_CHECK(disk.direct_written_bytes() > 0 && disk.content(path_of(0))->starts_with(earlier));
  disk.set_capacity(limits::gib);
  request.bypassed_bytes = 0;
  flush(request);
  CAF_CHECK(is_durable(0));
}

CAF_TEST(segments are preallocated only while none is evicted) {
  std::map<std::string, int, std::less<>> counts;
  for (int partition = 0; partition < 5; ++partition)
    flush(next(partition));
  disk.on_operation = [&](std::string_view kind, const std::string&) { ++counts[std::string{kind}]; };
  for (int i = 0; i < 15; ++i)
    flush(next(i % 5, 1'100'000));
  CAF_CHECK_EQUAL(counts["allocate"] + counts["truncate"], 0);
  flush(next(4));
  flush(next(4, 1'100'000));
  CAF_CHECK_EQUAL(counts["allocate"], 1);
}

CAF_TEST_FIXTURE_SCOPE_END()
