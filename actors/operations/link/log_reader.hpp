// Reads one partition of a cluster with plain Fetch requests, without a group and without reading ahead.
#pragma once

#include <troupe/admin.hpp>
#include <troupe/record_batch.hpp>

namespace troupe::operations {

struct log_bounds {
  offset start{0};
  offset stable{0}; ///< the last stable offset
  offset end{0};    ///< the high watermark

  offset readable_end(bool read_committed) const { return read_committed ? stable : end; }
  bool operator==(const log_bounds&) const = default;
};

/// A stored batch of a transaction.
struct transactional_batch {
  enum class role : std::uint8_t { first_of_epoch, records, commit, abort };

  producer_id producer;
  role what = role::records;
  offset from{0};
  offset until{0};
};

struct log_chunk {
  std::vector<client::record_batch> batches{};
  offset next{0};         ///< where to continue; above the fetch offset unless that is the readable end
  offset readable_end{0}; ///< at the time of the fetch
  bool has_transactions = false;
  std::vector<transactional_batch> transactional{}; ///< those that begin from the fetch offset up to `next`
};

class log_reader {
public:
  virtual ~log_reader() = default;

  virtual result<log_bounds> bounds() = 0;
  /// Errors include offset_out_of_range, and wrong_format for message formats 0 and 1.
  virtual result<log_chunk> read(offset from, bool read_committed) = 0;
};

class cluster_log_reader final : public log_reader {
public:
  /// `topic` has only the partition to read. A fetch returns about `fetch_bytes`, and at least one batch.
  cluster_log_reader(const admin_client& cluster, admin_client::topic_info topic, std::int32_t fetch_bytes);

  result<log_bounds> bounds() override;
  result<log_chunk> read(offset from, bool read_committed) override;
  /// The first offset with this timestamp or a later one, or no_offset.
  result<offset> offset_at(timestamp_ms time, bool read_committed = false);
  /// Later fetches go to that broker, whoever leads.
  void read_only_from(std::int32_t broker) { replica_ = broker; }

private:
  admin_client admin_;
  admin_client::topic_info topic_;
  std::int32_t fetch_bytes_;
  std::optional<std::int32_t> replica_;
};

/// The topic with only its partition at this index.
inline admin_client::topic_info single_partition(const admin_client::topic_info& topic, std::size_t index) {
  return {topic.name, topic.id, topic.is_internal, {topic.partitions.at(index)}};
}

} // namespace troupe::operations
