#define CAF_SUITE directory_placement
#include "caf/test/unit_test.hpp"

#include "tests/unit/actors/directories/directory_cluster.hpp"

using namespace troupe;

namespace {

struct three_nodes : test::directory_cluster {
  three_nodes() : directory_cluster(3) { start(); }

  /// In KB, which is about a record.
  void set_room(int id, const std::string& directory, std::uint64_t room) {
    auto reserve_bytes = node(id).disk.content(directory + "/reserve").value_or("").size();
    node(id).disk.set_free_bytes(directory, 2 * static_cast<std::uint64_t>(node(id).options.journal_file_bytes)
                                                - reserve_bytes + room * 1'000);
  }

  void set_rooms(int id, std::uint64_t first, std::uint64_t second, std::uint64_t third) {
    set_room(id, "data", first);
    set_room(id, "disk2", second);
    set_room(id, "disk3", third);
  }

  std::string cordon(const std::string& broker, const std::string& list) {
    auto done = admin().alter_configs({admin_client::resource_type::broker, broker}, {{"cordoned.log.dirs", list}});
    pass(1);
    return std::string{wire::name(done.value().code)};
  }

  void create_written(const std::string& topic, const std::vector<int>& replicas) {
    create(topic, {replicas});
    write(topic, 100);
  }

  void reassign(const std::string& topic, int to) { CAF_REQUIRE(admin().reassign({{{topic, 0}, {to}}})); }
  void pass(int seconds) { runtime.advance(std::chrono::seconds{seconds}); }
};

constexpr const char* nothing = "data:; disk2:; disk3:";

} // namespace

CAF_TEST_FIXTURE_SCOPE(placement_tests, three_nodes)

CAF_TEST(new replicas are shared out by free space) {
  set_rooms(1, 10, 3'100, 1'000);
  create("t", {{1}, {1}, {1}, {1}});
  CAF_CHECK(reaches(1, "data:; disk2: t-0 t-1 t-2; disk3: t-3"));
}

CAF_TEST(a reassigned replica waits until one directory has room) {
  create_written("t", {1});
  for (auto [from, to] : {std::pair{1, 2}, {2, 1}}) { // the second time, its emptied log is there
    set_rooms(to, 60, 60, 60);
    reassign("t", to);
    pass(3);
    restart(to);
    pass(3);
    CAF_CHECK_EQUAL(partition(3, "t").leader_id, from);
    set_room(to, "disk3", 150);
    CAF_CHECK(reaches(to, "data:; disk2:; disk3: t-0") && reaches(from, nothing));
  }
  CAF_CHECK(has_all_records("t"));
}

CAF_TEST(replicas that arrive together do not count on the same room) {
  create_written("a", {1});
  create_written("b", {1});
  set_rooms(2, 10, 150, 140);
  for (const auto* topic : {"a", "b"})
    CAF_CHECK_EQUAL(move(2, topic, 0, "disk2"), "REPLICA_NOT_AVAILABLE");
  CAF_REQUIRE(admin().reassign({{{"a", 0}, {2}}, {{"b", 0}, {2}}}));
  CAF_REQUIRE(reaches(1, nothing));
  CAF_CHECK(layout(2) == "data:; disk2: a-0; disk3: b-0" || layout(2) == "data:; disk2: b-0; disk3: a-0");
}

CAF_TEST(a move between directories is refused if it does not fit) {
  set_rooms(1, 9'000, 60, 150);
  create_written("a", {1});
  create_written("b", {1});
  CAF_CHECK_EQUAL(move(1, "a", 0, "disk2"), "KAFKA_STORAGE_ERROR");
  wire::alter_replica_log_dirs_request both;
  both.dirs = {{"disk3", {{"a", {0}}, {"b", {0}}}}};
  auto results = admin().call_broker<wire::alter_replica_log_dirs_response>(1, both).value().results;
  CAF_CHECK_EQUAL(std::ranges::count(results, 0, [](const auto& one) { return one.partitions.at(0).error_code; }), 1);
}

CAF_TEST(a replica of a failed directory is recreated only where it fits) {
  set_rooms(1, 60, 9'000, 60);
  create_written("t", {2, 1, 3});
  break_disk(1, "disk2");
  write("t", 1);
  pass(5);
  CAF_CHECK_EQUAL(layout(1), "data:; disk2: failed; disk3:");
  set_room(1, "disk3", 150);
  CAF_CHECK(reaches(1, "data:; disk2: failed; disk3: t-0"));
}

CAF_TEST(a cordoned directory gets no replica in any way) {
  create_written("back", {1});
  reassign("back", 2);
  CAF_REQUIRE(reaches(1, nothing));
  CAF_CHECK_EQUAL(cordon("1", "data, ./disk3/"), "NONE");
  reassign("back", 1);
  CAF_CHECK(reaches(1, "data:; disk2: back-0; disk3:") && reaches(2, nothing));
  restart(1);
  create("t", {{1}, {1}});
  CAF_CHECK_EQUAL(move(1, "t", 0, "disk3"), "INVALID_REPLICA_ASSIGNMENT");
  CAF_CHECK(reaches(1, "data:; disk2: back-0 t-0 t-1; disk3:"));
  CAF_CHECK(has_all_records("back"));
  CAF_CHECK_EQUAL(cordon("1", "disk4"), "INVALID_REQUEST");
  CAF_CHECK_EQUAL(cordon("1", "*,data"), "INVALID_REQUEST");
  CAF_CHECK_EQUAL(cordon("", "*"), "INVALID_REQUEST");
  auto all =
      admin().call_broker<wire::describe_log_dirs_response>(1, wire::describe_log_dirs_request{}).value().results;
  CAF_CHECK(all.at(0).is_cordoned && !all.at(1).is_cordoned && all.at(2).is_cordoned);
}

CAF_TEST(a dynamic value overrides the cordon of the configuration) {
  node(1).options.cordoned_log_dirs = "*";
  restart(1);
  pass(1);
  CAF_CHECK(!admin().create_topic({"t", 1, 3}));
  CAF_CHECK_EQUAL(cordon("1", ""), "NONE");
  CAF_CHECK(admin().create_topic({"t", 1, 3}));
}

CAF_TEST(a full directory takes only its own replicas out of leadership) {
  create("t", {{1, 2, 3}, {1, 2, 3}, {1, 2, 3}});
  CAF_REQUIRE(reaches(1, "data: t-0; disk2: t-1; disk3: t-2"));
  auto leaders = [&] {
    std::string text;
    for (int index : {0, 1, 2})
      text += std::to_string(partition(3, "t", index).leader_id);
    return text;
  };
  for (auto [directory, expected] : {std::pair{"disk2", "121"}, {"data", "221"}, {"disk3", "222"}}) {
    node(1).disk.set_free_bytes(directory, 0);
    pass(6);
    write("t", 9);
    CAF_CHECK_EQUAL(leaders(), expected);
  }
  set_room(1, "disk2", 900'000);
  CAF_CHECK(eventually([&] { return leaders() == "212"; }));
  CAF_CHECK_EQUAL(partition(3, "t", 0).isr_nodes.size(), 2u);
  set_rooms(1, 900'000, 900'000, 900'000);
  CAF_CHECK(eventually([&] { return leaders() == "111"; }));
  CAF_CHECK(has_all_records("t"));
}

CAF_TEST_FIXTURE_SCOPE_END()
