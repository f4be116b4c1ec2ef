#include "actors/worker/actor_topics.hpp"

#include "actors/worker/actor_request.hpp"
#include "runtime/wire/create_partitions.hpp"
#include "runtime/wire/create_topics.hpp"
#include "runtime/wire/error_code.hpp"

namespace troupe::worker {

namespace {

constexpr std::int32_t changelog_request_timeout_ms = 10'000;
/// The active segment is never compacted, and a restore has to read it.
constexpr std::size_t changelog_segment_bytes = 32 * limits::mib;

/// `raced` means that another node was faster.
template <class Results>
std::string refusal_in(const Results& results, wire::error_code raced) {
  for (const auto& one : results)
    if (auto code = wire::error_code{one.error_code}; code != wire::error_code::none && code != raced)
      return std::string{wire::name(code)} + ": " + one.error_message.value_or("");
  return {};
}

std::optional<changelog_shape> missing_repartition(const placed_settings& actor, const metadata::metadata_image& image,
                                                   changelog_shape shape) {
  const auto* topic = actor.repartitions() ? image.find_topic(actor.definition.inputs.back()) : nullptr;
  if (!actor.repartitions() || (topic && std::ssize(topic->partitions) >= shape.partitions))
    return std::nullopt;
  shape.exists = topic != nullptr;
  shape.is_repartition = true;
  return shape;
}

} // namespace

result<std::optional<changelog_shape>> missing_changelog(const placed_settings& actor,
                                                         const metadata::metadata_image& image) {
  const auto& definition = actor.definition;
  if (image.broker_count() == 0)
    return fail(errc::timed_out, "no broker of the cluster has responded");
  changelog_shape shape;
  std::vector<std::string> dead_letters(!definition.dead_letter_topic.empty(), definition.dead_letter_topic);
  for (const auto* names : {&definition.inputs, &definition.tables, &definition.outputs, &std::as_const(dead_letters)})
    for (const auto& name : *names) {
      if (actor.repartitions() && &name == &definition.inputs.back())
        continue;
      const auto* topic = image.find_topic(name);
      if (!topic || topic->partitions.empty())
        return fail(errc::unknown_topic_or_partition,
                    "topic '" + name + "' does not exist, or is not authorized for "
                        + (definition.principal.empty() ? "the default principal" : definition.principal));
      auto replicas = static_cast<std::int16_t>(topic->partitions.front().replication_factor());
      shape.replication_factor = std::max(shape.replication_factor, replicas);
      if (names == &definition.inputs && !actor.is_singleton())
        shape.partitions = std::max(shape.partitions, static_cast<std::int32_t>(topic->partitions.size()));
    }
  const auto* changelog = image.find_topic(metadata::changelog_topic(definition.name));
  auto partitions = changelog ? static_cast<std::int32_t>(changelog->partitions.size()) : 0;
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
  auto topic = shape.is_repartition ? actor.definition.inputs.back() : metadata::changelog_topic(actor.definition.name);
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
                                    {"segment.bytes", std::to_string(changelog_segment_bytes)}};
  if (shape.is_repartition) { // its records keep their timestamps, and the instances delete what they have handled
    request.topics.front().configs.front().value = "delete";
    request.topics.front().configs.push_back({"retention.ms", "-1"});
    request.topics.front().configs.push_back({"retention.bytes", "-1"});
    request.topics.front().configs.push_back({"message.timestamp.type", "CreateTime"});
  }
  request_in<wire::create_topics_response>(self, *actor.cluster, to, request, {}, [report](auto response) {
    report(response ? refusal_in(response->topics, wire::error_code::topic_already_exists)
                    : response.error().message());
  });
}

} // namespace troupe::worker
