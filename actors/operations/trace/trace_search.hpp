// Finds records without an index of them, at a cost that does not grow with the size of a topic.
//
// A record names its cause, but not its effects. Each partition of an output is searched for them at these places:
//
//     where the time index puts the cause's timestamp     for an actor that keeps up, or passes the time on
//     at its end                                          for a recent repair or reset
//     where a binary search puts the cause's offset       for a backlog, and for timers, calls and windows
//
// The last works because an actor's outputs of one kind follow the order of their causes, or nearly so.
#pragma once

#include "actors/operations/trace/trace_logs.hpp"

#include <set>

namespace troupe::operations {

struct search_outcome {
  std::vector<traced_record> records{}; ///< by partition and offset; at most search_limits::records_max
  std::size_t count = 0;                ///< of all that were found
  bool is_complete = true;              ///< no place where one could be was left out
};

struct search_limits {
  std::int64_t span = 0; ///< the offsets to read at each place
  std::size_t records_max = 0;
};

/// The records of `topic` that name `cause`, or a window of one of `readers` with its key and its timestamp.
result<search_outcome> find_effects(trace_logs& logs, const std::string& topic, const traced_record& cause,
                                    const std::set<std::string>& readers, const search_limits& limits);

/// The records of `topic` with the window's key and a timestamp in its range.
result<search_outcome> find_window_records(trace_logs& logs, const std::string& topic,
                                           const worker::window_range& window, const search_limits& limits);

/// The key's last record with a timestamp up to `time_ms`. It looks back over `span` offsets of each partition.
result<std::optional<traced_record>> find_by_key(trace_logs& logs, const std::string& topic, std::string_view key,
                                                 std::optional<std::int64_t> time_ms, std::int64_t span);

} // namespace troupe::operations
