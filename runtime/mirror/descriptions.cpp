#include "runtime/mirror/descriptions.hpp"

#include "runtime/metadata/link_queries.hpp"
#include "runtime/metadata/link_state.hpp"

#include <set>

namespace troupe::mirror {

namespace {

wire::described_mirror describe_mirror(const link_knowledge& broker, const metadata::topic& topic,
                                       const link_board::partition_reports& reports) {
  const auto& mirror = *topic.mirror;
  auto options = broker.defaults.resolve(topic.configs, broker.image.overrides_of(broker.self));
  wire::described_mirror described{topic.name,
                                   topic.id,
                                   mirror.link,
                                   static_cast<std::int8_t>(mirror.state),
                                   mirror.source_cluster_id,
                                   mirror.source_topic,
                                   metadata::can_truncate(topic, options)};
  partition_id id{0};
  for (const auto& one : topic.partitions) {
    const auto& progress = *one.mirror;
    described.partitions.push_back({one.leader.value(), static_cast<std::int8_t>(progress.failure.fault),
                                    progress.failure.from.value(), progress.failure.until.value(),
                                    progress.promoted_at.value(), progress.promoted_source_epoch.value()});
    if (auto report = reports.find({topic.id, id}); one.leader == broker.self && report != reports.end())
      described.partitions.back().report = report->second;
    else if (one.leader == broker.self && topic.is_mirror())
      described.partitions.back().report = {.is_unchecked = true};
    ++id;
  }
  return described;
}

} // namespace

wire::describe_links_response describe_links(const link_knowledge& broker,
                                             const wire::describe_links_request& request) {
  wire::describe_links_response response;
  response.metadata_version = static_cast<std::int64_t>(broker.image.version().value());
  auto reports = broker.board.partitions();
  if (request.topics) {
    for (const auto& name : std::set<std::string>{request.topics->begin(), request.topics->end()})
      if (const auto* topic = broker.image.find_topic(name); topic && topic->mirror)
        response.topics.push_back(describe_mirror(broker, *topic, reports[topic->mirror->link]));
    return response;
  }
  for (const auto& [name, link] : broker.image.links()) {
    if (request.name && *request.name != name)
      continue;
    auto coordinator = metadata::coordinator_of_link(broker.image, name);
    response.links.push_back({name, convert_settings<wire::link_settings_fields>(link->settings),
                              link->source.cluster_id, link->is_paused, link->is_promoted, coordinator.value()});
    response.links.back().rewinds_groups = true;
    if (coordinator == broker.self)
      response.links.back().sync = broker.board.sync_of(name, broker.now_ms);
    for (const auto& topic : metadata::topics_of_link(broker.image, name))
      response.topics.push_back(describe_mirror(broker, *topic, reports[name]));
  }
  return response;
}

} // namespace troupe::mirror
