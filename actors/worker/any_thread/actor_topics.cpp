#include "actors/worker/any_thread/actor_topics.hpp"

#include "actors/worker/any_thread/actor_request.hpp"
#include "actors/worker/any_thread/topology_view.hpp"
#include "runtime/client/broker_errors.hpp"
#include "runtime/metadata/topic_owner.hpp"
#include "runtime/wire/create_partitions.hpp"
#include "runtime/wire/create_topics.hpp"
#include "runtime/wire/error_code.hpp"

namespace troupe::worker {

namespace {

constexpr std::int32_t changelog_request_timeout_ms = 10'000;
/// The active segment is never compacted, and a restore has to read it.
constexpr std::size_t changelog_segment_bytes = 32 * limits::mib;
constexpr std::chrono::milliseconds failed_topic_retention = std::chrono::days{30};

/// `raced` means that another node was faster.
template <class Results>
std::string refusal_in(const Results& results, wire::error_code raced) {
  for (const auto& one : results)
    if (auto code = wire::error_code{one.error_code}; code != wire::error_code::none && code != raced)
      return client::broker_error(one.error_code, one.error_message).detail;
  return {};
}

std::optional<changelog_shape> missing_repartition(const placed_settings& actor, const metadata::metadata_image& image,
                                                   changelog_shape shape) {
  const auto* topic = actor.has_repartition_topic() ? image.find_topic(actor.definition.inputs.back()) : nullptr;
  if (!actor.has_repartition_topic() || (topic && std::ssize(topic->partitions) >= shape.partitions))
    return std::nullopt;
  shape.exists = topic != nullptr;
  shape.is_repartition = true;
  return shape;
}

/// Apache Kafka and older releases refuse the owner, which is the last config, so it tries again without that.
void send_creation(caf::event_based_actor* self, const std::shared_ptr<const cluster_access>& cluster,
                   wire::create_topics_request request, const std::function<void(const std::string&)>& report) {
  auto on_response = [=](const result<wire::create_topics_response>& response) {
    if (!response)
      return report(response.error().message());
    const auto refuses_config = std::ranges::any_of(response->topics, [](const auto& one) {
      return wire::error_code{one.error_code} == wire::error_code::invalid_config;
    });
    if (!refuses_config || request.topics.front().configs.back().name != metadata::owner_key)
      return report(refusal_in(response->topics, wire::error_code::topic_already_exists));
    auto without_owner = request;
    without_owner.topics.front().configs.pop_back();
    send_creation(self, cluster, std::move(without_owner), report);
  };
  request_in<wire::create_topics_response>(self, *cluster, client::destination::any_broker(), std::move(request), {},
                                           on_response);
}

} // namespace

std::map<std::string, std::string> any_timestamp_configs() {
  return {{"message.timestamp.before.max.ms", std::to_string(no_timestamp_limit_ms)},
          {"message.timestamp.after.max.ms", std::to_string(no_timestamp_limit_ms)}};
}

std::map<std::string, std::string> repartition_configs() {
  auto configs = any_timestamp_configs();
  configs.insert({{"cleanup.policy", "delete"},
                  {"segment.bytes", std::to_string(changelog_segment_bytes)},
                  {"max.message.bytes", std::to_string(changelog_segment_bytes)},
                  {"retention.ms", "-1"},
                  {"retention.bytes", "-1"},
                  {"message.timestamp.type", "CreateTime"}});
  return configs;
}

topic_scope topics_of(const placed_settings& actor) {
  const auto& definition = actor.definition;
  auto all = topic_scope::none();
  for (const auto* names : {&definition.inputs, &definition.tables, &definition.outputs})
    all.add(topic_scope::of(*names));
  if (!definition.dead_letter_topic.empty())
    all.names->insert(definition.dead_letter_topic);
  if (actor.node || actor.has_changelog()) // elsewhere, a missing topic causes polling and may be audited
    all.names->insert(metadata::changelog_topic(definition.name));
  if (actor.node || actor.is_keyed())
    all.names->insert(metadata::repartition_topic(definition.name));
  if (actor.node && !definition.is_queue() && !definition.inputs.empty())
    all.names->insert(metadata::owned_topic(definition.name, metadata::topic_role::replay));
  return all;
}

std::int32_t partition_count(const metadata::metadata_image& image, const std::string& topic) {
  const auto* found = image.find_topic(topic);
  return found != nullptr ? static_cast<std::int32_t>(found->partitions.size()) : 0;
}

bool names_repartition_topic(const metadata::actor_definition& actor) {
  return metadata::names_topic(actor, metadata::repartition_topic(actor.name));
}

bool should_start_forwarding(const placed_settings& actor, const changelog_shape& changelog) {
  return actor.is_keyed() && !names_repartition_topic(actor.definition) && !actor.has_repartition_topic()
         && !changelog.exists && changelog.partitions > 1;
}

error rescale_needed(const placed_settings& actor, std::int32_t instances) {
  auto text = "its keys are not yet divided among " + std::to_string(instances) + " instances: ";
  if (!actor.is_keyed() && !actor.node) // a job forwards records only if its type says so
    text += "give its type key_of(), and ";
  text += "run `troupe actor rescale " + actor.definition.name + "`";
  if (!actor.is_keyed())
    text += "; if its state does not belong to the keys of its records, add --in-place";
  return {errc::invalid_partitions, std::move(text)};
}

result<std::optional<changelog_shape>> missing_changelog(const placed_settings& actor,
                                                         const metadata::metadata_image& image) {
  const auto& definition = actor.definition;
  if (image.broker_count() == 0)
    return fail(errc::timed_out, "no broker of the cluster has responded");
  changelog_shape shape;
  std::vector<std::string> dead_letters(!definition.dead_letter_topic.empty(), definition.dead_letter_topic);
  for (const auto* names : {&definition.inputs, &definition.tables, &definition.outputs, &std::as_const(dead_letters)})
    for (const auto& name : *names) {
      if (actor.has_repartition_topic() && &name == &definition.inputs.back())
        continue;
      const auto* topic = image.find_topic(name);
      if (!topic || topic->partitions.empty())
        return fail(errc::unknown_topic_or_partition,
                    "topic '" + name + "' does not exist, or is not authorized for "
                        + (definition.principal.empty() ? "the node's native_principal (by default User:native)"
                                                        : definition.principal));
      auto replicas = static_cast<std::int16_t>(topic->partitions.front().replication_factor());
      shape.replication_factor = std::max(shape.replication_factor, replicas);
      if (names == &definition.inputs && !actor.is_singleton())
        shape.partitions = std::max(shape.partitions, static_cast<std::int32_t>(topic->partitions.size()));
    }
  const auto* changelog = image.find_topic(metadata::changelog_topic(definition.name));
  auto partitions = changelog ? static_cast<std::int32_t>(changelog->partitions.size()) : 0;
  // A rescale gives the repartition topic its partitions last, so an interrupted one shows here too.
  const auto is_users = !actor.has_repartition_topic() && names_repartition_topic(definition);
  const auto homes = is_users ? 0 : partition_count(image, metadata::repartition_topic(definition.name));
  if (actor.is_keyed() && partitions > 0 && (partitions < shape.partitions || (homes > 0 && homes < partitions)))
    return std::unexpected<error>(rescale_needed(actor, std::max(partitions, shape.partitions)));
  if (!actor.has_changelog() || partitions == shape.partitions)
    return missing_repartition(actor, image, shape);
  if (partitions > shape.partitions)
    return fail(errc::invalid_partitions,
                "topic '" + changelog->name + "' has the state of " + std::to_string(partitions)
                    + " instances, but the actor has " + std::to_string(shape.partitions)
                    + ": restore its inputs and placement, or start without state by `troupe actor reset "
                    + definition.name + "`");
  shape.exists = changelog != nullptr;
  return shape;
}

void create_changelog(caf::event_based_actor* self, const placed_settings& actor, const changelog_shape& shape,
                      std::function<void(const std::string&)> done) {
  const auto& name = actor.definition.name;
  auto topic = shape.is_repartition ? metadata::repartition_topic(name) : metadata::changelog_topic(name);
  auto report = [topic, done = std::move(done)](const std::string& why) {
    done(why.empty() ? why : "cannot create the partitions of topic '" + topic + "': " + why);
  };
  auto to = client::destination::any_broker();
  if (shape.exists) {
    wire::create_partitions_request request{{{topic, shape.partitions, {}}}, changelog_request_timeout_ms};
    request_in<wire::create_partitions_response>(self, *actor.cluster, to, request, {}, [report](auto response) {
      report(response ? refusal_in(response->results, wire::error_code::invalid_partitions)
                      : response.error().message());
    });
    return;
  }
  wire::create_topics_request request{{{topic, shape.partitions, shape.replication_factor, {}, {}}},
                                      changelog_request_timeout_ms};
  request.topics.front().configs = {{"cleanup.policy", "compact"},
                                    {"segment.bytes", std::to_string(changelog_segment_bytes)},
                                    {"max.message.bytes", std::to_string(changelog_segment_bytes)}};
  if (shape.is_repartition) {
    request.topics.front().configs.clear();
    for (const auto& [key, value] : repartition_configs())
      request.topics.front().configs.push_back({key, value});
  }
  const auto catalog = actor.actors ? actor.actors->topics() : nullptr;
  if (!catalog || catalog->image->level() >= metadata::metadata_level::recorded_owners) {
    const auto role = shape.is_repartition ? metadata::topic_role::repartition : metadata::topic_role::changelog;
    request.topics.front().configs.push_back({std::string{metadata::owner_key}, metadata::owner_value(name, role)});
  }
  send_creation(self, actor.cluster, std::move(request), report);
}

void create_failed_topic(caf::event_based_actor* self, const placed_settings& actor, std::int16_t replication_factor,
                         const std::function<void(const std::string&)>& done) {
  wire::create_topics_request request{{{metadata::letter_topic(actor.definition), 1, replication_factor, {}, {}}},
                                      changelog_request_timeout_ms};
  request.topics.front().configs = {
      {"cleanup.policy", "delete"},
      {"retention.ms", std::to_string(failed_topic_retention.count())},
      {"retention.bytes", "-1"},
      {"max.message.bytes", std::to_string(changelog_segment_bytes)},
      {std::string{metadata::owner_key}, metadata::owner_value(actor.definition.name, metadata::topic_role::failed)}};
  send_creation(self, actor.cluster, std::move(request), done);
}

} // namespace troupe::worker
