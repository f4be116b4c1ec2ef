// troupe consume --queue: reads as a member of a share group, on the command's own thread.
#pragma once

#include "cli/consume/record_reader.hpp"

#include <troupe/share_types.hpp>

namespace troupe::command {

class job_pool;

struct queue_read_options {
  read_options reading;    ///< has a group. An `until` means the current end
  bool sets_start = false; ///< `reading.from` applies instead of the group's share.auto.offset.reset
  client::acknowledge_type verdict = client::acknowledge_type::accept;
  /// How many more records to acquire; 0 ends the reading.
  std::function<std::uint64_t()> wanted;
  /// Returns how many of the records it has written. Only those get the verdict.
  std::function<std::size_t(const std::vector<client::acquired_record>&)> on_records;
  record_reader::warning_sink on_warning;
  job_pool* jobs = nullptr;      ///< if on_records adds them to a pool, which then gives the verdicts
  bool runs_in_parallel = false; ///< that pool may run several jobs at a time
};

enum class queue_end : std::uint8_t {
  normal,
  without_progress, ///< it was to run the jobs up to the end, has finished none, and some are still in the queue
};

result<queue_end> read_queue(admin_client& admin, const queue_read_options& options);

} // namespace troupe::command
