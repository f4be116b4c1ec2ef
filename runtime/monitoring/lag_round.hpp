// One measurement of the lag of a coordinator's groups: the Kafka requests to send, and the sum of their responses.
//
// Commits are read before end offsets, so the lag is never understated.
#pragma once

#include "runtime/metadata/image.hpp"
#include "runtime/metrics/group_table.hpp"
#include "runtime/wire/list_groups.hpp"
#include "runtime/wire/list_offsets.hpp"
#include "runtime/wire/offset_fetch.hpp"
#include "runtime/wire/share_group_offsets.hpp"

namespace troupe::monitoring {

class lag_round {
public:
  static constexpr std::size_t groups_per_request = 100;
  /// The last version that names topics.
  static constexpr wire::api_version offset_fetch_version = 9;

  explicit lag_round(const wire::list_groups_response& listed);

  /// For the coordinator, until there are no more.
  std::optional<wire::offset_fetch_request> next_offset_fetch();
  std::optional<wire::describe_share_group_offsets_request> next_share_query();
  /// After those: one request for each leader of a partition with a commit. First the starts, then the ends.
  std::map<node_id, wire::list_offsets_request> start_offset_requests(const metadata::metadata_image& image) const;
  std::map<node_id, wire::list_offsets_request> end_offset_requests(const metadata::metadata_image& image) const;

  void add(const wire::offset_fetch_response& response);
  void add(const wire::describe_share_group_offsets_response& response);
  /// Deleted records are no lag.
  void add_starts(const wire::list_offsets_response& response);
  void add(const wire::list_offsets_response& response);

  metrics::group_samples finish(timestamp_ms now) &&;

private:
  struct commit {
    metrics::topic_lag* sum; ///< in samples_
    std::int64_t position;
  };

  std::unique_ptr<metrics::group_samples> samples_ = std::make_unique<metrics::group_samples>();
  std::vector<std::string> consumer_groups_; ///< not requested yet
  std::vector<std::string> share_groups_;
  std::map<std::pair<std::string, std::int32_t>, std::vector<commit>> awaiting_end_;
};

} // namespace troupe::monitoring
