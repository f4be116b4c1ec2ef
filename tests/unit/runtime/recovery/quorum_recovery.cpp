#define CAF_SUITE quorum_recovery
#include "caf/test/unit_test.hpp"

#include "runtime/raft/membership.hpp"
#include "runtime/raft/recovery.hpp"
#include "runtime/recovery/held_replicas.hpp"
#include "runtime/recovery/markers.hpp"
#include "runtime/recovery/quorum_recovery.hpp"
#include "runtime/simulated/simulated_file_system.hpp"
#include "runtime/storage/data_directory.hpp"
#include "runtime/storage/raft_store/durable_log.hpp"
#include "runtime/storage/segment/segment_files.hpp"
#include "tests/unit/runtime/metadata/helpers.hpp"

using namespace troupe;
using namespace troupe::recovery;

namespace {

const std::string directory = "/data";
constexpr node_id self{1};
constexpr timestamp_ms now{1'700'000'000'000};

/// Node 1 of three, whose log has the topics "all", "lagging" (node 1 is out of sync), "elsewhere" and, last, "late".
struct survivor {
  explicit survivor(std::uint64_t seed = 1) : disk(seed) {
    CHECK(disk.make_directories(directory).has_value());
    CHECK(storage::write_file_atomically(disk, directory + "/meta", storage::encode_meta({"id", self})).has_value());
    auto log = std::move(storage::durable_log::open(disk, {.directory = directory + "/metadata"})->log);
    CHECK(log->save(storage::durable_hard_state{3, 2, 0, 11}).has_value());
    auto append = [&](bytes payload, std::uint8_t kind) {
      CHECK(log->append(std::vector{storage::durable_entry{log->last_index() + 1, 3, payload, kind}}).has_value());
    };
    raft::membership members;
    for (auto id : {1, 2, 3})
      members = raft::with_voter(members, {node_id{id}, raft::disk_id{10 + static_cast<std::uint64_t>(id)}});
    append(raft::encode(members), 1);
    auto commit = [&](const auto&) { append(metadata::encode(old.last), 0); };
    commit(old.run<metadata::form_cluster_reply>(metadata::form_cluster{"id"}));
    for (auto id : {1, 2, 3})
      commit(old.add_broker(id));
    commit(old.run<metadata::allocate_producer_ids_reply>(metadata::allocate_producer_ids{}));
    commit(old.spread("all", {2, 3, 1}));
    commit(old.spread("lagging", {2, 3, 1}));
    commit(old.alter("lagging", {2, 3}));
    commit(old.spread("elsewhere", {3}));
    commit(old.spread("late", {1}));
    last_index = log->last_index();
  }

  result<void> run_recovery() {
    return plan_recovery(disk, directory, self, now).and_then([&](auto plan) { return recover(disk, plan); });
  }
  /// Creates "late" a second time, and then deletes "all".
  void add_bad_entry() {
    const std::vector<metadata::record> later{
        metadata::remove_topic_record{plan_recovery(disk, directory, self, now)->image->find_topic("all")->id}};
    const std::vector<storage::durable_entry> entries{{last_index + 1, 3, metadata::encode(old.last)},
                                                      {last_index + 2, 3, {}},
                                                      {last_index + 3, 3, metadata::encode(later)}};
    CHECK(storage::durable_log::open(disk, {.directory = directory + "/metadata"})->log->append(entries).has_value());
  }
  result<void> drop_bad_entry() {
    return plan_recovery_from_bad_entry(disk, directory, self, now).and_then([&](auto plan) {
      return recover(disk, plan);
    });
  }
  result<void> run_rejoin() {
    return plan_rejoin(disk, directory, self).and_then([&](auto plan) { return rejoin(disk, plan); });
  }
  void fence(const cluster_lineage& by) { CHECK(write_marker(disk, directory, marker::fenced, by).has_value()); }
  storage::durable_log::opened stored() { return *storage::durable_log::read(disk, directory + "/metadata"); }
  metadata::image_ptr image() { return *metadata::decode_snapshot(stored().snapshot->payload.view()); }
  std::string lineage() { return storage::read_meta(disk, directory)->cluster_id; }
  cluster_lineage successor() const { return {"id", 1, node_id{2}, last_index - 1, 5}; }

  test::simulated_file_system disk;
  metadata::controller_fixture old;
  std::uint64_t last_index = 0;
};

template <class T>
errc code_of(const result<T>& outcome) {
  return outcome ? errc::none : outcome.error().code;
}

} // namespace

CAF_TEST(a lineage is read back and ordered) {
  const cluster_lineage first{"id", 1, node_id{2}, 30, 100};
  CAF_CHECK(cluster_lineage::parse(first.to_string()) == first);
  for (const auto* plain : {"", "id", "id+r", "id+r1.n2", "id+r0.n2.i3.t4", "id+r1.n2.i3.t4x"})
    CAF_CHECK(cluster_lineage::parse(plain) == cluster_lineage{plain});
  CAF_CHECK(first.supersedes({"id"}) && !cluster_lineage{"id"}.supersedes(first));
  CAF_CHECK(!first.supersedes(first) && !first.supersedes({"other"}) && !first.supersedes({}));
  CAF_CHECK(first.supersedes({"id", 1, node_id{1}, 99, 101}));
  CAF_CHECK(!first.supersedes({"id", 2, node_id{1}, 99, 101}));
}

CAF_TEST(a plan writes nothing and names the partitions at risk) {
  survivor one;
  auto writes = 0;
  one.disk.on_operation = [&](std::string_view kind, auto&) { writes += kind == "write" || kind == "rename"; };
  auto plan = plan_recovery(one.disk, directory, self, now);
  CAF_REQUIRE(plan.has_value());
  CAF_CHECK_EQUAL(writes, 0);
  CAF_CHECK_EQUAL(plan->last.index.value(), one.last_index);
  auto at_risk = partitions_at_risk(*plan->image, self);
  CAF_REQUIRE_EQUAL(at_risk.size(), 2u);
  CAF_CHECK(at_risk[0].topic == "elsewhere" && !at_risk[0].has_replica);
  CAF_CHECK(at_risk[1].topic == "lagging" && at_risk[1].has_replica);
  CAF_CHECK(at_risk[1].complete_on == metadata::nodes({2, 3}));
}

CAF_TEST(a running node and a wrong or empty or fenced directory are refused) {
  survivor one;
  CAF_CHECK(code_of(plan_recovery(one.disk, "/other", self, now)) == errc::not_found);
  CAF_CHECK(code_of(plan_recovery(one.disk, directory, node_id{2}, now)) == errc::wrong_format);
  CAF_CHECK(code_of(one.run_rejoin()) == errc::wrong_format);
  {
    auto running = one.disk.lock(directory + "/lock");
    CAF_CHECK(code_of(one.run_recovery()) == errc::in_use);
  }
  one.fence(one.successor());
  CAF_CHECK(code_of(one.run_recovery()) == errc::wrong_format);
  CAF_CHECK(code_of(check_may_start(one.disk, directory)) == errc::wrong_format);
}

CAF_TEST(the recovered cluster keeps its id and reuses no epoch or producer id) {
  survivor one;
  CAF_REQUIRE(one.run_recovery().has_value());
  auto members = *raft::decode_membership(one.stored().snapshot->members.view());
  CAF_CHECK(members == (raft::membership{{{self, raft::disk_id{11}}}, metadata::nodes({2, 3})}));
  metadata::controller_fixture next;
  next.core.restore(one.image());
  next.version = one.image()->version();
  CAF_CHECK_EQUAL(next.version.value(), one.stored().snapshot->index);
  CAF_CHECK_EQUAL(next.image().cluster_id(), "id");
  CAF_CHECK_EQUAL(next.image().lineage(), one.lineage());
  CAF_CHECK(next.image().next_producer_id() == one.old.image().next_producer_id() + producer_id_gap);
  CAF_CHECK(next.add_broker(1, std::nullopt, true, 2) > one.old.image().last_broker_epoch() + epoch_gap);
  next.unfence(1);
  CAF_CHECK(next.first("all").leader == self);
  CAF_CHECK(next.first("all").leader_epoch > one.old.first("all").leader_epoch + epoch_gap);
  CAF_CHECK(next.first("lagging").leader == metadata::no_leader);
  next.add_broker(3, std::nullopt, false, 2);
  CAF_CHECK(next.first("lagging").leader == node_id{3});
  CAF_CHECK(next.first("elsewhere").leader == node_id{3});
}

CAF_TEST(a second run changes nothing) {
  survivor one;
  CAF_REQUIRE(one.run_recovery().has_value());
  auto before = one.stored();
  auto lineage = one.lineage();
  CAF_CHECK(plan_recovery(one.disk, directory, self, now + 5'000)->is_done);
  CAF_REQUIRE(one.run_recovery().has_value());
  CAF_CHECK(one.stored().snapshot == before.snapshot && one.stored().hard_state == before.hard_state);
  CAF_CHECK_EQUAL(one.lineage(), lineage);
}

CAF_TEST(a power cut at any step of a recovery leaves no half recovered node that starts) {
  std::uint64_t step = 0;
  for (auto finished = false; !finished; ++step) {
    survivor one{step};
    one.disk.crash_after(step);
    finished = one.run_recovery().has_value();
    random_source random{step};
    one.disk.power_cut(random);
    one.disk.restart();
    if (check_may_start(one.disk, directory)) {
      auto is_recovered = one.stored().snapshot.has_value();
      CAF_CHECK_EQUAL(one.lineage(), is_recovered ? one.image()->lineage() : "id");
      CAF_CHECK(is_recovered || !finished);
    }
    CAF_REQUIRE(one.run_recovery().has_value());
    CAF_CHECK(check_may_start(one.disk, directory).has_value());
    CAF_CHECK_EQUAL(cluster_lineage::parse(one.lineage()).recoveries, 1u);
    CAF_CHECK_EQUAL(one.image()->topic_count(), 4u);
    CAF_CHECK(one.stored().hard_state.term >= one.stored().snapshot->term);
  }
  CAF_CHECK_GREATER(step, 20u);
}

CAF_TEST(rejoining names the topics that the survivor missed and survives a power cut) {
  std::uint64_t step = 0;
  for (auto finished = false; !finished; ++step) {
    survivor one{step};
    one.fence(one.successor());
    CAF_CHECK(plan_rejoin(one.disk, directory, self)->lost_topics == std::vector<std::string>{"late"});
    one.disk.crash_after(step);
    finished = one.run_rejoin().has_value();
    random_source random{step};
    one.disk.power_cut(random);
    one.disk.restart();
    if (!check_may_start(one.disk, directory))
      CAF_REQUIRE(!finished && one.run_rejoin().has_value());
    CAF_CHECK(plan_rejoin(one.disk, directory, self)->is_done);
    CAF_CHECK_EQUAL(one.lineage(), one.successor().to_string());
    CAF_CHECK(one.stored().entries.empty() && one.stored().hard_state == storage::durable_hard_state{1});
  }
  CAF_CHECK_GREATER(step, 20u);
}

CAF_TEST(a node holds what its log assigns to it and what has segments) {
  survivor one;
  one.fence(one.successor());
  auto plan = plan_rejoin(one.disk, directory, self).value();
  auto name_of = [&](const char* topic) { return topic_partition{plan.own->find_topic(topic)->id, partition_id{0}}; };
  const topic_partition unknown{topic_id{{9}}, partition_id{3}};
  for (const auto& name : {unknown, name_of("elsewhere")})
    CAF_REQUIRE(one.disk.make_directories(storage::partition_directory("/extra", name)).has_value());
  CAF_REQUIRE(
      storage::write_file_atomically(one.disk, storage::segment_path("/extra", unknown, {offset{0}}), "x").has_value());
  const replica_names expected{
      {name_of("all"), "all"}, {name_of("lagging"), "lagging"}, {name_of("late"), "late"}, {unknown, ""}};
  CAF_CHECK(held_replicas(one.disk, {directory, "/extra"}, *plan.own, self) == expected);
  CAF_CHECK(is_assigned(*plan.recovered, name_of("all"), self) && !is_assigned(*plan.recovered, name_of("late"), self));
}

CAF_TEST(the log of an older copy does not tell what the recovered cluster assigns) {
  survivor one;
  one.fence({"id", 1, node_id{2}, one.last_index + 1, 5});
  CAF_CHECK(plan_rejoin(one.disk, directory, self)->recovered == nullptr);
}

CAF_TEST(the loser of two separate recoveries cannot rejoin with its replicas) {
  survivor one;
  CAF_REQUIRE(one.run_recovery().has_value());
  one.fence(one.successor());
  CAF_CHECK(code_of(one.run_rejoin()) == errc::wrong_format);
}

CAF_TEST(a bad entry is dropped only on request and with all later ones) {
  survivor one;
  CAF_CHECK(code_of(one.drop_bad_entry()) == errc::not_found);
  one.add_bad_entry();
  CAF_CHECK(one.run_recovery().error().detail.find("--drop-bad-entry") != std::string::npos);
  auto plan = plan_recovery_from_bad_entry(one.disk, directory, self, now).value();
  CAF_CHECK_EQUAL(plan.last.index.value(), one.last_index);
  CAF_CHECK(plan.dropped && plan.dropped->entries.size() == 2 && plan.image->topic_count() == 4);
}

CAF_TEST(the log with a bad entry is kept wherever the disk fails) {
  auto is_done = false;
  for (std::uint64_t operations = 0; !is_done; ++operations) {
    survivor one;
    one.add_bad_entry();
    auto before = one.stored().entries;
    one.disk.fail_after(operations, errc::no_space);
    is_done = one.drop_bad_entry().has_value();
    one.disk.clear_failures();
    CAF_REQUIRE(one.drop_bad_entry().has_value());
    auto copy = storage::durable_log::read(*one.disk.durable_copy(), directory + "/metadata-before-recovery-1");
    CAF_CHECK(copy && copy->entries == before);
    CAF_CHECK(one.stored().entries.empty() && one.image()->topic_count() == 4);
  }
}
