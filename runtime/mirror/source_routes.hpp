// Which broker of the source leads each partition, and when to ask for that again.
#pragma once

#include "runtime/metadata/image.hpp"
#include "runtime/wire/metadata.hpp"

#include <set>

namespace troupe::mirror {

struct source_route {
  node_id leader = metadata::no_leader;
  leader_epoch epoch = no_leader_epoch;
  std::string problem{}; ///< why there is no leader; empty before the first response
};

/// Empty if the source has the expected cluster id.
std::string another_cluster_problem(const wire::metadata_response& source, const std::string& expected);

class source_routes {
public:
  /// There is no leader unless the cluster and the topic are the ones that the mirror was made from.
  source_route route_of(const metadata::topic& mirror, partition_id partition) const;

  /// A route is missing or wrong. Repeated calls ask less and less often.
  void refresh() { is_doubted_ = true; }
  bool is_due(std::int64_t now_ms) const;
  wire::metadata_request request(const std::set<std::string>& topics);
  void on_response(const result<wire::metadata_response>& response, std::int64_t now_ms);

private:
  struct source_topic {
    std::int16_t error_code = 0;
    topic_id id;
    std::map<partition_id, source_route> partitions{};
  };

  std::optional<wire::metadata_response> cluster_; ///< without its topics
  std::map<std::string, source_topic> topics_;
  std::string problem_;
  bool is_asking_ = false;
  bool is_doubted_ = false;
  std::int64_t answered_ms_ = INT64_MIN / 2;
  std::int64_t pause_ms_ = 0;
};

} // namespace troupe::mirror
