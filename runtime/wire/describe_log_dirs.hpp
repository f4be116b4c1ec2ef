// DescribeLogDirs (key 35), versions 1 to 5.
#pragma once

#include "runtime/wire/message.hpp"

namespace troupe::wire {

struct describe_log_dirs_request {
  static constexpr auto api = api_key::describe_log_dirs;
  static constexpr std::string_view label = "describe_log_dirs_request";

  struct describable_log_dir_topic {
    std::string topic;
    std::vector<std::int32_t> partitions;

    bool operator==(const describable_log_dir_topic&) const = default;
  };

  std::optional<std::vector<describable_log_dir_topic>> topics; // null: all
  bool include_logs = false;                                    ///< only Troupe: the offsets and epochs of each log
  bool include_set_aside = false;                               ///< likewise

  bool operator==(const describe_log_dirs_request&) const = default;
};

template <class F>
void describe(F& f, describe_log_dirs_request& m) {
  f("topics", m.topics);
  f("include_logs", m.include_logs, since(2).tagged(10'000));
  f("include_set_aside", m.include_set_aside, since(2).tagged(10'001));
}

template <class F>
void describe(F& f, describe_log_dirs_request::describable_log_dir_topic& m) {
  f("topic", m.topic);
  f("partitions", m.partitions);
}

struct describe_log_dirs_response {
  static constexpr auto api = api_key::describe_log_dirs;
  static constexpr std::string_view label = "describe_log_dirs_response";

  struct epoch_start {
    std::int32_t leader_epoch = 0;
    std::int64_t start_offset = 0;

    bool operator==(const epoch_start&) const = default;
  };
  struct describe_log_dirs_partition {
    std::int32_t partition_index = 0;
    std::int64_t partition_size = 0;
    std::int64_t offset_lag = 0;
    bool is_future_key = false;
    bool has_log = false; ///< the rest is filled in
    std::int64_t log_start_offset = 0;
    std::int64_t log_end_offset = 0;
    std::vector<epoch_start> epochs{};

    bool operator==(const describe_log_dirs_partition&) const = default;
  };
  struct describe_log_dirs_topic {
    std::string name;
    std::vector<describe_log_dirs_partition> partitions;

    bool operator==(const describe_log_dirs_topic&) const = default;
  };
  struct describe_log_dirs_result {
    std::int16_t error_code = 0;
    std::string log_dir;
    std::vector<describe_log_dirs_topic> topics;
    std::int64_t total_bytes = -1;
    std::int64_t usable_bytes = -1;
    bool is_cordoned = false;
    std::int64_t set_aside_bytes = 0;

    bool operator==(const describe_log_dirs_result&) const = default;
  };

  std::int32_t throttle_time_ms = 0;
  std::int16_t error_code = 0;
  std::vector<describe_log_dirs_result> results;

  bool operator==(const describe_log_dirs_response&) const = default;
};

template <class F>
void describe(F& f, describe_log_dirs_response& m) {
  f("throttle_time_ms", m.throttle_time_ms);
  f("error_code", m.error_code, since(3));
  f("results", m.results);
}

template <class F>
void describe(F& f, describe_log_dirs_response::describe_log_dirs_result& m) {
  f("error_code", m.error_code);
  f("log_dir", m.log_dir);
  f("topics", m.topics);
  f("total_bytes", m.total_bytes, since(4));
  f("usable_bytes", m.usable_bytes, since(4));
  f("is_cordoned", m.is_cordoned, since(5));
  f("set_aside_bytes", m.set_aside_bytes, since(2).tagged(10'000));
}

template <class F>
void describe(F& f, describe_log_dirs_response::describe_log_dirs_topic& m) {
  f("name", m.name);
  f("partitions", m.partitions);
}

template <class F>
void describe(F& f, describe_log_dirs_response::describe_log_dirs_partition& m) {
  f("partition_index", m.partition_index);
  f("partition_size", m.partition_size);
  f("offset_lag", m.offset_lag);
  f("is_future_key", m.is_future_key);
  f("has_log", m.has_log, since(2).tagged(10'000));
  f("log_start_offset", m.log_start_offset, since(2).tagged(10'001));
  f("log_end_offset", m.log_end_offset, since(2).tagged(10'002));
  f("epochs", m.epochs, since(2).tagged(10'003));
}

template <class F>
void describe(F& f, describe_log_dirs_response::epoch_start& m) {
  f("leader_epoch", m.leader_epoch);
  f("start_offset", m.start_offset);
}

} // namespace troupe::wire
