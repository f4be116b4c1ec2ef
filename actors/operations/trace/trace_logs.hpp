// The reads of one trace: committed records by offset, with the user's own permissions.
#pragma once

#include "actors/operations/link/log_reader.hpp"
#include "runtime/worker/causes/cause.hpp"

#include <functional>
#include <map>

namespace troupe::operations {

/// The offsets [from, to) of one partition.
struct log_span {
  std::int64_t from = 0;
  std::int64_t to = 0;

  std::int64_t size() const noexcept { return std::max<std::int64_t>(to - from, 0); }
  log_span within(const log_span& outer) const { return {std::max(from, outer.from), std::min(to, outer.to)}; }
};

struct traced_record {
  /// Of a value.
  static constexpr std::size_t kept_bytes = 1'024;

  worker::cause_position position{};
  std::optional<std::string> key{};   ///< whole
  std::optional<std::string> value{}; ///< its first kept_bytes
  std::size_t value_bytes = 0;
  std::optional<worker::cause> cause{}; ///< empty: no actor has named one
  bool is_repeat = false;
};

/// That of its last header troupe.cause, if that is well-formed.
std::optional<worker::cause> cause_of(const client::received_record& record);
bool is_repeat(const client::received_record& record);
traced_record to_traced(const std::string& topic, std::int32_t partition, const client::received_record& record);

class trace_logs {
public:
  using spans = std::map<std::int32_t, log_span>;
  /// Returns whether to go on.
  using visitor = std::function<bool(const client::received_record&)>;

  /// Once `has_time` returns false, each further fetch fails.
  trace_logs(admin_client& admin, std::function<bool()> has_time) : admin_(admin), has_time_(std::move(has_time)) {}

  /// What each partition holds, as of the first call for the topic.
  result<spans> spans_of(const std::string& topic);
  /// For each partition, the first offset with this timestamp or a later one, or else its end.
  result<std::map<std::int32_t, std::int64_t>> offsets_at(const std::string& topic, std::int64_t time_ms);
  /// Error not_found: its detail says why the record is not there. The other partitions need not be available.
  result<traced_record> read_one(const std::string& topic, std::int32_t partition, std::int64_t record_offset);
  result<void> scan(const std::string& topic, std::int32_t partition, log_span span, const visitor& visit);

  std::uint64_t fetched_records() const noexcept { return fetched_records_; }

private:
  using partition_key = std::pair<std::string, std::int32_t>;

  result<admin_client::topic_info> topic_of(const std::string& name);
  result<cluster_log_reader> reader_of(const std::string& topic, std::int32_t partition);
  /// One that begins at or before `from`. It is valid until the next call.
  result<const log_chunk*> chunk_at(const std::string& topic, std::int32_t partition, std::int64_t from);

  admin_client& admin_;
  std::function<bool()> has_time_;
  std::map<std::string, admin_client::topic_info> topics_;
  std::map<std::string, spans> spans_;
  /// By first offset. The searches for the records of one chain read much the same places.
  std::map<partition_key, std::map<std::int64_t, log_chunk>> chunks_;
  std::size_t chunk_bytes_ = 0;
  std::uint64_t fetched_records_ = 0;
};

} // namespace troupe::operations
