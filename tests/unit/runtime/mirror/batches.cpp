#define CAF_SUITE batches
#include "caf/test/unit_test.hpp"

#include "runtime/mirror/mirrored_batches.hpp"
#include "runtime/mirror/source_epochs.hpp"
#include "runtime/record/thin_batch.hpp"
#include "runtime/record/transactional_producer_id.hpp"
#include "tests/unit/runtime/mirror/source_batches.hpp"

#include <set>

using namespace troupe;
using namespace troupe::mirror;
using metadata::mirror_fault;

namespace {

copy_rules from(std::int64_t log_end) { return {offset{log_end}, leader_epoch{9}}; }

record::batch_view view_of(const bytes& batch) { return record::batch_view::parse(batch.view()).value(); }

metadata::source_epoch entry(int epoch, std::int64_t start, int local_epoch) {
  return {leader_epoch{epoch}, offset{start}, leader_epoch{local_epoch}};
}

} // namespace

CAF_TEST(records are copied as they are in every codec) {
  for (auto codec : record_test::all_codecs) {
    record::batch_options options;
    options.compression = codec;
    options.producer_id = producer_id{5};
    options.epoch = leader_epoch{40};
    auto source = record_test::small_batch(3, options);
    auto copied = copy_batches(source, from(0));
    CAF_REQUIRE_EQUAL(shape_of(copied.batches), "0-2:data");
    auto batch = view_of(copied.batches[0]);
    CAF_CHECK(batch.records_section() == std::string_view{source}.substr(record::position::records));
    CAF_CHECK(batch.partition_leader_epoch() == leader_epoch{9});
    CAF_CHECK(batch.producer_id() == mirrored_producer(producer_id{5}));
    CAF_CHECK(copied.epochs == source_epochs{entry(40, 0, 9)});
    CAF_CHECK(!copied.is_at_gap);
  }
}

CAF_TEST(gaps are filled and belong to the following epoch) {
  auto far = std::int64_t{INT32_MAX} + 100;
  auto copied = copy_batches(source_batch(5, 2, 1) + source_batch(far, 1, 3), from(0));
  CAF_CHECK_EQUAL(shape_of(copied.batches),
                  "0-4:gap 5-6:data 7-2147483653:gap 2147483654-2147483746:gap 2147483747-2147483747:data");
  CAF_CHECK(copied.epochs == (source_epochs{entry(1, 0, 9), entry(3, 7, 9)}));
  auto rules = from(0);
  rules.gaps_end = offset{8};
  copied = copy_batches(source_batch(5, 2, 1) + source_batch(far, 1, 3), rules);
  CAF_CHECK(copied.is_at_gap && shape_of(copied.batches) == "0-4:gap 5-6:data 7-7:gap");
  CAF_CHECK_EQUAL(shape_of(copy_batches({}, from(3), offset{8}).batches), "3-7:gap");
}

CAF_TEST(known and partial batches are dropped and an empty one is trimmed) {
  auto empty = std::string{record::empty_batch(offset{3}, offset{9}, leader_epoch{0}).view()};
  auto records = source_batch(0, 3) + empty + source_batch(10, 1) + source_batch(11, 1).substr(0, 40);
  auto copied = copy_batches(records, from(6));
  CAF_CHECK_EQUAL(shape_of(copied.batches), "6-9:gap 10-10:data");
  CAF_CHECK(copied.problem.empty() && !copied.failure);
}

CAF_TEST(copying stops before a batch that cannot be copied) {
  auto corrupt = source_batch(3, 1);
  corrupt.back() ^= 1;
  auto copied = copy_batches(source_batch(0, 3) + corrupt, from(0));
  CAF_CHECK_EQUAL(shape_of(copied.batches), "0-2:data");
  CAF_CHECK_EQUAL(copied.problem, "the source's batch at offset 3 has a wrong checksum");
  auto old = source_batch(0, 1).substr(0, 30);
  old[record::position::magic] = 1;
  CAF_CHECK(copy_batches(old, from(0)).failure.fault == mirror_fault::old_format);
  CAF_CHECK(copy_batches(source_batch(4, 3), from(5)).failure
            == (metadata::mirror_failure{mirror_fault::diverged, offset{4}}));
  CAF_CHECK(copy_batches(source_batch(INT64_MAX / 2, 1), from(0)).batches.empty());
}

CAF_TEST(ids stay apart along a chain of mirrors) {
  std::set<producer_id> seen;
  for (auto id : {producer_id{0}, producer_id{7}, record::transactional_producer_id(producer_id{7})})
    for (int links = 0; links < 32; ++links, id = mirrored_producer(id)) {
      CAF_CHECK(seen.insert(id).second);
      CAF_CHECK(links == 0 || record::is_transactional_producer(id));
    }
}

CAF_TEST(a transactional flag of release 0.1.0 opens no transaction) {
  auto rules = from(0);
  auto is_transactional = [&](producer_id id) {
    return view_of(copy_batches(source_batch(0, 1, 0, id.value(), true), rules).batches.at(0)).is_transactional();
  };
  CAF_CHECK(is_transactional(producer_id{7}));
  rules.has_legacy_batches = true;
  CAF_CHECK(!is_transactional(producer_id{7}));
  CAF_CHECK(is_transactional(record::transactional_producer_id(producer_id{7})));
  CAF_CHECK(is_transactional(mirrored_producer(producer_id{7})));
}

CAF_TEST(after a failback a marker ends the transaction that began here) {
  const std::vector<open_transaction> own{
      {record::transactional_producer_id(producer_id{1}), producer_epoch{0}, offset{2}}};
  auto rules = from(5);
  rules.own = own;
  auto there = mirrored_producer(own[0].producer);
  auto copied = copy_batches(source_marker(5, there, false) + source_marker(6, there, true), rules);
  CAF_CHECK(view_of(copied.batches.at(0)).producer_id() == own[0].producer);
  CAF_CHECK(view_of(copied.batches.at(1)).producer_id() == mirrored_producer(there));
}

CAF_TEST(a skipped range aborts the transactions that may have ended in it) {
  const std::vector<open_transaction> open{{mirrored_producer(producer_id{1}), producer_epoch{0}, offset{2}}};
  auto rules = from(5);
  rules.lost = open;
  CAF_CHECK_EQUAL(shape_of(copy_batches(source_batch(9, 1) + source_batch(12, 1), rules).batches),
                  "5-5:abort 6-8:gap 9-9:data 10-11:gap 12-12:data");
}

CAF_TEST(each local history finds its own source epochs) {
  source_epochs known{entry(1, 0, 0), entry(2, 100, 0)};
  CAF_CHECK(!add_epochs(known, source_epochs{entry(2, 150, 1)}, offset{200}));
  // The next leader's log ends at 90, and the source has had an election meanwhile.
  CAF_CHECK(add_epochs(known, source_epochs{entry(1, 90, 1)}, offset{120}));
  CAF_CHECK(source_epoch_at(known, offset{110}, leader_epoch{1}) == leader_epoch{1});
  CAF_CHECK(source_epoch_at(known, offset{110}, leader_epoch{0}) == leader_epoch{2});
}

CAF_TEST(logs part where either has another epoch) {
  source_epochs known{entry(1, 0, 0), entry(3, 100, 0)};
  CAF_CHECK(divergence_point(known, leader_epoch{3}, offset{150}) == offset{150});
  CAF_CHECK(divergence_point(known, leader_epoch{2}, offset{150}) == offset{100});
  CAF_CHECK(divergence_point(known, leader_epoch{1}, offset{80}) == offset{80});
  for (int epoch = 4; epoch < 50; ++epoch)
    add_epochs(known, source_epochs{entry(epoch, epoch * 100, 0)}, offset{epoch * 100 + 1});
  CAF_CHECK_EQUAL(known.size(), metadata::mirror_progress::epochs_max);
  CAF_CHECK(divergence_point(known, leader_epoch{1}, offset{80}) == no_offset);
}
