// Finds one page of a topic's records, oldest or newest first. It keeps no state between pages: the offset ranges that
// remain are the cursor, so paging returns every match exactly once and each partition in offset order.
#pragma once

#include "actors/admin/shown_record.hpp"

#include <functional>
#include <map>
#include <troupe/record_batch.hpp>

namespace troupe::admin {

/// [from, to)
struct offset_range {
  offset from;
  offset to;

  bool empty() const { return from >= to; }
};

using partition_ranges = std::map<partition_id, offset_range>;

struct record_query {
  /// Returns batches from the offset on. They may overlap, if they come from different fetches.
  std::function<result<std::vector<client::record_batch>>(partition_id, offset)> fetch{};
  std::function<bool(const client::received_record&)> matches{};
  /// Optional: adds to what is shown of the record that has just matched.
  std::function<void(const client::received_record&, shown_record&)> annotate{};
  /// The part of the time budget that has been used. Partitions share it evenly; from 2 on, none is started.
  std::function<double()> time_used{};
  bool newest_first = false;
  std::size_t limit = 50;
  std::size_t shown_max_bytes = 1'024; ///< of a key, a value or a header
  std::size_t headers_max = 16;
};

struct record_page {
  std::vector<shown_record> records; ///< partitions are merged by timestamp
  partition_ranges remaining;
  std::map<partition_id, error> errors;
};

record_page search_records(const record_query& query, const partition_ranges& ranges);

} // namespace troupe::admin
