// Batches as a source cluster stores them.
#pragma once

#include "runtime/record/transaction_marker.hpp"
#include "tests/unit/runtime/record/support.hpp"

namespace troupe::mirror {

inline std::string source_batch(std::int64_t base, int count, int epoch = 0, std::int64_t producer = -1,
                                bool is_transactional = false) {
  record::batch_options options;
  options.base_offset = offset{base};
  options.epoch = leader_epoch{epoch};
  options.producer_id = producer_id{producer};
  options.is_transactional = is_transactional;
  return record_test::small_batch(count, options);
}

inline std::string source_marker(std::int64_t at, producer_id producer, bool commits) {
  auto marker = record::build_marker({producer, producer_epoch{0}, commits, 7}, timestamp_ms{1});
  record::assign_offsets(marker, offset{at}, leader_epoch{0});
  return std::string{marker.view()};
}

/// "0-4:gap 5-7:data 8-8:abort"
inline std::string shape_of(const std::vector<bytes>& batches) {
  std::string text;
  for (const auto& data : batches) {
    auto batch = record::batch_view::parse(data.view()).value();
    std::string kind = batch.record_count() == 0 ? "gap" : "data";
    if (auto marker = record::marker_of(batch))
      kind = marker->commits ? "commit" : "abort";
    text += (text.empty() ? "" : " ") + std::to_string(batch.base_offset().value()) + "-"
            + std::to_string(batch.last_offset().value()) + ":" + (batch.crc_ok() ? kind : "corrupt");
  }
  return text;
}

} // namespace troupe::mirror
