#define CAF_SUITE sick_brokers
#include "caf/test/unit_test.hpp"

#include "runtime/metadata/partition_queries.hpp"
#include "tests/unit/runtime/metadata/helpers.hpp"

using namespace troupe;
using namespace troupe::metadata;

namespace {

struct three_brokers : controller_fixture {
  three_brokers() {
    run<form_cluster_reply>(form_cluster{"here"});
    for (int node : {1, 2, 3})
      add_broker(node);
    spread("a", {1, 2, 3});
  }

  error report(int node, sickness_cause cause, bool recovered = false) {
    return run<fencing_reply>(report_sickness{node_id{node}, epoch_of(node), {cause, "/data"}, recovered}).what;
  }
  const broker& broker_of(int node) const { return *image().find_broker(node_id{node}); }
  bool is(std::string_view topic, int leader, std::vector<int> isr) const {
    return first(topic).leader == node_id{leader} && first(topic).isr == nodes(std::move(isr));
  }
  bool may_join(int node) const { return !is_too_sick_for_isr(image(), broker_of(node), first("a")); }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(sick_brokers_tests, three_brokers)

CAF_TEST(a sick broker keeps only what no other replica can lead) {
  spread("alone", {1});
  CAF_CHECK(report(1, sickness_cause::full_disk) == errc::none);
  report(1, sickness_cause::full_disk);
  CAF_CHECK(is("a", 2, {2, 3}) && is("alone", 1, {1}));
  CAF_CHECK(broker_of(1).full && !broker_of(1).fenced && !may_join(1));
  CAF_CHECK_EQUAL(sickness_text(broker_of(1).sickness), "the disk is full: /data");
  CAF_CHECK(*decode_snapshot(encode_snapshot(image()).view()).value() == image());
  report(1, sickness_cause::full_disk);
  CAF_CHECK(last.empty());
  report(1, sickness_cause::full_disk, true);
  CAF_CHECK(!broker_of(1).full && !broker_of(1).is_sick() && may_join(1));
}

CAF_TEST(the isr does not shrink below its minimum and a sick member is elected last) {
  spread("strict", {1, 2, 3}, {{"min.insync.replicas", "3"}});
  spread("second", {2, 1, 3}, {{"min.insync.replicas", "3"}});
  report(1, sickness_cause::hung_disk);
  CAF_CHECK(is("strict", 2, {1, 2, 3}));
  CAF_CHECK(preferred_leaders_due(image()).empty());
  fence(2);
  CAF_CHECK(first("second").leader == node_id{3});
  CAF_CHECK(may_join(1)); // the ISR of "a" is too small now
  fence(3);
  CAF_CHECK(first("second").leader == node_id{1});
}

CAF_TEST(a slow disk steps aside with its second report) {
  report(1, sickness_cause::slow_disk);
  CAF_CHECK(is("a", 1, {1, 2, 3}));
  report(1, sickness_cause::slow_disk);
  CAF_CHECK(is("a", 2, {2, 3}));
}

CAF_TEST(nothing moves when all disks are slow) {
  for (int node : {1, 2, 3, 1, 2, 3})
    report(node, sickness_cause::slow_disk);
  CAF_CHECK(is("a", 1, {1, 2, 3}));
  CAF_CHECK(broker_of(1).is_sick() && may_join(1));
}

CAF_TEST(nothing moves when all disks fill up together) {
  for (int node : {1, 2, 3, 1, 2, 3})
    report(node, sickness_cause::full_disk);
  CAF_CHECK(is("a", 1, {1, 2, 3}));
}

CAF_TEST(a network fault neither replaces nor clears the sickness of a disk) {
  report(1, sickness_cause::full_disk);
  report(1, sickness_cause::network);
  report(1, sickness_cause::network, true);
  CAF_CHECK(broker_of(1).sickness.cause == sickness_cause::full_disk);
}

CAF_TEST(a report needs the current epoch and its text is bounded) {
  const sickness wordy{sickness_cause::hung_disk, std::string(10'000, '\x1b')};
  CAF_CHECK(run<fencing_reply>(report_sickness{node_id{1}, broker_epoch{99}, wordy}).what == errc::stale_broker_epoch);
  run<fencing_reply>(report_sickness{node_id{1}, epoch_of(1), wordy});
  CAF_CHECK_EQUAL(sickness_text(broker_of(1).sickness),
                  "the disk does not respond: " + std::string(sickness_detail_max_bytes, '?'));
}

CAF_TEST_FIXTURE_SCOPE_END()
