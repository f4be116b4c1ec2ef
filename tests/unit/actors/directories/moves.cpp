#define CAF_SUITE directory_moves
#include "caf/test/unit_test.hpp"

#include "actors/storage/replica_mover.hpp"
#include "runtime/storage/directory_check.hpp"
#include "tests/unit/actors/directories/directory_cluster.hpp"

using namespace troupe;
using test::directory_cluster;

namespace {

/// One node whose partition has batches in segments and in the journal.
struct one_log : directory_cluster {
  explicit one_log(std::uint64_t seed = 1) : directory_cluster(1, seed) {
    start();
    create("t", {{1}}, {{"segment.bytes", "1048576"}});
    write("t", 100);
    CAF_REQUIRE_EQUAL(move(1, "t", 0, "disk2"), "NONE"); // writes the journal's batches to segments
    CAF_REQUIRE(reaches(1, "data:; disk2: t-0; disk3:"));
    write("t", 10);
  }
};

} // namespace

CAF_TEST(a power cut at any step of a move loses nothing) {
  one_log one;
  auto& disk = one.node(1).disk;
  std::string target = "disk3";
  auto was_cut = true;
  for (std::uint64_t steps = 0; was_cut; steps += 5, target = target == "disk3" ? "disk2" : "disk3") {
    const std::string moved = target == "disk3" ? "data:; disk2:; disk3: t-0" : "data:; disk2: t-0; disk3:";
    one.write("t", 2);
    auto board = one.node(1).process.access()->sessions.options->directories;
    disk.crash_after(steps);
    board->request_move(board->lock()->replicas().begin()->first, target == "disk3" ? 2 : 1);
    was_cut = one.runtime.run_until([&] { return disk.is_off(); }, std::chrono::milliseconds{300});
    one.node(1).process.crash(&one.runtime.random);
    one.restart(1);
    CAF_REQUIRE(one.has_all_records("t"));
    CAF_REQUIRE_EQUAL(one.move(1, "t", 0, target), "NONE");
    CAF_REQUIRE(one.reaches(1, moved));
  }
  CAF_CHECK(one.has_all_records("t"));
}

CAF_TEST(leaders and followers move while records arrive) {
  directory_cluster three{3};
  three.start();
  three.create("t", {{1, 2, 3}});
  for (const auto* target : {"disk2", "data", "disk3"}) {
    three.write("t", 50);
    for (int broker : {1, 2})
      CAF_CHECK_EQUAL(three.move(broker, "t", 0, target), "NONE");
    three.write("t", 50);
  }
  for (int broker : {1, 2})
    CAF_CHECK(three.reaches(broker, "data:; disk2:; disk3: t-0"));
  CAF_CHECK(three.has_all_records("t"));
  three.node(1).process.crash();
  CAF_CHECK(three.eventually([&] { return three.partition(3, "t").leader_id == 2; }));
  CAF_CHECK(three.has_all_records("t"));
}

CAF_TEST(a replica that is out of sync leaves nothing in the directory that it has moved from) {
  directory_cluster three{3};
  three.start();
  three.create("t", {{1, 2}}, {{"min.insync.replicas", "1"}});
  three.write("t", 50);
  CAF_REQUIRE_EQUAL(three.move(2, "t", 0, "disk2"), "NONE");
  CAF_REQUIRE(three.reaches(2, "data:; disk2: t-0; disk3:"));
  three.node(2).process.crash();
  CAF_REQUIRE(three.eventually([&] { return three.partition(3, "t").isr_nodes.size() == 1; }));
  three.write("t", 5);
  three.node(1).process.crash();
  three.restart(2);
  CAF_REQUIRE(three.eventually([&] { return three.move(2, "t", 0, "disk3") == "NONE"; }));
  CAF_CHECK(
      three.eventually([&] { return three.entries(2, "disk3/topics") == 1 && three.entries(2, "disk2/topics") == 0; }));
}

CAF_TEST(an installer does not answer what the disk tells a partition) {
  directory_cluster one{1};
  auto& system = one.runtime.system;
  auto installer = spawn_replica_installer(system, {}, {});
  auto disk = system.spawn([installer](caf::event_based_actor* self) -> caf::behavior {
    self->send(installer, journal_room{false});
    self->send(installer, flush_now{});
    return {[](int) {}};
  });
  one.runtime.advance(std::chrono::seconds{1});
  CAF_CHECK(!disk->getf(caf::abstract_actor::is_terminated_flag));
  for (const auto& actor : {installer, disk})
    caf::anon_send_exit(actor, caf::exit_reason::user_shutdown);
}

CAF_TEST(a replica that is assigned later starts where it was asked to) {
  directory_cluster three{3};
  three.start();
  three.create("t", {{1}});
  three.write("t", 5);
  CAF_CHECK_EQUAL(three.move(2, "t", 0, "disk3"), "REPLICA_NOT_AVAILABLE");
  CAF_REQUIRE(three.admin().reassign({{{"t", 0}, {2}}}));
  CAF_CHECK(three.reaches(2, "data:; disk2:; disk3: t-0"));
  CAF_CHECK(three.reaches(1, "data:; disk2:; disk3:"));
  CAF_CHECK(three.has_all_records("t"));
}

CAF_TEST_FIXTURE_SCOPE(move_tests, one_log)

CAF_TEST(a throttled move shows its future replica and goes on after a restart) {
  throttle_moves(1, "1000");
  CAF_CHECK_EQUAL(move(1, "t", 0, "disk3"), "NONE");
  CAF_CHECK_EQUAL(move(1, "t", 0, "disk4"), "LOG_DIR_NOT_FOUND");
  write("t", 10);
  CAF_CHECK_EQUAL(layout(1), "data:; disk2: t-0; disk3: t-0(future)");
  restart(1);
  CAF_CHECK_EQUAL(layout(1), "data:; disk2: t-0; disk3: t-0(future)");
  throttle_moves(1, "100000000");
  CAF_CHECK(reaches(1, "data:; disk2:; disk3: t-0"));
  CAF_CHECK(has_all_records("t"));
  CAF_CHECK(eventually([&] { return entries(1, "disk2/topics") + entries(1, "disk3/future") == 0; }));
}

CAF_TEST(batches of earlier stays in a journal are no gap) {
  for (const auto* target : {"disk3", "disk2", "data", "disk3"}) {
    CAF_CHECK_EQUAL(move(1, "t", 0, target), "NONE");
    CAF_CHECK(eventually([&] { return layout(1).find("future") == std::string::npos; }));
    write("t", 5);
  }
  runtime.advance(std::chrono::seconds{1});
  node(1).process.crash();
  for (const auto* directory : {"data", "disk2", "disk3"})
    CAF_CHECK_EQUAL(storage::verify_directory(node(1).disk, directory, [](const auto&) {}).value().findings, 0u);
  node(1).disk.flip_bit("disk3/checkpoint", 40, 1);
  node(1).disk.lose_file("disk3/checkpoint.old");
  restart(1);
  CAF_CHECK(has_all_records("t"));
}

CAF_TEST(a move ends when it is cancelled or its topic is deleted) {
  throttle_moves(1, "1000");
  CAF_CHECK_EQUAL(move(1, "t", 0, "disk3"), "NONE");
  CAF_CHECK(eventually([&] { return entries(1, "disk3/future") == 1; }));
  CAF_CHECK_EQUAL(move(1, "t", 0, "disk2"), "NONE");
  CAF_CHECK_EQUAL(layout(1), "data:; disk2: t-0; disk3:");
  CAF_CHECK(eventually([&] { return entries(1, "disk3/future") == 0; }));
  CAF_CHECK_EQUAL(move(1, "t", 0, "disk3"), "NONE");
  CAF_REQUIRE(admin().delete_topic("t"));
  CAF_CHECK(eventually([&] { return entries(1, "disk2/topics") + entries(1, "disk3/future") == 0; }));
}

CAF_TEST(a replica stays where it is when its target fails) {
  for (const auto* failing : {"disk3/future", "disk3/topics"}) {
    break_disk(1, failing);
    CAF_CHECK_EQUAL(move(1, "t", 0, "disk3"), "NONE");
    CAF_CHECK(eventually([&] { return layout(1).find("future") == std::string::npos; }));
    write("t", 10);
    CAF_CHECK(layout(1).starts_with("data:; disk2: t-0; disk3:"));
    node(1).disk.clear_failures();
  }
  CAF_CHECK(has_all_records("t"));
}

CAF_TEST_FIXTURE_SCOPE_END()
