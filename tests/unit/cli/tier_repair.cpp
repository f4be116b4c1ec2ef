#define CAF_SUITE tier_repair
#include "caf/test/unit_test.hpp"

#include "actors/operations/tier/attach_plan.hpp"
#include "actors/operations/tier/repair.hpp"
#include "runtime/object_store/blocking_store.hpp"
#include "runtime/tier/manifest_draft.hpp"
#include "tests/unit/runtime/tier/tier_rig.hpp"

using namespace troupe;
using namespace troupe::operations;

namespace {

struct repaired_rig : tier::tier_rig {
  void put(const std::string& key, std::vector<bytes> content) {
    CAF_REQUIRE(await<void>([&](auto done) { reader_store->put(key, std::move(content), done); }));
  }

  /// On a copy of the bucket that responds at once.
  std::optional<repair_plan> plan(std::optional<offset> local_start = {}) {
    objects::simulated_bucket copy{1, [](std::int64_t, const std::function<void()>& step) { step(); }};
    objects::simulated_object_store store{copy};
    for (const auto& [key, content] : bucket.objects())
      CAF_REQUIRE(objects::blocking_store{store}.put(key, {content}));
    const live_partition live{state(), local_start.value_or(log.log_start())};
    return plan_repair(store, folder(), live, image().store_writer(), 1, clock.wall()).value();
  }

  /// False if the source of a copy is gone.
  bool store(const repair_plan& planned) {
    return std::ranges::all_of(planned.objects, [this](const new_object& one) {
      const auto can_write = one.source.empty() || bucket.objects().contains(one.source);
      if (can_write)
        put(one.key, {one.source.empty() ? one.content : bucket.objects().at(one.source)});
      return can_write;
    });
  }

  repair_plan repair() {
    auto found = plan().value();
    CAF_REQUIRE(store(found));
    commit({metadata::tier_record{name.topic, name.partition, found.state}});
    for (const auto& key : found.dead_heads)
      bucket.drop(key);
    settle();
    open_reader(1'000'000);
    return found;
  }

  /// Each object has 20 offsets.
  void upload(int objects) {
    for (; objects > 0; --objects) {
      write(10);
      pass(1'000);
    }
  }

  std::string data_key(std::ptrdiff_t index) const { return *std::next(keys(".data").begin(), index); }
};

/// The markers of a plan whose second object is its only gap.
std::map<producer_id, bool> outcomes_in_gap(const repair_plan& plan) {
  const auto gap = tier::decode_manifest(plan.objects.back().content.view()).value().parts.at(1);
  CAF_CHECK(tier::is_gap_object(gap));
  std::map<producer_id, bool> outcomes;
  const auto content = plan.objects.front().content.view().substr(0, gap.data_bytes);
  for (record::batch_cursor batches{content}; auto batch = batches.next();)
    if (auto marker = record::marker_of(*batch))
      outcomes.emplace(marker->producer, marker->commits);
  return outcomes;
}

} // namespace

CAF_TEST(a repair either keeps its objects or is refused however late its commit comes) {
  int applied = 0;
  for (std::int64_t delay_ms = 0; delay_ms < 8'000; delay_ms += 500) {
    repaired_rig rig;
    rig.commit({metadata::store_writer_record{metadata::writer_token{7}}});
    rig.upload(3);
    rig.settle();
    rig.remove_local(rig.state().end);
    rig.bucket.drop(rig.data_key(1));
    rig.elect_other(); // the new leader soon searches for orphans
    rig.leaders.pop_front();
    const auto previous = rig.state().sequence;
    const auto plan = rig.plan().value();
    CAF_REQUIRE(rig.store(plan));
    rig.pass(delay_ms);
    rig.send_commit(rig.partition().leader,
                    {rig.name.topic, rig.name.partition, rig.partition().leader_epoch, plan.state, previous});
    rig.settle();
    const auto has_applied = rig.state().manifest == plan.state.manifest;
    applied += has_applied ? 1 : 0;
    for (const auto& object : plan.objects)
      CAF_CHECK_EQUAL(rig.bucket.objects().contains(object.key), has_applied);
    if (!has_applied)
      rig.repair();
    CAF_CHECK(!rig.plan());
  }
  CAF_CHECK_GREATER(applied, 0);
}

CAF_TEST(a repair ends the transactions whose markers are lost with their own outcomes) {
  for (auto commits : {false, true}) {
    for (auto lost_records : {0, 3}) {
      repaired_rig rig;
      // Each open transaction ends an upload inside the one before it.
      rig.write_in_transaction(1, 1);
      rig.write_in_transaction(2, 1);
      rig.write_in_transaction(3, 1);
      rig.write_in_transaction(4, 1);
      rig.end_transaction(1, true);
      rig.end_transaction(2, commits);
      rig.end_transaction(3, false);
      rig.pass(2'000);
      const auto base = rig.state().end;
      rig.write(lost_records);
      rig.write_in_transaction(5, 1);
      rig.end_transaction(4, true);
      rig.pass(2'000);
      const auto end = rig.state().end;
      rig.end_transaction(5, true);
      rig.upload(1);
      rig.settle();
      rig.remove_local(rig.state().end);
      rig.bucket.drop(rig.data_key(1));
      // The objects of a repair that is never committed do not hide the loss from the next one.
      CAF_REQUIRE(rig.store(rig.plan().value()));
      const auto plan = rig.plan().value();
      CAF_REQUIRE(plan.lost == (std::vector<offset_range>{{base, end}}));
      CAF_CHECK(outcomes_in_gap(plan)
                == (std::map<producer_id, bool>{
                    {rig.transactional(1), true}, {rig.transactional(2), commits}, {rig.transactional(3), false}}));
    }
  }
}

CAF_TEST(a small gap leaves out the markers that follow it anyway) {
  repaired_rig rig;
  for (auto producer : {1, 2, 3, 4, 5}) // two offsets each
    rig.write_in_transaction(producer, 1);
  rig.end_transaction(4, true);
  rig.write_in_transaction(6, 1);
  for (auto producer : {1, 2, 3})
    rig.end_transaction(producer, true);
  for (auto producer : {5, 6}) {
    rig.pass(2'000);
    rig.end_transaction(producer, true);
  }
  rig.upload(1);
  rig.settle();
  rig.remove_local(rig.state().end);
  rig.bucket.drop(rig.data_key(1));
  const auto plan = rig.repair();
  CAF_REQUIRE(plan.lost == (std::vector<offset_range>{{offset{8}, offset{11}}}));
  CAF_CHECK(outcomes_in_gap(plan).contains(rig.transactional(4)));
  CAF_CHECK(!rig.plan());
}

CAF_TEST(a partition that the last release has rolled back gets all its records again) {
  for (auto has_appended : {false, true}) {
    repaired_rig rig;
    rig.has_token = false;
    rig.upload(10);
    auto older = rig.state();
    rig.upload(10);
    rig.settle();
    const auto newer = rig.state();
    const auto records = rig.batches;
    const auto future = rig.reachable();
    // 0.3.0 committed the old state above the newer head, although its manifest was gone.
    older.sequence = rig.state().sequence + 1;
    rig.put(tier::head_key(rig.folder(), older), {tier::encode_head(older)});
    rig.roll_back_log(older.end);
    rig.remove_local(older.end);
    rig.start_from(older);
    rig.await_leading();
    rig.write(has_appended ? 5 : 0);
    rig.settle();
    CAF_REQUIRE(rig.current().report().problem.find("troupe tier repair") != std::string::npos);

    auto done = rig.repair();
    CAF_CHECK(done.lost.empty() && done.newer_end == offset{400});
    CAF_REQUIRE_EQUAL(rig.current().report().is_unwritten, !has_appended);
    rig.choose(has_appended ? rig.state() : newer);
    if (has_appended) {
      rig.settle();
      CAF_CHECK(rig.current().report().has_other_history);
      CAF_CHECK(std::ranges::includes(rig.keys(), future));
    } else {
      rig.batches = records;
    }
    CAF_CHECK(rig.state().end == offset{has_appended ? 210 : 400});
    CAF_CHECK(rig.store_equals_log());
  }
}

CAF_TEST_FIXTURE_SCOPE(tier_repair_tests, repaired_rig)

CAF_TEST(a whole partition needs no repair) {
  upload(10);
  CAF_CHECK(!plan());
}

CAF_TEST(without any manifest or page the data objects are read) {
  upload(10);
  settle();
  remove_local(state().end);
  for (const auto* suffix : {".list", ".page"})
    for (const auto& key : keys(suffix))
      bucket.drop(key);
  CAF_CHECK(repair().lost.empty());
  CAF_CHECK(state().end == offset{200} && store_equals_log());
  CAF_CHECK(keys() == reachable());
}

CAF_TEST(what the leader still has is uploaded again and only the rest is lost) {
  upload(10);
  settle();
  remove_local(offset{130});
  for (auto index : {7, 6, 2})
    bucket.drop(data_key(index));
  auto done = repair();
  CAF_CHECK(done.lost == (std::vector<offset_range>{{offset{40}, offset{60}}, {offset{120}, offset{130}}}));
  CAF_CHECK(state().start == offset{0} && state().end == offset{200});
  std::string stored;
  for (auto from = offset{0}; from < state().end; from = read(from).value().next)
    stored += joined(read(from).value().slices);
  CAF_CHECK(stored
            == joined(batches_in(offset{0}, offset{40})) + joined(batches_in(offset{60}, offset{120}))
                   + joined(batches_in(offset{130}, offset{200})));
  CAF_CHECK(!plan());
}

CAF_TEST(a repair reports the loss again after an attempt that was not committed) {
  upload(3);
  settle();
  remove_local(state().end);
  bucket.drop(data_key(1));
  const auto first = plan().value();
  CAF_REQUIRE_EQUAL(first.lost.size(), 1u);
  CAF_REQUIRE(store(first));
  upload(2);
  CAF_CHECK(plan().value().lost == first.lost);
}

CAF_TEST(a repair outlasts the removal of an orphan that it has used) {
  for (std::int64_t delay_ms = 1'000; delay_ms < 4'000; delay_ms += 100) { // before, during and after the search
    repaired_rig rig;
    rig.upload(3);
    rig.settle();
    rig.remove_local(rig.state().end);
    const auto original = rig.data_key(1);
    auto twin = tier::id_of(rig.folder(), original).value();
    ++twin.nonce;
    rig.put(tier::object_key(rig.folder(), twin, tier::data_suffix), {rig.bucket.objects().at(original)});
    rig.bucket.drop(original);
    rig.bucket.faults.latency_min_ms = rig.bucket.faults.latency_max_ms = 150;
    rig.elect_other();
    rig.leaders.pop_front();
    rig.pass(delay_ms);
    CAF_CHECK(rig.repair().lost.empty());
    rig.bucket.erase(tier::object_key(rig.folder(), twin, tier::data_suffix)); // as a removal in flight would
    CAF_CHECK(!rig.plan());
  }
}

CAF_TEST(keeping the disks loses what lies between the known objects and the log) {
  upload(3);
  settle();
  const auto end = state().end;
  partition_choice one;
  one.repair = plan(end + 2);
  const auto lost = one.lost_on_disks();
  CAF_CHECK(lost.size() == 1 && lost[0].base == end && lost[0].end == end + 2);
  one.repair = plan(end);
  CAF_CHECK(one.lost_on_disks().empty());
}

CAF_TEST_FIXTURE_SCOPE_END()
