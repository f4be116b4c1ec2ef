// Reads groups and log offsets from either cluster of a link, as part of a request_stage.
#pragma once

#include "actors/mirror/request_stage.hpp"
#include "runtime/metadata/link_settings.hpp"
#include "runtime/mirror/source_survey.hpp"

namespace troupe::mirror {

/// Partitions by their leaders.
using partitions_by_broker = std::map<node_id, std::vector<named_partition>>;

/// The results must outlive the stage. What cannot be read is left out, and described to `problem`.
struct cluster_reader {
  request_stage& stage;
  cluster_requests& cluster;
  std::function<void(const std::string& what, const error& why)> problem;

  /// `per_request`: for how many groups one OffsetFetch may ask.
  void read_groups(node_id broker, const metadata::name_filter& filter, std::size_t per_request,
                   group_table& into) const;
  /// Asks the coordinator of a group that is in the table already.
  void read_group(const std::string& name, group_table& into) const;
  enum class bound : std::uint8_t { start, stable, end };
  void read_bounds(const partitions_by_broker& partitions, bound which, offset_table& into) const;

private:
  void read_offsets(const client::destination& to, const std::vector<std::string>& groups, group_table& into) const;
  void read_share_offsets(const client::destination& to, const std::string& group, group_table& into) const;
};

} // namespace troupe::mirror
