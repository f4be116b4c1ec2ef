// A restore leaves out the forwarded records that the restored actor will forward again.
#define CAF_SUITE forwarded_records
#include "caf/test/unit_test.hpp"

#include "actors/operations/restore/forwarded_records.hpp"
#include "runtime/metadata/records.hpp"
#include "runtime/record/batch_parts.hpp"
#include "runtime/record/builder.hpp"
#include "runtime/worker/commit/input_mark.hpp"
#include "runtime/worker/intake/record_origin.hpp"

using namespace troupe;
using namespace troupe::operations;

namespace {

/// The repartition topic has one batch for each of the input's offsets 0 to 9.
struct forwarding_actor {
  forwarding_actor() {
    const metadata::record actor = metadata::actor_record{"totals", {{"inputs", "payments"}, {"type", "count"}}};
    const auto empty = metadata::metadata_image::empty();
    source.snapshot.image = metadata::apply(empty, {&actor, 1}, empty->version() + 1).value().image;
    for (const auto* topic : {"payments", "totals-repartition"})
      source.topics[topic].partitions = {{.state = {metadata::tier_kind::backup, 1, offset{0}, offset{10}},
                                          .manifest = std::make_shared<tier::manifest>()}};
  }

  void commit(const std::string& topic, std::int64_t at, const worker::input_mark& mark = {}) {
    auto& saved = groups["totals"].offsets[{topic, 0}].latest;
    saved.at = offset{at};
    saved.metadata = worker::to_metadata(mark);
  }

  std::int64_t restored_end() {
    auto scan = [](const stored_partition& partition, offset from, const batch_callback& visit) {
      for (auto at = from; at < partition.state.end; ++at) {
        const auto origin = worker::encode_origin({.partition = 0, .offset = at.value()});
        const record::header_view header{worker::origin_header, origin};
        record::batch_builder builder{{}};
        CHECK(builder.add(timestamp_ms{1}, "ada", "1", {&header, 1}).has_value());
        auto batch = builder.build();
        record::assign_offsets(batch, at, leader_epoch{0});
        CHECK(visit(*record::batch_view::parse(batch.view())).has_value());
      }
      return result<void>{};
    };
    CAF_REQUIRE(drop_repeated_forwards(source, groups, scan).has_value());
    return source.topics.at("totals-repartition").partitions[0].state.end.value();
  }

  backup source;
  saved_groups groups;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(forwarded_record_tests, forwarding_actor)

CAF_TEST(records that wait behind a committed forward are kept) {
  commit("payments", 10);
  commit("totals-repartition", 3);
  CAF_CHECK_EQUAL(restored_end(), 10);
}

CAF_TEST(records of later commits are left out) {
  commit("payments", 6);
  commit("totals-repartition", 3);
  CAF_CHECK_EQUAL(restored_end(), 6);
}

CAF_TEST(only the forwarding lane counts as ahead of the committed offset) {
  commit("payments", 2, {.lanes = {{8, 9}, {9, 7}}});
  CAF_CHECK_EQUAL(restored_end(), 7);
}

CAF_TEST(without a commit the actor forwards everything again) { CAF_CHECK_EQUAL(restored_end(), 0); }

CAF_TEST(records whose input is lost are kept) {
  commit("payments", 4);
  source.topics.at("payments").partitions[0].state.end = offset{4};
  CAF_CHECK_EQUAL(restored_end(), 10);
}

CAF_TEST_FIXTURE_SCOPE_END()
