#define CAF_SUITE file_sinks

#include "actors/builtin/file_sink/file_sink.hpp"
#include "runtime/base/random.hpp"
#include "runtime/base/strings.hpp"
#include "tests/support/check_contains.hpp"
#include "tests/support/seeds.hpp"

#include <troupe/test_cluster.hpp>
#include <troupe/test_handler.hpp>

#include "caf/test/unit_test.hpp"

#include <filesystem>
#include <fstream>

#include <zlib.h>

using namespace troupe;
using namespace std::chrono_literals;
namespace fs = std::filesystem;

namespace {

constexpr std::int64_t noon_ms = 1'769'860'800'000; // 2026-01-31
constexpr std::int64_t hour_ms = 3'600'000;

/// Plain files are read as they are.
std::string unpacked(const fs::path& file) {
  std::string content;
  std::array<char, 65'536> piece{};
  auto* stream = ::gzopen(file.c_str(), "rb");
  for (int count = 0; (count = ::gzread(stream, piece.data(), piece.size())) > 0;)
    content.append(piece.data(), static_cast<std::size_t>(count));
  CAF_REQUIRE_EQUAL(::gzclose(stream), Z_OK);
  return content;
}

/// By path below `folder`.
std::map<std::string, std::string> rolled_files(const fs::path& folder) {
  std::map<std::string, std::string> files;
  if (fs::exists(folder))
    for (const auto& entry : fs::recursive_directory_iterator{folder})
      if (entry.path().extension() == ".gz")
        files[entry.path().lexically_relative(folder)] = unpacked(entry.path());
  return files;
}

std::vector<std::string> sorted_lines(const fs::path& folder) {
  std::vector<std::string> lines;
  for (const auto& [name, content] : rolled_files(folder))
    for (const auto line : strings::split(std::string_view{content}.substr(0, content.size() - 1), '\n'))
      lines.emplace_back(line);
  std::ranges::sort(lines);
  return lines;
}

/// A test_handler commits only at the end of advance(), and files are written after a commit.
void pass_time(testing::test_handler& out, std::chrono::milliseconds time) {
  out.advance(time - 100ms);
  out.advance(100ms);
}

template <class Action>
std::string error_of(Action action) {
  try {
    action();
  } catch (const std::exception& thrown) {
    return thrown.what();
  }
  return "no error";
}

std::string problem_of(metadata::actor_configs options) {
  builtin::option_reader read{std::move(options)};
  [[maybe_unused]] const builtin::file_sink_options checked{read};
  read.reject_unknown();
  return read.problems().empty() ? "" : read.problems().front().second;
}

struct fixture {
  fs::path root;
  fs::path lake;

  fixture() {
    std::string pattern = fs::temp_directory_path() / "troupe-sinks-XXXXXX";
    root = ::mkdtemp(pattern.data());
    lake = root / "lake";
  }
  ~fixture() { fs::remove_all(root); }

  testing::test_handler sink(metadata::actor_configs options = {}) const {
    config::node_options node;
    node.file_directories = root;
    node.allowed_urls = "s3://bucket/cluster";
    node.object_store = "s3://bucket/cluster/";
    actor_definition definition{.name = "out", .inputs = {"in"}};
    definition.options = std::move(options);
    if (!definition.options.contains("url"))
      definition.options.try_emplace("directory", "lake");
    const auto type = builtin::file_sink_type(builtin::node_permissions{node});
    return testing::test_handler{type.for_options(definition.options), definition};
  }

  std::string only_file() const {
    const auto files = rolled_files(lake);
    CAF_REQUIRE_EQUAL(files.size(), 1u);
    return files.begin()->second;
  }

  fs::path marker() const {
    return fs::directory_iterator { lake / ".troupe" } -> path();
  }

  /// Three nodes. Each has a directory of its own, unless they share one.
  std::string topology(bool is_shared, const std::string& actor, int partitions = 3) const {
    std::string text = "topic = [{name = 'in', partitions = " + std::to_string(partitions) + "}]\n";
    for (const std::string name : {"a", "b", "c"}) {
      const auto folder = is_shared ? root : root / name;
      fs::create_directories(folder);
      text += "[[node]]\nname = '" + name + "'\nfile_directories = ['" + folder.string() + "']\n";
    }
    return text + "[[actor]]\nname = 'out'\ntype = 'file_sink'\ninputs = ['in']\n" + actor;
  }

  /// The nodes whose own directory has that file or folder.
  std::string nodes_with(const std::string& name) const {
    std::string nodes;
    for (const std::string node : {"a", "b", "c"})
      nodes += fs::exists(root / node / name) ? node : "";
    return nodes;
  }
};

constexpr auto numbered_lake = "options = {directory = 'lake', roll = '2s', columns = {n = 'value'}}\n";

void write_numbers(testing::test_cluster& cluster, std::vector<std::string>& lines, int count) {
  std::vector<std::pair<std::string, std::string>> records;
  for (int i = 0; i < count; ++i) {
    const auto number = std::to_string(lines.size());
    records.emplace_back(number, number);
    lines.push_back("{\"n\":" + number + '}');
  }
  cluster.write("in", records);
  std::ranges::sort(lines);
}

bool has_error(const testing::test_cluster& cluster, std::string_view text) {
  return std::ranges::any_of(cluster.instances("out"), [&](const auto& one) {
    return one.needs_operator && one.last_error.find(text) != std::string::npos;
  });
}

} // namespace

CAF_TEST_FIXTURE_SCOPE(file_sinks, fixture)

CAF_TEST(a line has the record and embeds only JSON) {
  auto out = sink();
  out.handle("in", {.key = "17", .value = "{\n \"price\": 12.50}", .timestamp = noon_ms});
  out.handle("in", {.key = "007", .value = "two\nlines", .timestamp = noon_ms});
  out.handle("in", {.key = R"({"id":1})", .timestamp = noon_ms});
  out.handle("in", {.value = "", .timestamp = noon_ms});
  out.handle("in", {.key = "\xFF", .value = "\xC3(", .timestamp = noon_ms});
  pass_time(out, 6min);
  auto line = [](int offset, const std::string& rest) {
    return R"({"topic":"in","partition":0,"offset":)" + std::to_string(offset) + R"(,"timestamp":1769860800000,)" + rest
           + "}\n";
  };
  CAF_CHECK_EQUAL(only_file(), line(0, R"("key":17,"value":{"price":12.50})")
                                   + line(1, R"("key":"007","value":"two\nlines")")
                                   + line(2, R"("key":{"id":1},"value":null)") + line(3, R"("key":null,"value":"")")
                                   + line(4, R"("key_base64":"/w==","value_base64":"wyg=")"));
}

CAF_TEST(columns take fields of the key and the value and a bad record leaves no trace) {
  auto out = sink({{"columns.product", "key.name"}, {"columns.total", "sum.price"}, {"folders", "Day"}});
  out.handle("in", {.key = R"({"name":"tea"})", .value = R"({"sum":{"price":7.0}})", .timestamp = noon_ms});
  CHECK_CONTAINS(error_of([&] { out.handle("in", {.key = "{}", .value = "no JSON"}); }), "sum.price");
  pass_time(out, 6min);
  CAF_CHECK_EQUAL(only_file(), "{\"product\":\"tea\",\"total\":7.0}\n");
  CAF_CHECK(rolled_files(lake).begin()->first.starts_with("utc_date=2026-01-31/out-0-"));
}

CAF_TEST(files roll by the clock and a late record joins a new file in its old folder) {
  auto out = sink({{"columns.n", "value"}});
  out.handle("in", {.value = "1", .timestamp = noon_ms});
  pass_time(out, 4min);
  out.restart();
  out.handle("in", {.value = "2", .timestamp = noon_ms + hour_ms});
  pass_time(out, 59s);
  CAF_CHECK(rolled_files(lake).empty());
  pass_time(out, 2s);
  const auto first = rolled_files(lake);
  CAF_REQUIRE_EQUAL(first.size(), 2u);
  CAF_CHECK(RE2::FullMatch(first.begin()->first,
                           R"(utc_date=2026-01-31/utc_hour=12/out-0-[0-9a-f]{16}-0000000000\.jsonl\.gz)"));

  out.handle("in", {.value = "3", .timestamp = noon_ms + hour_ms});
  out.handle("in", {.value = "4", .timestamp = noon_ms + hour_ms - 1});
  pass_time(out, 4min);
  CAF_CHECK(rolled_files(lake) == first);
  pass_time(out, 2min);
  const auto contents = strings::join(rolled_files(lake), "|", [](const auto& file) { return file.second; });
  CAF_CHECK_EQUAL(contents, "{\"n\":1}\n|{\"n\":4}\n|{\"n\":2}\n|{\"n\":3}\n");
  CAF_CHECK(out.keys("parts").empty() && out.keys("seals").empty());
}

CAF_TEST(files roll by size and the input waits for a destination that fails) {
  auto out = sink({{"columns.n", "value"}});
  std::ofstream{lake / "utc_date=2026-01-31"} << "in the way";
  random_source random{1};
  std::string noise(2 << 20, ' ');
  for (auto& letter : noise)
    letter = static_cast<char>('0' + random.next() % 43); // hardly compresses, and needs no escapes
  std::size_t count = 0;
  const auto waiting = error_of([&] {
    for (; count < 100; ++count) {
      out.handle("in", {.value = noise, .timestamp = noon_ms});
      out.advance(10ms);
    }
  });
  CHECK_CONTAINS(waiting, "more than 64 MiB");
  CHECK_CONTAINS(waiting, "Not a directory");
  fs::remove(lake / "utc_date=2026-01-31");
  out.advance(11s);
  CAF_CHECK_EQUAL(rolled_files(lake).size(), 4u);
  CAF_CHECK(sorted_lines(lake) == std::vector<std::string>(count, "{\"n\":\"" + noise + "\"}"));
  out.handle("in", {.value = "1"});
}

CAF_TEST(a deletion writes what the sink holds or fails) {
  auto out = sink({{"columns.n", "value"}});
  out.handle("in", {.value = "1", .timestamp = noon_ms});
  std::ofstream{lake / "utc_date=2026-01-31"} << "in the way";
  CHECK_CONTAINS(error_of([&] { out.retire(); }), "cannot write the files that it holds");
  fs::remove(lake / "utc_date=2026-01-31");
  out.retire();
  CAF_CHECK_EQUAL(only_file(), "{\"n\":1}\n");
}

CAF_TEST(only the files of a former run of this instance stop it) {
  const auto folder = lake / "utc_date=2026-01-31";
  fs::create_directories(folder);
  for (const auto* name : {"out-1", "other-0", "out-0-0", "about-0"})
    std::ofstream{folder / (std::string{name} + "-0123456789abcdef-0000000007.jsonl.gz")} << "";
  sink();
  std::ofstream{folder / "out-0-0123456789abcdef-0000000007.jsonl.gz"} << "";
  CHECK_CONTAINS(error_of([&] { sink(); }), "before this actor was reset");
}

CAF_TEST(a restore of either side stops the sink) {
  auto out = sink();
  for (int roll = 0; roll < 2; ++roll) {
    out.handle("in", {.value = "1", .timestamp = noon_ms});
    pass_time(out, 6min);
  }
  CAF_CHECK_EQUAL(unpacked(marker()), "2\n");
  std::ofstream{marker()} << "3\n";
  CHECK_CONTAINS(error_of([&] { out.restart(); }), "its state was restored to an earlier position");
  std::ofstream{marker()} << "1\n"; // as from a zombie
  out.restart();
  fs::remove(lake / rolled_files(lake).rbegin()->first);
  CHECK_CONTAINS(error_of([&] { out.restart(); }), "was restored to an earlier state");
  fs::resize_file(marker(), 0);
  out.restart();
}

CAF_TEST(nothing is written below a mount point that has lost its file system) {
  auto out = sink();
  out.handle("in", {.value = "1"});
  fs::rename(lake, root / "unmounted");
  CHECK_CONTAINS(error_of([&] { pass_time(out, 6min); }), "does not see the earlier files");
  CAF_CHECK(!fs::exists(lake));
}

CAF_TEST(a destination must be allowed) {
  fs::create_directory_symlink(root.parent_path(), root / "up");
  for (const auto* outside : {"../lake", "up/lake", "/"})
    CHECK_CONTAINS(error_of([&] { sink({{"directory", outside}}); }), "outside this node's file_directories");
  CHECK_CONTAINS(error_of([&] { sink({{"url", "s3://bucket/clusters"}}); }), "allowed_urls");
  CHECK_CONTAINS(error_of([&] { sink({{"url", "s3://bucket/cluster/lake"}}); }), "inside the node's object_store");
  sink({{"directory", "new/folders/"}});
  CAF_CHECK(fs::exists(root / "new/folders/.troupe"));
}

CAF_TEST(options that contradict each other are refused) {
  CAF_CHECK_EQUAL(problem_of({{"url", "s3://lake/a=b/"}, {"roll", "1h"}, {"folders", "day"}}), "");
  CHECK_CONTAINS(problem_of({}), "path is required, unless");
  CHECK_CONTAINS(problem_of({{"directory", ""}}), "directory is required");
  CHECK_CONTAINS(problem_of({{"path", "a"}, {"directory", "b"}}), "cannot be combined with path");
  CHECK_CONTAINS(problem_of({{"path", "a"}, {"roll", "1h"}}), "needs directory or url");
  CHECK_CONTAINS(problem_of({{"path", "a"}, {"columns.a", "b"}}), "needs directory or url");
  CHECK_CONTAINS(problem_of({{"directory", "a"}, {"key_separator", ","}}), "needs path");
  CHECK_CONTAINS(problem_of({{"directory", "a"}, {"folders", "week"}}), "must be \"hour\" or \"day\"");
  CHECK_CONTAINS(problem_of({{"directory", "s3://lake"}}), "set url");
  for (const auto* url : {"file:///lake", "https://lake", "s3://key:secret@lake", "s3://lake/../a"})
    CHECK_CONTAINS(problem_of({{"url", url}}), "must be s3://BUCKET/PREFIX");
}

CAF_TEST(each record is in one immutable file through kills freezes and power cuts) {
  test::seed_watch watch;
  for (auto seed = test::first_seed(); seed < test::first_seed() + test::seeds_wanted(2); ++seed) {
    watch.begins(seed);
    fs::remove_all(lake);
    random_source random{seed};
    testing::test_cluster cluster{{.topology = topology(true, numbered_lake), .seed = seed}};
    std::vector<std::string> lines;
    std::map<std::string, std::string> seen;
    auto run_for_a_while = [&] {
      cluster.advance(std::chrono::milliseconds{random.next() % 4'000});
      const auto files = rolled_files(lake);
      CAF_REQUIRE(std::ranges::includes(files, seen));
      seen = files;
    };
    for (int round = 0; round < 10; ++round) {
      write_numbers(cluster, lines, 20);
      run_for_a_while();
      const auto victim = cluster.nodes()[random.next() % 3];
      const std::array faults{&testing::test_cluster::kill, &testing::test_cluster::power_cut,
                              &testing::test_cluster::freeze, &testing::test_cluster::isolate};
      (cluster.*faults[random.next() % faults.size()])(victim);
      write_numbers(cluster, lines, 20);
      run_for_a_while();
      cluster.heal();
      cluster.start(victim);
      run_for_a_while();
    }
    cluster.advance(40s);
    if (sorted_lines(lake) != lines)
      CAF_FAIL("seed " << seed << ": " << sorted_lines(lake).size() << " lines for " << lines.size() << " records");
  }
}

CAF_TEST(all files stay on one node if the nodes do not share the directory) {
  testing::test_cluster cluster{{.topology = topology(false, numbered_lake)}};
  std::vector<std::string> lines;
  write_numbers(cluster, lines, 30);
  cluster.advance(50s);
  const auto home = nodes_with("lake");
  CAF_REQUIRE_EQUAL(home.size(), 1u);
  CAF_CHECK(sorted_lines(root / home) == lines);

  cluster.kill(home);
  write_numbers(cluster, lines, 30);
  cluster.advance(20s);
  CAF_CHECK(has_error(cluster, "does not see the earlier files"));
  cluster.start(home);
  cluster.advance(20s);
  CAF_CHECK_EQUAL(nodes_with("lake"), home);
  CAF_CHECK(sorted_lines(root / home) == lines);
}

CAF_TEST(each instance with a path returns to the node that has its file) {
  testing::test_cluster cluster{{.topology = topology(false, "options.path = 'out-{partition}'\n")}};
  std::vector<std::string> lines;
  write_numbers(cluster, lines, 30);
  cluster.advance(10s);
  auto homes = [&] { return nodes_with("out-0") + ' ' + nodes_with("out-1") + ' ' + nodes_with("out-2"); };
  const auto first_homes = homes();
  CAF_REQUIRE_EQUAL(first_homes.size(), 5u);

  const auto away = nodes_with("out-0");
  cluster.stop(away);
  write_numbers(cluster, lines, 30);
  cluster.advance(20s);
  CAF_CHECK(has_error(cluster, "does not see the directory in which node " + away));
  cluster.start(away);
  cluster.advance(20s);
  CAF_CHECK_EQUAL(homes(), first_homes);
  std::size_t written = 0;
  for (const auto* name : {"out-0", "out-1", "out-2"})
    written += static_cast<std::size_t>(std::ranges::count(unpacked(root / nodes_with(name) / name), '\n'));
  CAF_CHECK_EQUAL(written, lines.size());
}

CAF_TEST(a shared path follows a failover even after a rotation) {
  testing::test_cluster cluster{{.topology = topology(true, "options.path = 'log'\n", 1)}};
  cluster.write("in", {{"", "1"}});
  cluster.advance(5s);
  fs::remove(root / "log");
  cluster.kill(cluster.instances("out").at(0).node);
  cluster.write("in", {{"", "2"}});
  cluster.advance(20s);
  CAF_CHECK_EQUAL(unpacked(root / "log"), "2\n");
}

CAF_TEST(a change to exactly once continues the file and any new file is announced) {
  testing::test_cluster cluster{{.topology = topology(true, "options.path = 'log'\n", 1)}};
  cluster.write("in", {{"", "1"}});
  cluster.advance(5s);
  auto actor = cluster.definition("out");
  actor.guarantee = actor_guarantee::exactly_once;
  cluster.define(actor);
  cluster.advance(5s);
  cluster.write("in", {{"", "2"}});
  cluster.advance(5s);
  CAF_CHECK_EQUAL(unpacked(root / "log"), "1\n2\n");
  CAF_CHECK_EQUAL(cluster.instances("out").at(0).problem, "");

  std::ofstream{root / "log"} << "foreign\n";
  ++actor.restart_epoch;
  cluster.define(actor);
  cluster.advance(5s);
  CAF_CHECK_EQUAL(unpacked(root / "log.old-1"), "foreign\n");
  CHECK_CONTAINS(cluster.instances("out").at(0).problem, "log.old-1");
}

CAF_TEST(no other sink appends to a file that exactly once would truncate) {
  testing::test_cluster cluster{{.topology = topology(true, "options.path = 'log'\nguarantee = 'exactly-once'\n", 1)}};
  cluster.write("in", {{"", "1"}});
  cluster.advance(5s);
  auto owner = cluster.definition("out");
  auto other = owner;
  other.name = "other";
  other.guarantee = actor_guarantee::at_least_once;
  owner.paused = true;
  cluster.define(owner);
  cluster.advance(5s);
  cluster.define(other);
  cluster.advance(10s);
  CAF_CHECK_EQUAL(unpacked(root / "log"), "1\n");
  CHECK_CONTAINS(cluster.instances("other").at(0).last_error, "belongs to a file_sink with exactly-once");

  owner.paused = false;
  owner.guarantee = actor_guarantee::at_least_once;
  cluster.define(owner);
  cluster.advance(120s);
  CAF_CHECK_EQUAL(unpacked(root / "log"), "1\n1\n");
}

CAF_TEST(sinks that take turns at one file lose none of its lines) {
  testing::test_cluster cluster{{.topology = topology(true, "options.path = 'log'\n", 1)}};
  std::array sinks{cluster.definition("out"), cluster.definition("out")};
  sinks[1].name = "other";
  cluster.define(sinks[1]);
  std::vector<std::string> expected;
  const auto write = [&] {
    const auto line = std::to_string(expected.size() / 2);
    cluster.write("in", {{"", line}});
    expected.insert(expected.end(), 2, line);
    cluster.advance(5s);
  };
  const auto run_only = [&](std::size_t chosen) {
    for (const auto one : {1 - chosen, chosen}) {
      sinks.at(one).paused = one != chosen;
      sinks.at(one).guarantee = actor_guarantee::exactly_once;
      cluster.define(sinks.at(one));
      cluster.advance(5s);
    }
  };
  write();
  for (const std::size_t chosen : {0, 1, 0, 1}) {
    run_only(chosen);
    write();
  }
  run_only(0);
  std::vector<std::string> found;
  for (const auto& entry : fs::directory_iterator{root})
    if (entry.path().filename().string().starts_with("log"))
      for (std::istringstream lines{unpacked(entry.path())}; lines >> found.emplace_back();) {
      }
  std::erase(found, "");
  std::ranges::sort(found);
  CAF_CHECK_EQUAL(found, expected);
}

CAF_TEST_FIXTURE_SCOPE_END()
