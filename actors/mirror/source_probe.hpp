// Logs in to a link's source before the link is stored, so that a wrong address or login fails at once.
#pragma once

#include "actors/mirror/cluster_requests.hpp"
#include "runtime/metadata/link_state.hpp"

namespace troupe::mirror {

class source_probe {
public:
  using completion = std::function<void(result<metadata::link_source>)>;

  /// `done` runs in `owner`, and may destroy the probe. Its error is invalid_config, with the cause.
  source_probe(caf::actor_addr owner, const link_environment& environment, const metadata::link_settings& settings,
               completion done);

private:
  void read_metadata();
  void reach_brokers(const wire::metadata_response& cluster);
  void refuse(const error& why);

  cluster_requests source_;
  std::string subject_; ///< of error messages
  bool has_login_;
  completion done_;
  metadata::link_source found_;
  std::size_t untried_ = 0;
};

} // namespace troupe::mirror
