// A partition with a real reader, on segment files that the test lays out.
#define CAF_SUITE partition_reads
#include "caf/test/dsl.hpp"

#include "actors/storage/reader.hpp"
#include "actors/storage/reader_keeper.hpp"
#include "runtime/record/thin_batch.hpp"
#include "runtime/simulated/simulated_file_system.hpp"
#include "runtime/storage/segment/segment_files.hpp"
#include "runtime/storage/segment/segment_scan.hpp"
#include "tests/unit/actors/partition/partition_workshop.hpp"

using namespace troupe;

namespace {

/// A base class, so that the disk outlives the actors.
struct segment_disk {
  test::simulated_file_system disk;
};

struct stored_partition : segment_disk, partition_workshop {
  stored_partition() {
    make_reader make = [this](const reader_keeper_actor& keeper) {
      return sys.spawn(reader, static_cast<storage::file_system*>(&disk),
                       storage::segment_reader_options{.directory = "data"}, keeper,
                       std::make_shared<storage_metrics>());
    };
    environment.reader = sys.spawn(reader_keeper, make, std::make_shared<supervision_log>(clock));
    CAF_REQUIRE(disk.make_directories(storage::partition_directory("data", which)));
  }

  /// A compressed batch of four offsets, of which only the first and the third still have a record.
  bytes next_thinned_batch() {
    auto whole = batch({.times = {1, 1, 1, 1}, .codec = compression::lz4});
    record::assign_offsets(whole, std::exchange(end, end + 4), leader_epoch{0});
    auto keeps = [](const record::record_view& candidate, offset) { return candidate.offset_delta % 2 == 0; };
    return record::thin_batch(*record::batch_view::parse(whole.view()), keeps).value().data;
  }

  /// 't': a thinned batch. The others have one offset. '.': a filler; 'p': an emptied batch of a producer; 'L': a large
  /// record; a digit: a record with that timestamp.
  bytes next_batch(char kind) {
    if (kind == 't')
      return next_thinned_batch();
    auto made = batch({.times = {kind - '0'},
                       .producer = kind == 'p' ? 7 : -1,
                       .sequence = 0,
                       .value_bytes = kind == 'L' ? limits::batch_max_bytes : 10});
    record::assign_offsets(made, end, leader_epoch{0});
    if (kind == 'p')
      made = record::without_records(*record::batch_view::parse(made.view()));
    if (kind == '.')
      made = record::empty_batch(end, end, leader_epoch{0});
    ++end;
    return made;
  }

  std::string path_of(offset base) const { return storage::segment_path("data", which, base); }

  void plant(std::initializer_list<std::string_view> segments) {
    for (auto kinds : segments) {
      auto path = path_of(end);
      std::string content;
      for (auto kind : kinds)
        content += next_batch(kind).view();
      disk.plant_file(path, content);
    }
  }

  /// Starts as after a lost checkpoint, with `tail` in the journal.
  void recover(std::string_view tail = "") {
    recovered.checkpoint =
        storage::rebuild_partition(disk, "data", which, {.report = [](const std::string&) {}}).value().state;
    for (auto kind : tail) {
      auto data = next_batch(kind);
      recovered.tail.push_back({data, storage::facts_of(*record::batch_view::parse(data.view()))});
    }
    start();
  }

  /// The base offsets in one fetch response; an empty batch is marked with "e".
  std::string served(std::int64_t from, std::uint32_t max_bytes = 1 << 20) {
    fetch_request request{{}, offset{from}, no_leader_epoch, max_bytes, true, 1, client};
    request.is_memory_tight = [this] { return is_tight; };
    request.response_room = [this] { return room_bytes; };
    box.fetched.clear();
    caf::anon_send(one, request);
    run();
    CAF_REQUIRE_EQUAL(box.fetched.size(), 1u);
    CAF_CHECK_EQUAL(code_of(box.fetched[0]), "none");
    std::string text;
    for (auto& slice : box.fetched[0].batches)
      for (record::batch_cursor batches{slice.view()}; auto next = batches.next();)
        text += std::to_string(next->base_offset().value()) + (next->record_count() == 0 ? "e " : " ");
    return text;
  }

  topic_partition which{topic_id{{1}}, partition_id{0}};
  offset end{0};
  bool is_tight = false;
  std::size_t room_bytes = SIZE_MAX;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(partition_reads_tests, stored_partition)

CAF_TEST(empty batches are left out and do not count against the size limit) {
  plant({".1pp", "p1.1"});
  recover("p.1p1");
  CAF_CHECK_EQUAL(served(0), "1 5 7 ");
  CAF_CHECK_EQUAL(served(8), "10 12 ");
  for (std::uint32_t max_bytes : {0, 1, 61, 122}) {
    CAF_CHECK_EQUAL(served(0, max_bytes), "1 ");
    CAF_CHECK_EQUAL(served(2, max_bytes), "5 ");
    CAF_CHECK_EQUAL(served(8, max_bytes), "10 ");
  }
}

CAF_TEST(no more is loaded than responses have room for) {
  plant({"111"});
  recover();
  room_bytes = 1;
  CAF_CHECK_EQUAL(served(0), "0 ");
  CAF_CHECK_LESS(box.fetched[0].batches.at(0).retained_bytes(), 1'000u);
  room_bytes = 0;
  CAF_CHECK_EQUAL(served(0), "");
  CAF_CHECK(!box.fetched[0].has_more);
}

CAF_TEST(one fetch crosses any number of empty segments and continues in memory) {
  plant({".", ".", "p", ".", ".", ".", "p", ".", ".", "1", ".", "p"});
  recover(".1");
  CAF_CHECK_EQUAL(served(0, 1), "9 ");
  CAF_CHECK_EQUAL(served(10, 1), "13 ");
}

CAF_TEST(one empty batch from a segment takes the consumer to the high watermark) {
  plant({"1.", "p", ".", ".", "p."});
  recover();
  append(batch({})); // not committed
  CAF_CHECK_EQUAL(served(0), "0 ");
  CAF_CHECK_EQUAL(served(1, 1), "6e ");
  CAF_CHECK_EQUAL(served(7), "");
  sync();
  CAF_CHECK_EQUAL(served(1, 1), "7 ");
}

CAF_TEST(one empty batch from memory takes the consumer to the high watermark) {
  plant({"."});
  recover("pp.");
  CAF_CHECK_EQUAL(served(0), "3e ");
}

CAF_TEST(a large batch is not loaded while memory is tight) {
  plant({"1.L1"});
  recover();
  is_tight = true;
  CAF_CHECK_EQUAL(served(0), "0 ");
  CAF_CHECK_EQUAL(served(1), "");
  CAF_CHECK(!box.fetched[0].has_more);
  CAF_CHECK_EQUAL(served(3), "3 ");
  is_tight = false;
  CAF_CHECK_EQUAL(served(1), "2 ");
}

CAF_TEST(the largest timestamp is found after a lost checkpoint and a repair) {
  plant({"12", "394", "5", "5", "5", "5", "191"});
  auto flip = [&] {
    for (auto base : {2, 9})
      disk.flip_bit(path_of(offset{base}), 2 * batch({}).size() - 1, 0);
  };
  flip();
  recover();
  CAF_CHECK_EQUAL(code_of(find(list_offset::max_timestamp)), "corrupt");
  CAF_CHECK_EQUAL(code_of(find(8)), "corrupt");
  flip();
  caf::anon_send(environment.reader, partitions_forgotten{{which}});
  CAF_CHECK_EQUAL(find(list_offset::max_timestamp).found.value(), 3);
  CAF_CHECK_EQUAL(box.found.back().timestamp.value(), 9);
  CAF_CHECK_EQUAL(find(8).found.value(), 3);
  CAF_CHECK_EQUAL(find(10).found.value(), -1);
}

CAF_TEST(a segment with an unknown largest timestamp expires late but not never) {
  options.retention_ms = 1'000;
  plant({"191"});
  disk.flip_bit(path_of(offset{0}), 2 * batch({}).size() - 1, 0);
  recover();
  check_retention();
  CAF_CHECK(box.flushes.empty());
  clock.now = clock.now + 1'001;
  check_retention();
  CAF_CHECK_EQUAL(box.flushes.at(0).request.removed.size(), 1u);
}

CAF_TEST(a batch with no record at or after the fetch offset is left out) {
  plant({"tt"});
  recover("tt");
  for (int base : {0, 4, 8}) {
    CAF_CHECK_EQUAL(served(base + 2, 1), std::to_string(base) + " ");
    CAF_CHECK_EQUAL(served(base + 3, 1), std::to_string(base + 4) + " ");
  }
  CAF_CHECK_EQUAL(served(15, 1), "12 "); // it ends at the high watermark
}

CAF_TEST_FIXTURE_SCOPE_END()
