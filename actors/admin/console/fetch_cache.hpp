// The batches that an export has fetched. Each page reads every partition, but returns only a few records of each.
#pragma once

#include <troupe/record_batch.hpp>

#include <chrono>
#include <functional>
#include <map>
#include <mutex>

namespace troupe::admin {

/// Thread-safe.
class fetch_cache {
public:
  using batch_list = std::vector<client::record_batch>;
  using fetcher = std::function<result<batch_list>(std::size_t max_bytes)>;

  /// The first batch may begin before `from`. `key` names the reader and the partition.
  result<batch_list> read(const std::string& key, offset from, std::size_t max_bytes, const fetcher& fetch);
  void clear();

private:
  struct entry {
    offset from; ///< the log has no record between this and the batch
    client::record_batch batch;
  };

  std::mutex mutex_;
  std::map<std::string, std::map<offset, entry>> entries_; ///< by key and next offset
  std::size_t size_bytes_ = 0;
  std::chrono::steady_clock::time_point expiry_;
};

} // namespace troupe::admin
