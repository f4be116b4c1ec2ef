#define CAF_SUITE spool
#include "runtime/storage/spool/spool.hpp"

#include "caf/test/unit_test.hpp"

#include "runtime/record/builder.hpp"
#include "runtime/simulated/simulated_file_system.hpp"

using namespace troupe;
using namespace troupe::storage;

namespace {

constexpr spool_options four_small_files{.file_bytes = 4 * limits::kib, .files_max = 4};

struct with_spool {
  with_spool() { CAF_REQUIRE(files.make_directories("spool")); }

  static topic_partition name(int number) { return {topic_id{}, partition_id{number}}; }
  static log_position at(std::int64_t end, int epoch = 0) { return {offset{end}, leader_epoch{epoch}}; }

  /// One record at the end of `log`, in its last epoch.
  spool::addition add(int partition, log_position log, std::size_t value_bytes = 1'000) {
    record::batch_builder builder;
    CAF_REQUIRE(builder.add(timestamp_ms{1}, std::nullopt, std::string(value_bytes, 'v')));
    auto batch = builder.build();
    record::assign_offsets(batch, log.end, log.last_epoch);
    return kept->add(name(partition), log, batch, log.end + 1);
  }

  bool restart() {
    files.restart();
    kept.emplace(files, "spool", four_small_files);
    return kept->recover().value();
  }

  std::vector<std::int64_t> resumed(int partition, log_position log) {
    std::vector<std::int64_t> offsets;
    for (const auto& batch : kept->resume(name(partition), log))
      offsets.push_back(batch.facts.base.value());
    return offsets;
  }

  test::simulated_file_system files;
  std::optional<spool> kept{std::in_place, files, "spool", four_small_files};
};

using offsets = std::vector<std::int64_t>;

} // namespace

CAF_TEST_FIXTURE_SCOPE(spool_tests, with_spool)

CAF_TEST(a new process gets the batches that continue each log) {
  for (int i = 0; i < 4; ++i)
    CAF_CHECK(add(1, at(i)).is_kept && add(2, at(10 + i)).is_kept);
  CAF_REQUIRE(restart());
  CAF_CHECK_EQUAL(resumed(1, at(2)), (offsets{2, 3}));
  CAF_CHECK_EQUAL(resumed(2, at(9)), offsets{});
  CAF_REQUIRE(restart());
  CAF_CHECK_EQUAL(resumed(1, at(2)), (offsets{2, 3}));
  CAF_CHECK_EQUAL(resumed(2, at(10)), offsets{});
}

CAF_TEST(with a writer of its own no caller uses a file) {
  add(1, at(0));
  const auto batch = kept->resume(name(1), at(0)).front().data;
  auto wakes = 0;
  auto written = 0;
  kept->defer_writes([&wakes] { ++wakes; });
  const auto operations = files.operations();
  kept->release(name(1), offset{1});
  for (int partition : {2, 3, 4, 5})
    CAF_CHECK(kept->submit(name(partition), at(0), batch, offset{1}, [&](bool is_done) { written += is_done ? 1 : 0; })
                  .is_kept);
  CAF_CHECK_EQUAL(resumed(2, at(0)), offsets{}); // nobody can have acknowledged it
  CAF_CHECK(files.operations() == operations && wakes == 1 && written == 0);
  kept->drain();
  CAF_CHECK_EQUAL(written, 4);
  CAF_REQUIRE(restart());
  CAF_CHECK(kept->partitions() == (std::vector{name(3), name(4), name(5)}));
}

CAF_TEST(a released batch does not come back after a truncation) {
  add(1, at(5));
  kept->release(name(1), offset{6});
  CAF_REQUIRE(restart());
  CAF_CHECK_EQUAL(resumed(1, at(5)), offsets{});
}

CAF_TEST(a batch of another history does not continue the log) {
  add(1, at(5, 3));
  CAF_REQUIRE(restart());
  CAF_CHECK_EQUAL(resumed(1, at(5, 2)), offsets{});
}

CAF_TEST(a quiet partition is asked to sync before it blocks the others) {
  add(1, at(0));
  std::vector<topic_partition> asked;
  auto end = 0;
  for (; asked.empty(); ++end) {
    auto added = add(2, at(end));
    CAF_REQUIRE(added.is_kept);
    asked = added.to_sync;
  }
  CAF_CHECK(asked.front() == name(1) && kept->wants_sync(name(1)));
  while (add(2, at(end)).is_kept)
    ++end;
  CAF_CHECK_EQUAL(files.used_bytes(), 4 * four_small_files.file_bytes);
  kept->release(name(2), offset{end});
  CAF_CHECK(add(2, at(end)).is_kept);
}

CAF_TEST(a batch that is larger than a file is refused) { CAF_CHECK(!add(1, at(0), 4'000).is_kept); }

CAF_TEST(a crash at any write keeps every batch that was taken) {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    random_source random{seed};
    files.crash_after(seed % 50);
    std::int64_t durable = 0;
    std::int64_t end = 0;
    while (add(1, at(end), random.below(1'500)).is_kept)
      if (++end; end - durable > 3)
        kept->release(name(1), offset{durable += 2});
    auto is_cut = seed % 2 == 0;
    if (is_cut)
      files.power_cut(random);
    auto is_whole = restart();
    auto found = resumed(1, at(durable));
    CAF_CHECK(is_cut || (is_whole && durable + std::ssize(found) >= end));
    for (std::size_t i = 0; i < found.size(); ++i)
      CAF_CHECK_EQUAL(found[i], durable + static_cast<std::int64_t>(i));
    kept->release(name(1), offset{INT64_MAX});
  }
}

CAF_TEST(a retired file goes once its last batch is released) {
  add(1, at(0));
  kept->retire_files();
  add(2, at(0));
  CAF_CHECK_EQUAL(files.list("spool")->size(), 2u);
  kept->release(name(1), offset{1});
  CAF_CHECK_EQUAL(files.list("spool")->size(), 1u);
  CAF_REQUIRE(restart());
  CAF_CHECK_EQUAL(resumed(2, at(0)), offsets{0});
}

CAF_TEST_FIXTURE_SCOPE_END()
