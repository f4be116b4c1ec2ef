#define CAF_SUITE transaction_checker
#include "caf/test/unit_test.hpp"

#include "tests/simulation/transactions/transaction_checker.hpp"

using namespace troupe::simulation;
using namespace troupe::simulation::cluster;

namespace {

/// One transaction processes input 0 of group g and writes to two partitions.
struct transfer {
  explicit transfer(bool is_compacted = false) : checks(report, is_compacted) {
    writer.input = {"g", 0};
    checks.acknowledged(writer, {0, 0}, record, false);
    checks.acknowledged(writer, {1, 0}, record, false);
  }

  void commit_and_read(int partitions) {
    checks.committed(writer, false);
    for (int i = 0; i < partitions; ++i)
      checks.read(reader, {i, 0}, record);
  }

  std::string anomaly(std::int64_t committed_offset = 1) {
    checks.drained(reader, {{"g", committed_offset}});
    return report.why().substr(0, report.why().find(':'));
  }

  history report{false};
  transaction_checker checks;
  observed_transaction& writer = checks.begin("p");
  observed_reader& reader = checks.add_reader("r");
  keyed_value record{"k", "v"};
};

std::string anomaly_after(auto event, int partitions = 2, bool is_compacted = false) {
  transfer run{is_compacted};
  event(run);
  run.commit_and_read(partitions);
  return run.anomaly();
}

} // namespace

CAF_TEST(a committed transaction is read whole) {
  auto nothing = [](transfer&) {};
  CAF_CHECK_EQUAL(anomaly_after(nothing), "");
  CAF_CHECK_EQUAL(anomaly_after(nothing, 1), "torn transaction");
  CAF_CHECK_EQUAL(anomaly_after(nothing, 0), "lost transaction");
  CAF_CHECK_EQUAL(anomaly_after(nothing, 1, true), "latest value lost");
  CAF_CHECK_EQUAL(anomaly_after([](transfer& t) { t.checks.add_reader("skips").positions[0] = 1; }), "fractured read");
}

CAF_TEST(nothing else is read) {
  CAF_CHECK_EQUAL(anomaly_after([](transfer& t) { t.checks.read(t.reader, {0, 0}, t.record); }), "precommitted read");
  auto reads_aborted = [](transfer& t) {
    t.writer.now = observed_transaction::phase::aborted;
    t.checks.read(t.reader, {0, 0}, t.record);
  };
  CAF_CHECK_EQUAL(anomaly_after(reads_aborted), "aborted read");
}

CAF_TEST(the log has no zombie write and no gap and does not hang) {
  auto zombie = [](transfer& t) {
    t.checks.initialized({7, 1});
    t.checks.acknowledged(t.writer, {0, 1}, t.record, t.checks.is_zombie({7, 0}));
  };
  CAF_CHECK_EQUAL(anomaly_after(zombie), "zombie write");
  CAF_CHECK_EQUAL(anomaly_after([](transfer& t) {
                    t.checks.acknowledged(t.writer, {0, 0}, t.record, false);
                  }),
                  "offset reused");
  CAF_CHECK_EQUAL(anomaly_after([](transfer& t) { t.checks.passed_batch(t.reader, 0, {7, 0}, 1, 1); }), "sequence");
  CAF_CHECK_EQUAL(anomaly_after([](transfer& t) { t.checks.stalled({0, 0}, 15'000); }), "hanging transaction");
}

CAF_TEST(outputs match the committed offset) {
  for (auto committed_offset : {0, 2}) {
    transfer run;
    run.commit_and_read(2);
    CAF_CHECK_EQUAL(run.anomaly(committed_offset), "exactly once");
  }
}
