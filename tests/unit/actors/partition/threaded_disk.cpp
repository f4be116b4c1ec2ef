#define CAF_SUITE threaded_disk

#include "actors/scheduler/standby_sharing.hpp"
#include "actors/storage/disk.hpp"
#include "runtime/simulated/simulated_file_system.hpp"
#include "tests/unit/actors/partition/empty_journal.hpp"

#include <caf/test/unit_test.hpp>

#include <atomic>
#include <chrono>
#include <semaphore>
#include <thread>

#include <caf/all.hpp>

namespace {

using namespace troupe;

struct threads : caf::actor_system_config {
  threads() {
    load<standby_coordinator>();
    set("scheduler.max-threads", 1 + standby_threads);
  }
};

} // namespace

// To wake the journal's thread and then the partition's takes longer than the write.
CAF_TEST(a small batch is written on its senders thread) {
  constexpr std::int64_t batches = 200;
  test::simulated_file_system files;
  auto journal = test::empty_journal(files);
  CAF_REQUIRE(journal);
  const std::string batch(1'000, 'x');
  std::atomic<std::thread::id> sender_thread;
  std::counting_semaphore<> written{0};
  std::int64_t on_same_thread = 0;
  files.on_durable_write = [&](const std::string&, std::string_view data) {
    if (data.find(batch) == std::string_view::npos) // a seal, or blocks that are made ready
      return;
    on_same_thread += std::this_thread::get_id() == sender_thread.load();
    written.release();
  };
  threads config;
  caf::actor_system system{config}; // ends, and the disk with it, before what that still calls
  auto disk =
      system.spawn<threaded_disk, caf::detached>(*journal, &files, "/data", std::make_shared<storage_metrics>());
  auto sender = system.spawn([&](caf::event_based_actor* self) -> caf::behavior {
    return {[&, self](std::int64_t at) {
      sender_thread = std::this_thread::get_id();
      self->send(disk, journal_append{{}, offset{at}, offset{at + 1}, bytes::copy_of(batch), {}});
    }};
  });
  for (std::int64_t i = 0; i < batches; ++i) {
    caf::anon_send(sender, i);
    CAF_REQUIRE(written.try_acquire_for(std::chrono::seconds{20}));
  }
  // Not all: after a write that took long, because the machine is busy, the journal's own thread makes the next one.
  CAF_CHECK(on_same_thread > batches / 2);
  caf::anon_send_exit(disk, caf::exit_reason::user_shutdown);
}
