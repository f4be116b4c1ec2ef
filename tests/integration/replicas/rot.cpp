// What cannot be read any more from a replica's own segments.
#define CAF_SUITE rot
#include "runtime/storage/directory_check.hpp"
#include "tests/integration/replicas/replica_workshop.hpp"

#include <spdlog/spdlog.h>

#include "caf/test/dsl.hpp" // last: its macros have everyday names

using namespace troupe;
using namespace std::chrono_literals;

namespace {

/// A bit of every batch in the node's segments.
int rot(replica_workshop& w, int id) {
  int flipped = 0;
  std::vector<std::pair<std::string, std::uint64_t>> places;
  auto seen = storage::dump_segments(
      w.disk(id), "data", std::nullopt,
      [&](const storage::stored_batch& b) { places.emplace_back("data/" + b.file, b.position + b.batch.size() - 1); },
      [](const storage::finding&) {});
  CAF_REQUIRE(seen.has_value());
  for (auto& [file, position] : places) {
    w.disk(id).flip_bit(file, position, 3);
    ++flipped;
  }
  return flipped;
}

std::size_t damaged(replica_workshop& w, int id) {
  std::size_t count = 0;
  auto seen = storage::dump_segments(
      w.disk(id), "data", std::nullopt, [](const storage::stored_batch&) {}, [&](const storage::finding&) { ++count; });
  CAF_REQUIRE(seen.has_value());
  return count;
}

/// Twenty records that are in segments, and in no memory.
struct on_disk : replica_workshop {
  on_disk() : replica_workshop{3} {
    spdlog::set_level(spdlog::level::off);
    log_options.flush_ms = 1;
    for (int id : {1, 2, 3}) {
      crash(id);
      start(id);
    }
    make_topic({1, 2, 3});
    for (auto& value : all)
      CAF_CHECK(write(value) >= 0);
    pass(10s);
    for (int id : {1, 2, 3}) {
      crash(id);
      start(id);
    }
    CAF_REQUIRE(pass_until([this] { return isr() == "1 2 3" && leader() > 0 && latest() == "20"; }));
    pass(5s);
  }

  const std::vector<std::string> all{"0",  "1",  "2",  "3",  "4",  "5",  "6",  "7",  "8",  "9",
                                     "10", "11", "12", "13", "14", "15", "16", "17", "18", "19"};
};

} // namespace

CAF_TEST(what rots at the leader is taken back from a follower) {
  on_disk w;
  auto leader = w.leader();
  CAF_CHECK(rot(w, leader) > 0);
  CAF_CHECK(w.read_all().empty());
  std::vector<std::string> got;
  CAF_CHECK(w.pass_until([&] { return (got = w.read_all()) == w.all; }));
  CAF_CHECK(got == w.all);
  CAF_CHECK_EQUAL(w.leader(), leader);
  CAF_CHECK_EQUAL(damaged(w, leader), 0u);
}

CAF_TEST(a search by time does not step over what has rotted) {
  on_disk w;
  auto leader = w.leader();
  CAF_CHECK(rot(w, leader) > 0);
  CAF_CHECK_EQUAL(w.offset_for(1'700'000'000'000), name(errc::corrupt));
  CAF_CHECK(w.pass_until([&] { return w.offset_for(1'700'000'000'000) == "0"; }));
  CAF_CHECK_EQUAL(damaged(w, leader), 0u);
}

CAF_TEST(nor does a search for the largest timestamp) {
  on_disk w;
  auto leader = w.leader();
  CAF_CHECK(rot(w, leader) > 0);
  CAF_CHECK_EQUAL(w.offset_for(list_offset::max_timestamp), name(errc::corrupt));
  CAF_CHECK(w.pass_until([&] { return w.offset_for(list_offset::max_timestamp) == "0"; }));
}

CAF_TEST(what rots at a follower is taken back from the leader) {
  on_disk w;
  auto follower = w.leader() == 1 ? 2 : 1;
  CAF_CHECK(rot(w, follower) > 0);
  CAF_CHECK(w.pass_until([&] {
    w.fetch_any(follower, 0);
    w.pass(1ms);
    return damaged(w, follower) == 0;
  }));
}

CAF_TEST(what has rotted everywhere is refused and the rest is served) {
  on_disk w;
  for (int id : {1, 2, 3})
    CAF_CHECK(rot(w, id) > 0);
  w.pass_until([&] { return !w.read_all().empty(); }, 5s);
  CAF_CHECK(w.read_all().empty());
  CAF_CHECK_EQUAL(w.mail(w.leader()).fetched.back().code == errc::corrupt, true);
  CAF_CHECK_EQUAL(w.write("20"), 20);
}
