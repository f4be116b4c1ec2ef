#include "runtime/record/transaction_marker.hpp"

#include "runtime/base/cursor.hpp"
#include "runtime/record/batch_view.hpp"
#include "runtime/record/builder.hpp"
#include "runtime/record/record_view.hpp"
#include <troupe/check.hpp>

#include <array>

namespace troupe::record {

namespace {

constexpr std::int16_t abort_marker_type = 0;
constexpr std::int16_t commit_marker_type = 1;
constexpr std::size_t marker_version_bytes = 2;
constexpr std::size_t marker_key_bytes = 4;
constexpr std::size_t marker_value_bytes = 6;

} // namespace

bytes build_marker(const transaction_marker& marker, timestamp_ms now) {
  std::array<char, marker_key_bytes> key{};
  std::array<char, marker_value_bytes> value{};
  store_be(key.data() + marker_version_bytes, marker.commits ? commit_marker_type : abort_marker_type);
  store_be(value.data() + marker_version_bytes, marker.coordinator_epoch);
  batch_options options;
  options.producer_id = marker.producer;
  options.producer_epoch = marker.epoch;
  options.is_transactional = options.is_control = true;
  batch_builder builder{options};
  auto added = builder.add(now, std::string_view{key.data(), key.size()}, std::string_view{value.data(), value.size()});
  CHECK(added.has_value(), "a marker fits into a batch");
  return builder.build();
}

std::optional<transaction_marker> marker_of(const batch_view& batch) {
  if (!batch.is_control() || !batch.has_producer_id())
    return std::nullopt;
  decompression_budget budget;
  auto records = batch_records::open(batch, budget);
  auto first = records ? records->next() : std::nullopt;
  if (!first || first->key.value_or("").size() < marker_key_bytes
      || first->value.value_or("").size() < marker_value_bytes)
    return std::nullopt;
  auto type = load_be<std::int16_t>(first->key->data() + marker_version_bytes);
  if (type != abort_marker_type && type != commit_marker_type)
    return std::nullopt;
  return transaction_marker{batch.producer_id(), batch.producer_epoch(), type == commit_marker_type,
                            load_be<std::int32_t>(first->value->data() + marker_version_bytes)};
}

} // namespace troupe::record
