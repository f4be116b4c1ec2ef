// Builds the copies of failed records for a dead-letter topic.
#pragma once

#include "runtime/share/acquisition.hpp"
#include "runtime/share/job_errors.hpp"

namespace troupe::share {

struct letter_format {
  bool has_record = true; ///< false: only the headers that name the record
  bool has_kafka_messages = false;
};

/// Goes into the headers of each copy.
struct letter_origin {
  std::string group;
  std::string topic;
  partition_id partition;
  letter_format format = {};
};

struct dead_letters {
  bytes batch; ///< empty if compaction has removed all of them
  std::int32_t count = 0;
  std::vector<offset_run> covered;
};

/// Copies the dead records of `batches` until the copies have `max_bytes`, and at least one. Errors: a batch is
/// damaged.
result<dead_letters> copy_dead_records(const delivery_window& window, std::span<const data_batch> batches,
                                       const letter_origin& origin, std::size_t max_bytes, timestamp_ms now,
                                       const window_context& context, const job_errors& errors);

} // namespace troupe::share
