#define CAF_SUITE conservation
#include "caf/test/unit_test.hpp"

#include "tests/simulation/disasters/conservation.hpp"

using namespace troupe::simulation;
using namespace troupe::simulation::cluster;

namespace {

bool everything(const place&, std::int64_t) { return true; }

/// Cluster A has acknowledged offset 0.
struct one_record {
  one_record() { records.acknowledged({"A", where, 0, "k", "v", 0, true, false, 1'000}); }

  holding in(const std::string& cluster, object_records content = {{0, {"k", "v"}}}, bool is_safe = true) const {
    return {cluster, where, is_safe, std::make_shared<object_records>(std::move(content))};
  }
  bool says(const std::string& text) const { return report.why().find(text) != std::string::npos; }

  const place where{"t", 0};
  history report{false};
  std::int64_t now_ms = 0;
  conservation records{report, [this] { return now_ms; }};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(conservation_tests, one_record)

CAF_TEST(any copy will do and none will not ) {
  records.check_copies({in("B", {{0, {"k", "v"}}}, false)}, "");
  CAF_CHECK(!report.failed());
  records.check_copies({in("A", {{0, {"k", "other"}}})}, "");
  CAF_CHECK(says("has lost its last copy"));
}

CAF_TEST(retention removes only what has expired) {
  now_ms = 1'000;
  records.check_copies({}, "");
  CAF_CHECK(!report.failed());
  now_ms = 999;
  records.check_copies({}, "");
  CAF_CHECK(report.failed());
}

CAF_TEST(only a committed record supersedes another) {
  records.check_copies({in("A", {{1, {"k", "w", known_record::outcome::aborted}}})}, "");
  CAF_CHECK(says("has lost its last copy"));
}

CAF_TEST(a mirror that keeps deleted records must keep them) {
  records.keep_deleted_in("B");
  records.check_copies({in("A"), in("B")}, "");
  records.deleting("A", where, 1, 0);
  records.check_copies({in("B")}, "");
  CAF_CHECK(!report.failed());
  records.check_copies({}, "");
  CAF_CHECK(says("has lost its last copy"));
}

CAF_TEST(what a disaster leaves must become readable) {
  records.lose("A", {in("A")}, everything);
  records.check_readable({});
  CAF_CHECK(says("no command has named it as lost"));
}

CAF_TEST(what a disaster destroys frees its offset) {
  records.lose("A", {in("A", {{0, {"k", "v"}}}, false)}, everything);
  records.acknowledged({"A", where, 0, "l", "w"});
  records.check_readable({in("A", {{0, {"l", "w"}}})});
  CAF_CHECK_EQUAL(report.why(), "");
}

CAF_TEST(a record that is named as lost need not be readable but keeps its copy) {
  records.check_copies({in("A")}, "");
  records.name_as_lost("A", everything);
  records.check_readable({});
  CAF_CHECK(!report.failed());
  records.check_copies({}, "");
  CAF_CHECK(says("has lost its last copy"));
}

CAF_TEST(a mirror follows a named gap only at the start of its source) {
  for (auto [gap, keeps] : {std::pair{0, false}, {0, true}, {1, false}}) {
    one_record run;
    run.records.acknowledged({"A", where, 1, "l", "w"});
    if (keeps)
      run.records.keep_deleted_in("B");
    object_records log{{0, {"k", "v"}}, {1, {"l", "w"}}};
    run.records.check_copies({in("A", log), in("B", log)}, "");
    auto lost = [at = gap](const place&, std::int64_t offset) { return offset == at; };
    run.records.name_as_lost("A", lost);
    run.records.name_gap("A", lost);
    log.erase(gap);
    run.records.check_readable({in("A", log), in("B", log)});
    CAF_CHECK_EQUAL(run.report.failed(), gap > 0 || keeps);
  }
}

CAF_TEST(another history names only what reached the store after the disaster) {
  for (const bool is_late : {true, false}) {
    one_record run;
    run.records.lose("A", is_late ? census{} : census{in("A")}, everything);
    run.records.check_copies({in("A")}, "");
    run.records.name_late_uploads("A", everything);
    run.records.check_readable({});
    CAF_CHECK_EQUAL(run.report.failed(), !is_late);
  }
}

CAF_TEST(a deleted record keeps its offset) {
  records.deleting("A", where, 1, 0);
  records.acknowledged({"A", where, 0, "l", "w"});
  records.check_readable({});
  CAF_CHECK(says("was acknowledged again"));
}

CAF_TEST(an aborted record is not delivered) {
  records.aborted({"A", where, 1, "l", "w"});
  records.check_readable({in("A"), in("B", {{1, {"l", "w"}}})});
  CAF_CHECK(says("was aborted"));
}

CAF_TEST(an id has one meaning in a cluster) {
  records.id_given("A", "schema id", 1, "first");
  records.id_given("A", "schema id", 1, "first");
  records.id_given("B", "schema id", 1, "second");
  CAF_CHECK(!report.failed());
  records.id_given("A", "schema id", 1, "second");
  CAF_CHECK(says("schema id 1 was given to first and to second"));
}

CAF_TEST(a cached record needs a copy once its own cluster has synced it) {
  records.acknowledged({"A", where, 1, "k2", "v", 0, false, true});
  const object_records cached{{1, {"k2", "v"}}};
  for (const std::string cluster : {"B", "A"}) {
    records.check_copies({in("A"), in(cluster, cached, false)}, "");
    records.check_copies({in("A")}, "");
    CAF_CHECK_EQUAL(report.failed(), cluster == "A");
  }
}

CAF_TEST(a cached record whose only synced copy is wiped must stay readable) {
  records.acknowledged({"A", where, 1, "k2", "v", 0, false, true});
  records.check_copies({in("A"), in("A", {{1, {"k2", "v"}}}, false)}, "");
  records.disk_wiped("A");
  records.check_copies({in("A")}, "");
  CAF_CHECK(!report.failed());
  records.check_readable({in("A")});
  CAF_CHECK(says("is not readable"));
}

CAF_TEST_FIXTURE_SCOPE_END()
