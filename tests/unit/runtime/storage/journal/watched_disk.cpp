#define CAF_SUITE watched_disk
#include "runtime/simulated/simulated_file_system.hpp"
#include "runtime/storage/fs/watched_file_system.hpp"
#include "runtime/storage/raft_store/durable_log.hpp"

#include "caf/test/unit_test.hpp"

using namespace troupe;
using namespace troupe::storage;

namespace {

constexpr std::uint64_t reserve_bytes = 256 * limits::kib;

struct set_clock final : clock_port {
  timestamp_ms wall() const override { return timestamp_ms{now_ms}; }
  std::int64_t monotonic_ns() const override { return now_ms * ns_per_ms; }
  std::int64_t now_ms = 0;
};

struct watched {
  watched() {
    for (const auto* directory : {"data/topics", "data2"})
      CAF_REQUIRE(plain.make_directories(directory));
    plain.set_capacity(4 * limits::mib);
    disk->probe();
  }

  result<void> write_synced(const std::string& path, std::size_t size_bytes = 100) {
    return files->open(path, {.create = true, .write = true, .data_sync = true})
        .and_then([&](const std::unique_ptr<file>& to) { return to->write_at(0, std::string(size_bytes, 'x')); });
  }

  void delay_writes(std::int64_t delay_ms) {
    plain.on_operation = [this, delay_ms](std::string_view kind, const std::string&) {
      clock.now_ms += kind == "write" ? delay_ms : 0;
    };
  }

  set_clock clock;
  test::simulated_file_system plain;
  std::shared_ptr<watched_disk> disk =
      std::make_shared<watched_disk>(plain, clock, watched_disk_options{"data", 200, reserve_bytes, limits::mib});
  std::shared_ptr<file_system> files = make_watched_file_system(plain, {disk});
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(watched_disk_tests, watched)

CAF_TEST(the reserve takes the metadata log and the checkpoint but no records) {
  auto opened = durable_log::open(*files, {.directory = "data/metadata"});
  CAF_REQUIRE(opened);
  auto append = [&log = *opened->log] {
    const durable_entry entry{log.last_index() + 1, 1, bytes::copy_of("change")};
    return log.append({&entry, 1});
  };
  plain.set_capacity(plain.used_bytes());
  CAF_CHECK(write_synced("data/topics/segment").error() == errc::no_space);
  CAF_CHECK_EQUAL(disk->reserved_bytes(), reserve_bytes);
  CAF_CHECK(disk->sample().was_refused && !disk->sample().was_refused);
  CAF_CHECK(write_file_atomically(*files, "data/checkpoint", std::string(50'000, 'x')));
  auto changes = 0;
  while (append())
    ++changes;
  CAF_CHECK(changes >= 45);
  disk->probe();
  CAF_CHECK(disk->sample().is_low);

  plain.set_capacity(4 * limits::mib);
  disk->probe();
  CAF_CHECK(!disk->sample().is_low && append());
  CAF_CHECK_EQUAL(plain.content("data/reserve")->size(), reserve_bytes);
}

CAF_TEST(the reserve takes the empty segment that a deletion creates) {
  plain.fail_always("open", "data/topics/empty", errc::no_space);
  plain.on_operation = [this](std::string_view kind, const std::string&) {
    if (kind == "truncate")
      plain.clear_failures();
  };
  CAF_CHECK(files->open("data/topics/empty", {.create = true, .write = true}));
  CAF_CHECK(disk->reserved_bytes() < reserve_bytes);
}

CAF_TEST(the reserve is allocated and released in whole steps) {
  constexpr std::uint64_t step_bytes = 32 * limits::kib;
  CAF_CHECK(disk->release(1) && disk->reserved_bytes() == reserve_bytes - step_bytes);
  CAF_CHECK(disk->release(step_bytes + 1) && disk->reserved_bytes() == reserve_bytes - 3 * step_bytes);
  auto allocations = 0;
  plain.on_operation = [&](std::string_view kind, const std::string&) { allocations += kind == "allocate" ? 1 : 0; };
  disk->probe();
  CAF_CHECK(allocations == 3 && disk->reserved_bytes() == reserve_bytes);
}

CAF_TEST(a removal that is not permitted may be repeated and is reported while the file exists) {
  CAF_REQUIRE(write_synced("data/topics/a") && write_synced("data/topics/b"));
  plain.fail_always("remove", "data/topics", errc::permission_denied);
  CAF_CHECK(may_pass(files->remove("data/topics/a").error()) && may_pass(files->remove("data/topics/b").error()));
  plain.clear_failures();
  CAF_CHECK(files->remove("data/topics/a") && disk->refused_removal());
  CAF_CHECK(plain.remove("data/topics/b") && !disk->refused_removal());
}

CAF_TEST(nothing is created in a directory that has lost its file meta) {
  CAF_REQUIRE(write_file_atomically(*files, "data/meta", "meta") && write_synced("data/checkpoint"));
  CAF_REQUIRE(plain.remove_all("data") && plain.make_directories("data"));
  CAF_CHECK(write_synced("data/checkpoint").error() == errc::io_error);
  CAF_CHECK(files->make_directory("data/topics").error() == errc::io_error);
  CAF_CHECK(files->make_directories("data/future/1").error() == errc::io_error);
  CAF_CHECK(plain.list("data").value().empty());
}

CAF_TEST(the reserve counts as free space) {
  CAF_CHECK(files->free_bytes("data/topics") == 4 * limits::mib);
  plain.set_capacity(limits::mib);
  disk->probe();
  CAF_CHECK(!disk->sample().is_low);
  plain.set_capacity(limits::mib - 1);
  disk->probe();
  CAF_CHECK(disk->sample().is_low);
}

CAF_TEST(a slow write is probed until the disk is fast again) {
  delay_writes(250);
  CAF_CHECK(write_synced("data2/elsewhere") && write_synced("data/large", limits::mib));
  CAF_CHECK(!disk->sample().is_slow && !disk->probe());
  CAF_CHECK(write_synced("data/small") && disk->sample().is_slow);
  CAF_CHECK(!disk->sample().is_slow);
  CAF_CHECK(disk->probe() && disk->sample().is_slow);
  delay_writes(0);
  CAF_CHECK(disk->probe() && !disk->sample().is_slow);
  CAF_CHECK(!disk->probe());
}

CAF_TEST(an overdue operation keeps its identity) {
  {
    const watched_disk::operation hanging{*disk, true, 0};
    CAF_CHECK_EQUAL(disk->sample().pending_write, 0u);
    clock.now_ms += 201;
    auto id = disk->sample().pending_write;
    CAF_CHECK(id != 0 && write_synced("data/other") && disk->sample().pending_write == id);
  }
  CAF_CHECK_EQUAL(disk->sample().pending_write, 0u);
}

CAF_TEST_FIXTURE_SCOPE_END()
