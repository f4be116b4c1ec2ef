// The coordinators of groups, which begin when partitions can be reached.
#include "actors/node/node_supervisor.hpp"

namespace troupe {

namespace {

coordinator::group_settings group_settings_of(const config::node_options& options) {
  coordinator::group_settings settings;
  settings.initial_rebalance_delay_ms = options.group_initial_rebalance_delay_ms;
  settings.min_session_timeout_ms = options.group_min_session_timeout_ms;
  settings.max_session_timeout_ms = options.group_max_session_timeout_ms;
  settings.max_size = static_cast<std::size_t>(options.group_max_size);
  settings.offset_metadata_max_bytes = static_cast<std::size_t>(options.offset_metadata_max_bytes);
  settings.offsets_retention_ms = options.offsets_retention_minutes * std::int64_t{60'000};
  settings.offsets_retention_check_interval_ms = options.offsets_retention_check_interval_ms;
  return settings;
}

} // namespace

caf::strong_actor_ptr node_supervisor_state::start_coordinators() {
  auto& options = parts_->options;
  coordinator_host_settings settings;
  settings.controller = controller_;
  settings.partitions = manager_;
  settings.cache = cache_;
  settings.groups = group_settings_of(options);
  settings.topic_partitions = options.offsets_topic_num_partitions;
  settings.topic_replicas = options.offsets_topic_replication_factor;
  settings.requires_all_replicas = options.offsets_topic_replication_factor_is_set
                                   || settings.topic_replicas != config::replicas_by_default; // by a program
  settings.seed = parts_->ports.seed ^ incarnation_.value();
  settings.clock = parts_->ports.clock;
  if (gate_)
    settings.lease = lease_;
  settings.metrics = coordinator_metrics_;
  settings.supervision = parts_->watch.supervision;
  auto host = self_->spawn(coordinator_host, std::move(settings));
  coordinators_ = host;
  return caf::actor_cast<caf::strong_actor_ptr>(host);
}

void node_supervisor_state::pass_on(group_request& request) {
  if (coordinators_)
    self_->send(coordinators_, std::move(request));
}

} // namespace troupe
