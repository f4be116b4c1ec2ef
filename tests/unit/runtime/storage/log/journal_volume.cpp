#define CAF_SUITE journal_volume
#include "caf/test/unit_test.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/storage/directory_check.hpp"
#include "runtime/storage/journal/journal_anchor.hpp"
#include "runtime/storage/journal/journal_format.hpp"
#include "runtime/storage/journal/journal_replay.hpp"
#include "runtime/storage/journal/journal_volume.hpp"
#include "tests/unit/runtime/storage/log/log_workshop.hpp"

using namespace troupe;
using namespace troupe::storage;
using namespace troupe::test;

namespace {

using folder_content = std::map<std::string, std::string>;

/// A data directory with one partition, whose records are only in the journal.
struct volume_node {
  explicit volume_node(std::uint64_t seed = 1) : disk(seed), random(seed) {}

  /// Returns why it does not open.
  std::string open(const std::string& volume, const std::string& path = "data") {
    close();
    data_directory_options options;
    options.path = path;
    options.cluster_id = "cluster";
    options.node = node_id{1};
    options.fresh_directory_id = {1, static_cast<std::uint8_t>(++starts)};
    options.journal.file_size_bytes = 16 * block_size_bytes;
    options.journal.group_max_bytes = 4 * block_size_bytes;
    options.journal.files_max = files_max;
    options.journal_volume = volume;
    auto opened = open_data_directory(disk, options);
    if (!opened)
      return opened.error().message();
    directory = std::move(*opened);
    return join_cluster(disk, path, "cluster", 7) ? "" : "cannot register";
  }

  void close() { directory.reset(); }

  result<void> stop_in_order() {
    const auto options = directory->journal->options();
    auto left = directory->journal->seal().and_then([&] { return leave_journal_volume(disk, options); });
    close();
    return left;
  }

  std::string damage() const { return strings::join(directory->report.damage, "; "); }

  /// As a flush and its checkpoint do for the journal.
  void release_all() {
    directory->journal->checkpointed(log_partition(0), offset{written});
    CHECK(directory->journal->release().has_value());
  }

  result<journal_sequence> try_write() {
    auto batch = make_batch({.base = written});
    directory->journal->append(log_partition(0), batch.facts.base, batch.facts.end(), batch.data.view());
    auto done = directory->journal->commit();
    written += done ? batch.facts.end() - batch.facts.base : 0;
    return done;
  }

  /// As a node does, which tends its anchor twice a second.
  void write(int batches) {
    for (int i = 0; i < batches; ++i)
      CHECK(try_write().has_value());
    if (const auto& anchor = directory->journal->options().anchor)
      anchor->tend();
  }

  bool is_whole() {
    const auto& tail = directory->partitions[log_partition(0)].tail;
    return directory->report.damage.empty() && !directory->report.damage_untold && !tail.empty()
           && tail.front().facts.base == offset{0} && tail.back().facts.end() == offset{written};
  }

  std::string folder() const { return directory->journal->options().directory; }
  std::vector<std::string> names_in(const std::string& path) {
    return disk.list(path).value_or(std::vector<std::string>{});
  }

  folder_content save(const std::string& path) {
    folder_content saved;
    for (const auto& name : names_in(path))
      saved[name] = disk.content(path + '/' + name).value();
    return saved;
  }

  void put(const std::string& path, const folder_content& content) {
    CHECK(disk.remove_all(path) && disk.make_directories(path));
    for (const auto& [name, data] : content)
      disk.plant_file(path + '/' + name, data);
  }

  /// Also without the option, and at another volume: neither may hide the loss.
  bool refuses(const std::string& word) {
    return std::ranges::all_of(std::array{"/wal", "", "/other"}, [&](const char* volume) {
      auto why = open(volume);
      CAF_MESSAGE(why);
      return why.find(*volume == '\0' || std::string{volume} == "/wal" ? "the journal volume /wal is " + word
                                                                       : "the journal volume /other is missing")
             != std::string::npos;
    });
  }

  simulated_file_system disk;
  random_source random;
  std::optional<data_directory> directory;
  std::int64_t written = 0;
  int starts = 0;
  std::size_t files_max = limits::journal_files_max;
};

struct node_on_volume : volume_node {
  node_on_volume() {
    CHECK(open("/wal").empty());
    write(20);
    place = folder();
  }

  std::string place;
};

} // namespace

CAF_TEST(a move survives a crash at each of its steps and leaves one journal) {
  const std::array<std::string, 3> volumes{"", "/wal", "/other"};
  for (const auto& from : volumes)
    for (const auto& to : volumes)
      for (std::uint64_t step = 0, has_finished = from == to; !has_finished; ++step) {
        volume_node node{step};
        CAF_REQUIRE_EQUAL(node.open(from), "");
        node.write(20);
        node.disk.crash_after(step);
        has_finished = node.open(to).empty() && !node.disk.is_off();
        node.close();
        if (step % 3 != 0)
          node.disk.power_cut(node.random);
        node.disk.restart();
        const auto& last = volumes[node.random.below(volumes.size())];
        CAF_REQUIRE_EQUAL(node.open(last), "");
        CAF_REQUIRE(node.is_whole());
        CAF_REQUIRE(node.folder().starts_with(last.empty() ? "data/journal" : last));
        for (const auto& volume : {"/wal", "/other"})
          CAF_REQUIRE_EQUAL(node.names_in(volume).size(), volume == last ? 1u : 0u);
        CAF_REQUIRE_EQUAL(node.disk.exists(anchor_path("data/journal")).value(), !last.empty());
        CAF_REQUIRE_EQUAL(has_journal_files(node.disk, "data/journal").value(), last.empty());
      }
}

CAF_TEST(a file that starts have filled with seals is recycled in its turn) {
  volume_node node;
  CAF_REQUIRE_EQUAL(node.open(""), "");
  node.write(1);
  for (int start = 0; start < 35; ++start)
    CAF_REQUIRE_EQUAL(node.open(""), "");
  node.write(1);
  CAF_REQUIRE_EQUAL(node.open(""), "");
  for (int round = 0; round < 3; ++round) {
    node.write(20);
    node.release_all();
  }
  CAF_REQUIRE_EQUAL(node.open(""), "");
  CAF_CHECK(!node.damage().contains(".journal"));
}

CAF_TEST(a power cut after surplus files were removed leaves no gap between the others) {
  for (std::uint64_t seed = 0; seed < 40; ++seed) {
    volume_node node{seed};
    node.files_max = 12;
    CAF_REQUIRE_EQUAL(node.open(""), "");
    node.write(100);
    node.files_max = 2;
    CAF_REQUIRE_EQUAL(node.open(""), "");
    node.release_all();
    node.close();
    node.disk.power_cut(node.random);
    node.disk.restart();
    CAF_REQUIRE_EQUAL(node.open(""), "");
    CAF_CHECK(!node.damage().contains(".journal"));
  }
}

CAF_TEST(an orderly stop leaves nothing on the volume and survives a crash at each of its steps) {
  for (std::uint64_t step = 0, has_finished = false; !has_finished; ++step) {
    volume_node node{step};
    CAF_REQUIRE_EQUAL(node.open("/wal"), "");
    node.write(20);
    node.disk.crash_after(step);
    has_finished = node.stop_in_order() && !node.disk.is_off();
    if (step % 3 != 0)
      node.disk.power_cut(node.random);
    node.disk.restart();
    node.disk.crash_after(UINT32_MAX);
    if (has_finished) {
      CAF_CHECK(node.names_in("/wal").empty());
      CAF_REQUIRE(node.disk.remove_all("/wal"));
    }
    CAF_REQUIRE_EQUAL(node.open(has_finished ? "/new" : "/wal"), "");
    CAF_REQUIRE(node.is_whole());
  }
}

CAF_TEST(a stop without room in the data directory leaves the journal on its volume) {
  node_on_volume node;
  node.disk.fail_always("write", "data/journal/0", errc::no_space);
  CAF_CHECK(!node.stop_in_order());
  node.disk.clear_failures();
  CAF_REQUIRE_EQUAL(node.open("/wal"), "");
  CAF_CHECK(node.is_whole());
  CAF_CHECK_EQUAL(node.folder(), node.place);
}

CAF_TEST(a copy that cannot see its original leaves the journal alone too) {
  volume_node node;
  CAF_REQUIRE_EQUAL(node.open("/wal", "/data"), "");
  node.write(20);
  node.close();
  const std::string copy = "/copy";
  node.put(copy + "/journal", node.save("/data/journal"));
  node.disk.plant_file(copy + "/meta", node.disk.content("/data/meta").value());
  CAF_REQUIRE(node.disk.rename("/data", "/hidden"));
  CAF_REQUIRE_EQUAL(node.open("/wal", copy), "");
  CAF_CHECK(node.is_whole());
  CAF_REQUIRE(node.stop_in_order());
  CAF_REQUIRE(node.disk.rename("/hidden", "/data"));
  CAF_REQUIRE_EQUAL(node.open("/wal", "/data"), "");
  CAF_CHECK(node.is_whole());
}

CAF_TEST(batches that a truncation has replaced do not continue the segments) {
  auto drops = [](std::int32_t stored_epoch, std::initializer_list<batch_plan> journaled) {
    partition_checkpoint stored;
    stored.flushed_end = offset{2};
    stored.epochs = {{leader_epoch{stored_epoch}, offset{0}}};
    journal_tail tail;
    for (const auto& plan : journaled) {
      const auto batch = make_batch(plan);
      tail.add({log_partition(0), batch.facts.base, batch.facts.end(), batch.data, {}}, stored.flushed_end);
    }
    return tail.drop_other_history(stored) && tail.batches().empty();
  };
  CAF_CHECK(!drops(3, {{.base = 1, .epoch = 3}, {.base = 2, .epoch = 4}}));
  CAF_CHECK(!drops(3, {{.base = 2, .epoch = 3}}));
  CAF_CHECK(drops(3, {{.base = 2, .epoch = 2}}));                          // an older journal
  CAF_CHECK(drops(3, {{.base = 1, .epoch = 4}, {.base = 2, .epoch = 4}})); // a newer one
}

CAF_TEST(a move to a volume without room fails and loses nothing) {
  volume_node node;
  CAF_REQUIRE_EQUAL(node.open(""), "");
  node.write(20);
  node.disk.fail_always("write", "/wal/", errc::no_space);
  CAF_CHECK(node.open("/wal").find("cannot move the journal from data/journal to /wal/") != std::string::npos);
  CAF_REQUIRE_EQUAL(node.open(""), "");
  CAF_CHECK(node.is_whole());
  CAF_CHECK(node.names_in("/wal").empty());
}

CAF_TEST(a copy of a data directory leaves the journal of the original alone) {
  for (const auto* volume : {"", "/wal", "/other"}) {
    volume_node node;
    CAF_REQUIRE_EQUAL(node.open("/wal", "/data"), "");
    node.write(20);
    node.close();
    const std::string copy = "/copy";
    node.put(copy + "/journal", node.save("/data/journal"));
    node.disk.plant_file(copy + "/meta", node.disk.content("/data/meta").value());
    CAF_REQUIRE_EQUAL(node.open(volume, copy), "");
    CAF_CHECK(node.is_whole());
    CAF_REQUIRE_EQUAL(node.open("/wal", "/data"), "");
    CAF_CHECK(node.is_whole());
    CAF_CHECK(orphaned_journals(node.disk, "/wal").empty());
    const auto original = node.folder();
    node.close();
    CAF_REQUIRE(node.disk.remove_all("/data"));
    CAF_CHECK_EQUAL(orphaned_journals(node.disk, "/wal"), std::vector{original});
  }
}

CAF_TEST(a journal whose owner cannot be read is not moved) {
  for (const auto* volume : {"", "/wal", "/other"}) {
    volume_node node;
    CAF_REQUIRE_EQUAL(node.open("/wal", "/data"), "");
    node.write(20);
    node.close();
    const std::string copy = "/copy";
    node.put(copy + "/journal", node.save("/data/journal"));
    node.disk.plant_file(copy + "/meta", node.disk.content("/data/meta").value());
    node.disk.fail_always("read", "owner", errc::io_error);
    CAF_CHECK(node.open(volume, copy).find("owner") != std::string::npos);
    node.disk.clear_failures();
    CAF_REQUIRE_EQUAL(node.open("/wal", "/data"), "");
    CAF_CHECK(node.is_whole());
  }
}

CAF_TEST(a directory whose own journal is gone is damaged) {
  volume_node node;
  CAF_REQUIRE_EQUAL(node.open(""), "");
  node.write(1);
  node.close();
  CAF_REQUIRE(node.disk.remove_all("data/journal"));
  CAF_REQUIRE_EQUAL(node.open(""), "");
  CAF_CHECK_EQUAL(node.directory->report.damage.size(), 1u);
  CAF_REQUIRE_EQUAL(node.open(""), "");
  CAF_CHECK(node.directory->report.damage_untold);
}

CAF_TEST_FIXTURE_SCOPE(bad_volumes, node_on_volume)

CAF_TEST(a missing or empty or foreign volume is named and the right one still opens) {
  close();
  auto saved = save(place);
  CAF_REQUIRE(disk.remove_all("/wal"));
  CAF_CHECK(refuses("missing"));
  CAF_REQUIRE(disk.make_directories("/wal") && disk.make_directory(std::string{"/wal"} + "/lost+found"));
  CAF_CHECK(refuses("empty"));
  CAF_REQUIRE_EQUAL(open("/wal", "another"), "");
  auto foreign = save(folder());
  CAF_CHECK(refuses("foreign"));
  put(place, foreign);
  CAF_CHECK(open("/wal").find("belongs to another data directory") != std::string::npos);
  put(place, saved);
  CAF_REQUIRE_EQUAL(open("/wal"), "");
  CAF_CHECK(is_whole());
}

CAF_TEST(an older volume starts with what it has and names the missing groups) {
  for (int round = 0; round < 3; ++round) { // each slot of the anchor, and a restart between
    place = folder();
    auto older = save(place);
    write(1);
    close();
    put(place, older);
    CAF_CHECK_EQUAL(verify_directory(disk, "data", [](const finding&) {}).value().findings, 1u);
    CAF_REQUIRE_EQUAL(open("/wal"), "");
    CAF_CHECK(damage().find("is older than its data directory: groups") != std::string::npos);
    CAF_CHECK_EQUAL(directory->partitions[log_partition(0)].tail.back().facts.end(), offset{--written});
    CAF_CHECK(save(place) == older);
    CAF_REQUIRE_EQUAL(open("/wal"), "");
    CAF_CHECK(damage().empty() && directory->report.damage_untold);
  }
}

CAF_TEST(a file is recycled only once the anchor says so and an older data volume names it) {
  const auto backup = save("data/journal");
  const auto first = place + '/' + journal_file_name(journal_file_number{1});
  release_all();
  CAF_CHECK(disk.exists(first).value());
  directory->journal->options().anchor->tend();
  release_all();
  CAF_CHECK(!disk.exists(first).value());
  close();
  put("data/journal", backup);
  CAF_REQUIRE_EQUAL(open("/wal"), "");
  CAF_CHECK(damage().find("is newer than its data directory: files 1 to") != std::string::npos);
}

CAF_TEST(a journal that runs out of files stores the anchor itself) {
  for (int i = 0; i < 1'000; ++i) {
    CAF_REQUIRE(try_write());
    release_all();
  }
}

CAF_TEST(snapshots from two starts keep all that the journal has) {
  const auto data = save("data/journal");
  const auto journal = save(place);
  CAF_REQUIRE(stop_in_order());
  CAF_REQUIRE_EQUAL(open("/wal"), "");
  const auto later_place = folder();
  close();
  const auto later_data = save("data/journal");
  const auto later_journal = save(later_place);
  auto restores = [&](const folder_content& home, const std::string& where, const folder_content& files) {
    close();
    CHECK(disk.remove_all("/wal").has_value());
    put("data/journal", home);
    put(where, files);
    return open("/wal").empty() && !damage().empty()
           && directory->partitions[log_partition(0)].tail.size() == static_cast<std::size_t>(written);
  };
  CAF_CHECK(restores(data, later_place, later_journal));
  CAF_CHECK(restores(later_data, place, journal));
}

CAF_TEST(deleting the anchor gives up no journal that is still there) {
  close();
  CAF_REQUIRE(disk.remove(anchor_path("data/journal")));
  CAF_REQUIRE_EQUAL(open("/wal"), "");
  CAF_CHECK_EQUAL(directory->partitions[log_partition(0)].tail.size(), 20u);
  close();
  CAF_REQUIRE(disk.remove_all("/wal") && disk.remove(anchor_path("data/journal")));
  CAF_REQUIRE_EQUAL(open("/wal"), "");
  CAF_CHECK(damage().find("is gone") != std::string::npos);
}

CAF_TEST(the journal is where the option says unless that copy is older) {
  const auto older = save(place);
  const auto copy = "/moved" + place.substr(4);
  close();
  put(copy, older);
  CAF_REQUIRE_EQUAL(open("/moved"), "");
  CAF_CHECK_EQUAL(folder(), copy);
  write(1);
  CAF_REQUIRE_EQUAL(open("/wal"), "");
  CAF_CHECK(is_whole());
}

CAF_TEST(a volume may be mounted at another path) {
  close();
  CAF_REQUIRE(disk.rename("/wal", "/moved"));
  CAF_REQUIRE_EQUAL(open("/moved/"), "");
  CAF_CHECK(is_whole());
  CAF_CHECK_EQUAL(folder(), "/moved" + place.substr(4));
}

CAF_TEST(one corrupt block of the anchor loses nothing) {
  auto path = anchor_path("data/journal");
  for (std::uint64_t block = 0; block < 3; ++block) {
    close();
    disk.flip_bit(path, block * block_size_bytes + 20, 1);
    CAF_REQUIRE_EQUAL(open("/wal"), "");
    CAF_CHECK(is_whole());
  }
  close();
  disk.plant_file(path, std::string(3 * block_size_bytes, 'x'));
  CAF_CHECK(open("").find("should say where the journal is") != std::string::npos);
  CAF_REQUIRE_EQUAL(open("/wal"), "");
  CAF_CHECK_EQUAL(directory->partitions[log_partition(0)].tail.size(), 20u);
}

CAF_TEST(nothing is acknowledged once the volume has vanished) {
  CAF_REQUIRE(disk.rename("/wal", "/unmounted"));
  directory->journal->options().anchor->tend();
  auto done = try_write();
  CAF_CHECK(!done && done.error() == errc::io_error);
}

CAF_TEST(the offline tools read the journal on its volume) {
  close();
  auto totals = verify_directory(disk, "data", [](const finding& one) { CAF_FAIL(one.sentence); });
  CAF_CHECK_EQUAL(totals.value().journal_entries, 20u);
  CAF_REQUIRE(disk.remove_all("/wal"));
  CAF_CHECK(!verify_directory(disk, "data", [](const finding&) {}));
}

CAF_TEST(older releases take the anchor for a journal file of another format) {
  auto header = decode_journal_file_header(disk.content(anchor_path("data/journal")).value());
  CAF_CHECK(header && header->version != journal_format_version);
}

CAF_TEST_FIXTURE_SCOPE_END()
