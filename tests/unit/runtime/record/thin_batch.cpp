#define CAF_SUITE thin_batch
#include "caf/test/unit_test.hpp"

#include "runtime/record/thin_batch.hpp"
#include "tests/unit/runtime/record/support.hpp"

using namespace record_test;

namespace {

std::string keys_of(const batch_view& batch) {
  decompression_budget budget;
  auto records = batch_records::open(batch, budget);
  CAF_REQUIRE(records);
  std::string keys;
  while (auto next = records->next())
    keys += std::to_string(records->offset_of(*next).value()) + std::string{next->key.value_or("-")} + " ";
  CAF_CHECK(records->ok());
  return keys;
}

/// Offsets 100 to 104, keys a to e, times 50, 40, 30, 20, 10.
bytes five(compression codec, timestamp_type stamps = timestamp_type::create_time) {
  batch_options options;
  options.base_offset = offset{100};
  options.epoch = leader_epoch{3};
  options.compression = codec;
  options.timestamps = stamps;
  options.producer_id = producer_id{9};
  options.producer_epoch = producer_epoch{1};
  options.base_sequence = 70;
  batch_builder builder{options};
  for (int i = 0; i < 5; ++i)
    CAF_REQUIRE(builder.add(timestamp_ms{50 - 10 * i}, std::string(1, static_cast<char>('a' + i)), "value"));
  return builder.build();
}

} // namespace

CAF_TEST(what is kept stays where and as it was) {
  for (auto codec : all_codecs) {
    auto whole = five(codec);
    auto view = *batch_view::parse(whole.view());
    auto thin = thin_batch(view, [](auto& r, offset at) { return r.key == "b" || at == offset{103}; });
    CAF_REQUIRE(thin);
    CAF_CHECK_EQUAL(thin->record_count, 2);
    auto left = *batch_view::parse(thin->data.view());
    CAF_CHECK(left.crc_ok());
    CAF_CHECK_EQUAL(keys_of(left), "101b 103d ");
    CAF_CHECK_EQUAL(left.max_timestamp().value(), 40);
    CAF_CHECK(left.compression() == codec);
    CAF_CHECK(left.last_offset() == view.last_offset() && left.last_sequence() == view.last_sequence());
    CAF_CHECK(left.partition_leader_epoch() == view.partition_leader_epoch());
  }
}

CAF_TEST(with all or none of its records there is no new batch) {
  auto whole = five(compression::zstd);
  auto view = *batch_view::parse(whole.view());
  auto all = thin_batch(view, [](auto&, offset) { return true; });
  CAF_CHECK(all && all->record_count == 5 && all->data.empty());
  auto none = thin_batch(view, [](auto&, offset) { return false; });
  CAF_CHECK(none && none->record_count == 0 && none->data.empty());
}

CAF_TEST(a time that the broker gave stays that of all records) {
  auto whole = five(compression::none, timestamp_type::log_append_time);
  auto view = *batch_view::parse(whole.view());
  auto thin = thin_batch(view, [](auto&, offset at) { return at == offset{104}; });
  CAF_REQUIRE(thin);
  CAF_CHECK(batch_view::parse(thin->data.view())->max_timestamp() == view.max_timestamp());
}

CAF_TEST(a damaged batch is refused) {
  auto whole = five(compression::none);
  whole.mutable_data()[position::records] = 120; // the first record's length
  CAF_CHECK(!thin_batch(*batch_view::parse(whole.view()), [](auto&, offset) { return false; }));
  auto packed = five(compression::lz4);
  packed.mutable_data()[position::records + 9] ^= 1;
  CAF_CHECK(!thin_batch(*batch_view::parse(packed.view()), [](auto&, offset) { return false; }));
}

CAF_TEST(batches without records) {
  auto whole = five(compression::gzip);
  auto view = *batch_view::parse(whole.view());
  auto emptied = without_records(view);
  auto left = *batch_view::parse(emptied.view());
  CAF_CHECK(left.crc_ok() && keys_of(left).empty());
  CAF_CHECK(left.producer_id() == view.producer_id() && left.last_sequence() == view.last_sequence());
  CAF_CHECK(left.last_offset() == view.last_offset() && left.max_timestamp() == no_timestamp);
  auto nothing = empty_batch(offset{5}, offset{3'000'000}, leader_epoch{8});
  auto said = *batch_view::parse(nothing.view());
  CAF_CHECK(said.crc_ok() && keys_of(said).empty() && !said.has_producer_id() && said.base_sequence() == -1);
  CAF_CHECK(said.base_offset() == offset{5} && said.last_offset() == offset{3'000'000});
  CAF_CHECK(said.partition_leader_epoch() == leader_epoch{8});
}
