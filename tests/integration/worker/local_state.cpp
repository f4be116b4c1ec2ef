#define CAF_SUITE local_state
#include "caf/test/unit_test.hpp"

#include "tests/integration/worker/shop.hpp"

#include "actors/worker/any_thread/rocksdb_backends.hpp"
#include "runtime/base/random.hpp"

#include <filesystem>
#include <fstream>
#include <sstream>
#include <thread>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

void place_with(shop& cluster, actor_store store, std::int64_t standbys) {
  cluster.place([=](auto& actor) {
    actor.guarantee = actor_guarantee::exactly_once;
    actor.store = store;
    actor.standbys = standbys;
  });
}

bool has_warm_standbys(shop& cluster, std::size_t count) {
  return cluster.run_until([&] {
    auto all = cluster.standbys("a");
    return all.size() == count
           && std::ranges::all_of(all, [](auto& one) { return one.state == instance_state::running; });
  });
}

std::vector<std::pair<std::string, std::string>> distinct_keys(int count) {
  std::vector<std::pair<std::string, std::string>> records;
  for (int key = 0; key < count; ++key)
    records.emplace_back(std::to_string(key), "");
  return records;
}

/// Only a copy that has read them already can restore after this.
void delete_changelog_records(shop& cluster) {
  const admin_client::resource changelog{.name = "a-changelog"};
  const auto ends = cluster.admin.list_offsets("a-changelog", admin_client::latest).value();
  CAF_REQUIRE(cluster.admin.alter_configs(changelog, {{"cleanup.policy", "compact,delete"}}));
  CAF_REQUIRE(cluster.admin.delete_records("a-changelog", {{partition_id{0}, ends.at(partition_id{0}) - 2}}));
  CAF_REQUIRE(cluster.admin.alter_configs(changelog, {{"cleanup.policy", "compact"}}));
}

} // namespace

CAF_TEST(a restart reads only the end of the changelog) {
  shop cluster;
  place_with(cluster, actor_store::disk, 0);
  cluster.write("in", {{"x", ""}, {"y", ""}, {"z", ""}, {"other", ""}});
  CAF_REQUIRE(cluster.commits(4));
  delete_changelog_records(cluster);
  cluster.kill("n1");
  cluster.start("n1");
  cluster.write("in", {{"x", ""}});
  CAF_REQUIRE(cluster.commits(5));
  CAF_CHECK(cluster.contents("out").back() == "x=2");
}

CAF_TEST(state that outgrows memory continues on disk and stays there through a kill) {
  shop cluster;
  cluster.place([](auto& actor) { actor.store_max_bytes = 1'000; });
  cluster.write("in", distinct_keys(40));
  CAF_REQUIRE(cluster.commits(40));
  cluster.advance(3s);
  CAF_CHECK(cluster.instances("a").at(0).restarts == 0 && cluster.instances("a").at(0).last_error.empty());
  delete_changelog_records(cluster);
  cluster.kill("n1");
  cluster.start("n1");
  cluster.write("in", {{"0", ""}});
  CAF_REQUIRE(cluster.commits(41));
  CAF_CHECK_EQUAL(cluster.contents("out").back(), "0=2");
}

CAF_TEST(counts are exact if a node is killed while state moves to disk) {
  for (std::int64_t kill_after_ms = 0; kill_after_ms < 40; kill_after_ms += 4) {
    shop cluster{{.nodes = "{count = 3}"}};
    cluster.place([=](auto& actor) {
      actor.guarantee = actor_guarantee::exactly_once;
      actor.store_max_bytes = 1'000;
      actor.standbys = kill_after_ms / 4 % 2;
    });
    CAF_REQUIRE(cluster.reaches(instance_state::running));
    const auto host = cluster.places().at(0);
    cluster.write("in", distinct_keys(40));
    cluster.advance(std::chrono::milliseconds{kill_after_ms});
    cluster.kill(host);
    cluster.write("in", distinct_keys(40));
    CAF_REQUIRE(cluster.commits(80));
    cluster.advance(3s);
    const auto counted = cluster.contents("out");
    CAF_CHECK_EQUAL(counted.size(), 80U);
    CAF_CHECK_EQUAL(std::ranges::count_if(counted, [](const auto& line) { return line.ends_with("=2"); }), 40);
    cluster.damage_state(cluster.places().at(0)); // only an instance on disk notices that
    cluster.write("in", {{"new", ""}});
    CAF_CHECK(cluster.reports("cannot use the local state"));
  }
}

CAF_TEST(state returns to memory once it fits there) {
  shop cluster;
  cluster.place([](auto& actor) { actor.store_max_bytes = 1'000; });
  cluster.write("in", distinct_keys(40));
  CAF_REQUIRE(cluster.commits(40));
  cluster.advance(3s);
  cluster.place([](auto& actor) { actor.store_max_bytes = 100'000; });
  cluster.advance(3s);
  cluster.damage_state("n1");
  cluster.write("in", {{"0", ""}, {"new", ""}});
  CAF_REQUIRE(cluster.commits(42));
  CAF_CHECK_EQUAL(cluster.instances("a").at(0).last_error, "");
}

CAF_TEST(damaged local state is restored from the changelog) {
  shop cluster;
  cluster.actor.dead_letter_topic = "dead";
  place_with(cluster, actor_store::disk, 0);
  cluster.write("in", {{"x", ""}});
  CAF_REQUIRE(cluster.commits(1));
  cluster.damage_state("n1");
  cluster.write("in", {{"y", ""}, {"x", ""}});
  CAF_REQUIRE(cluster.commits(3));
  CAF_CHECK(cluster.reports("cannot use the local state: a block has a wrong checksum"));
  CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"x=1", "y=1", "x=2"}));
}

CAF_TEST(a standby takes over with its copy) {
  for (auto store : {actor_store::memory, actor_store::disk}) {
    shop cluster{{.nodes = "{count = 3}"}};
    place_with(cluster, store, 1);
    cluster.write("in", {{"x", ""}, {"y", ""}, {"z", ""}, {"other", ""}});
    CAF_REQUIRE(cluster.commits(4) && has_warm_standbys(cluster, 1));
    const auto standby = cluster.standbys("a").at(0).node;
    cluster.advance(1s);
    delete_changelog_records(cluster);
    cluster.kill(cluster.places().at(0));
    cluster.write("in", {{"x", ""}});
    CAF_REQUIRE(cluster.commits(5));
    CAF_CHECK(cluster.contents("out").back() == "x=2");
    CAF_CHECK(cluster.reaches(instance_state::running) && cluster.places() == lines{standby});
  }
}

CAF_TEST(counts are exact and instances return to balance while nodes are killed) {
  for (auto [store, standbys] : {std::pair{actor_store::disk, 0}, {actor_store::memory, 1}, {actor_store::disk, 2}}) {
    shop cluster{{.nodes = "{count = 3}", .partitions = 3}};
    place_with(cluster, store, standbys);
    random_source random{7};
    std::map<std::string, int> model;
    lines expected;
    for (int round = 0; round < 3; ++round) {
      std::vector<std::pair<std::string, std::string>> records;
      for (int i = 0; i < 20; ++i) {
        const auto& key = records.emplace_back(std::to_string(random.below(9)), "").first;
        expected.push_back(key + "=" + std::to_string(++model[key]));
      }
      cluster.write("in", records);
      cluster.advance(std::chrono::milliseconds{random.below(150)});
      const auto victim = cluster.nodes().at(random.below(3));
      cluster.kill(victim);
      CAF_REQUIRE(cluster.commits(std::ssize(expected)));
      cluster.start(victim);
      CAF_REQUIRE(cluster.run_until([&] {
        const auto places = cluster.places();
        return std::set<std::string>{places.begin(), places.end()}.size() == 3;
      }));
      CAF_REQUIRE(has_warm_standbys(cluster, 3 * static_cast<std::size_t>(standbys)));
    }
    auto counted = cluster.contents("out");
    std::ranges::sort(counted);
    std::ranges::sort(expected);
    CAF_CHECK_EQUAL(counted, expected);
  }
}

CAF_TEST(RocksDB keeps ordered rows and reports damage) {
  auto directory = (std::filesystem::temp_directory_path() / "troupe-state-XXXXXX").string();
  CAF_REQUIRE(::mkdtemp(directory.data()));
  auto backends = worker::make_rocksdb_backends(directory, 1 << 20);
  const worker::instance_name name{"a.b", 2};
  auto backend = backends->open(name).value();
  CAF_CHECK(backends->open(name).error() == errc::in_use && backends->list_closed().empty());
  backend->write({{"b", "2"}, {"a", ""}, {"c", "3"}, {"d", "4"}, {"c", std::nullopt}});
  CAF_CHECK(!std::filesystem::exists(std::filesystem::path{directory} / "a.b.2" / "LOG")); // see silence_rocksdb()
  backend->close();
  CAF_CHECK(!backend->get("a") && backend->failure());
  backend = backends->open(name).value();
  CAF_CHECK(backend->get("a") == "" && !backend->get("c"));
  CAF_CHECK((backend->read("a", "d", 9) == std::vector<worker::state_backend::row>{{"a", ""}, {"b", "2"}}));
  backend = nullptr;
  std::ofstream{std::filesystem::path{directory} / "a.b.2" / "CURRENT"} << "garbage";
  CAF_CHECK(backends->open(name).error() == errc::corrupt);
  CAF_CHECK(backends->list_closed() == std::vector{name});
  backends->remove(name);
  CAF_CHECK(std::filesystem::remove(directory));
}

CAF_TEST(deleted keys and old values leave the files of an idle RocksDB) {
  auto directory = (std::filesystem::temp_directory_path() / "troupe-state-XXXXXX").string();
  CAF_REQUIRE(::mkdtemp(directory.data()));
  auto files_with = [&](std::string_view word) {
    std::string found;
    for (const auto& file : std::filesystem::directory_iterator{directory + "/a.0"}) {
      std::ostringstream content;
      content << std::ifstream{file.path()}.rdbuf();
      found += content.str().find(word) == std::string::npos ? "" : file.path().filename().string();
    }
    return found;
  };
  auto open = [&](auto interval) {
    return worker::make_rocksdb_backends(directory, 1 << 20, interval)->open({"a", 0}).value();
  };
  open(1h)->write({{"alice", "her address"}, {"bob", "knows alice"}});
  open(1h)->write({{"alice", std::nullopt}, {"bob", "alone"}});
  CAF_CHECK(files_with("alice").find(".sst") != std::string::npos);
  auto backend = open(10ms);
  // A search can miss a file that is being replaced, so several in a row must find nothing.
  for (int round = 0, clean = 0; round < 6'000 && clean < 5; ++round) {
    std::this_thread::sleep_for(10ms);
    clean = files_with("alice").empty() ? clean + 1 : 0;
  }
  CAF_CHECK_EQUAL(files_with("alice"), "");
  CAF_CHECK(backend->get("bob") == "alone");
  backend = nullptr;
  std::filesystem::remove_all(directory);
}
