#include "actors/worker/placement/required_configs.hpp"

#include "actors/worker/any_thread/actor_request.hpp"
#include "actors/worker/any_thread/actor_topics.hpp"
#include "actors/worker/any_thread/topology_view.hpp"
#include "runtime/client/broker_errors.hpp"
#include "runtime/metadata/configs/dead_letter_config.hpp"
#include "runtime/metadata/configs/share_config.hpp"
#include "runtime/wire/alter_configs.hpp"
#include "runtime/wire/describe_configs.hpp"
#include "runtime/worker/state/changelog_copy.hpp"

#include <spdlog/spdlog.h>

namespace troupe::worker {

namespace {

using config_values = std::map<std::string, std::string>;
using config_callback = std::function<void(const error&)>;

constexpr std::int8_t topic_config_resource = 2;
constexpr std::int8_t group_config_resource = 32;
constexpr std::int8_t group_config_source = 8;
constexpr std::int8_t set_operation = 0;
constexpr std::int8_t delete_operation = 1;
constexpr client::request_options config_request{.timeout_ms = 5'000};

template <class Results>
error only_result_error(const Results& results) {
  return results.size() == 1 ? client::broker_error(results[0].error_code, results[0].error_message)
                             : error{errc::malformed, "the response does not have one result"};
}

/// A group that sets one of these behaves differently from one that has the same value by default.
bool counts_only_if_set(std::string_view key) {
  return key == metadata::dead_letter_topic_config || key == metadata::share_delivery_limit_config;
}

void read_configs(caf::event_based_actor* self, const placed_settings& actor, const client::destination& from,
                  std::int8_t type, const std::string& name,
                  const std::function<void(const error&, config_values)>& done) {
  auto take = [done](const result<wire::describe_configs_response>& response) {
    auto what = response ? only_result_error(response->results) : response.error();
    config_values values;
    if (what == errc::none)
      for (const auto& one : response->results[0].configs)
        if (one.config_source == group_config_source || !counts_only_if_set(one.name))
          values[one.name] = one.value.value_or("");
    done(what, std::move(values));
  };
  request_in<wire::describe_configs_response>(
      self, *actor.cluster, from, wire::describe_configs_request{{{type, name, std::nullopt}}}, config_request, take);
}

void check_changelog(caf::event_based_actor* self, const placed_settings& actor, const config_callback& done) {
  auto topic = metadata::changelog_topic(actor.definition.name);
  auto judge = [topic, done, keeps_copies = actor.definition.moves_warm()](const error& what, config_values found) {
    const auto& policy = found["cleanup.policy"];
    if (what == errc::permission_denied)
      spdlog::warn("cannot check that topic '{}' is compacted: its actor lacks the ACL DescribeConfigs", topic);
    else if (what != errc::none) // this broker may not know the new topic yet
      return done({errc::busy, "cannot read the configs of topic '" + topic + "': " + what.message()});
    else if (policy.find("compact") == std::string::npos || policy.find("delete") != std::string::npos)
      return done({errc::invalid_config, "topic '" + topic + "' has cleanup.policy=" + policy
                                             + ", so retention could delete the actor's state: set it to compact"});
    else if (keeps_copies && metadata::to_int64(found["delete.retention.ms"]) < 2 * changelog_copy_max_age_ms)
      return done({errc::invalid_config, "topic '" + topic + "' has delete.retention.ms=" + found["delete.retention.ms"]
                                             + ", so a local copy could miss a deletion: set it to a day or more"});
    done({});
  };
  read_configs(self, actor, client::destination::any_broker(), topic_config_resource, topic, judge);
}

/// One that was created before 0.9.0 has the limits of the nodes. Records also age on their way there.
bool may_refuse_forwarded_times(const placed_settings& actor) {
  const auto catalog = actor.actors ? actor.actors->topics() : nullptr;
  if (!catalog || !actor.has_repartition_topic())
    return false;
  const auto limits = catalog->likely_limits_of(actor.definition.inputs.back());
  auto allows_later_times = [&](const std::string& input) {
    return limits.after_ms
           && catalog->likely_limits_of(input).after_ms.value_or(no_timestamp_limit_ms) > *limits.after_ms;
  };
  return limits.before_ms || std::ranges::any_of(actor.definition.inputs, allows_later_times);
}

/// The actor also runs if this fails, as it did before.
void lift_timestamp_limits(caf::event_based_actor* self, const placed_settings& actor,
                           const std::function<void()>& done) {
  const auto& topic = actor.definition.inputs.back();
  wire::incremental_alter_configs_request request{{{topic_config_resource, topic, {}}}};
  for (const auto& [key, value] : any_timestamp_configs())
    request.resources[0].configs.push_back({key, 0, value});
  auto on_altered = [topic, done](const result<wire::incremental_alter_configs_response>& response) {
    if (const auto what = response ? only_result_error(response->responses) : response.error(); what != errc::none)
      spdlog::warn("topic '{}' may refuse records of a backlog: set its message.timestamp.before.max.ms and "
                   "message.timestamp.after.max.ms to {}, which its actor could not do: {}",
                   topic, no_timestamp_limit_ms, what.message());
    done();
  };
  request_in<wire::incremental_alter_configs_response>(self, *actor.cluster, client::destination::any_broker(), request,
                                                       config_request, on_altered);
}

/// An [[actor]] owns its group. Local workers may share theirs, so they set only what they were given.
/// An empty value is unset.
config_values group_configs_of(const placed_settings& actor) {
  const auto& definition = actor.definition;
  auto configs = actor.group_configs;
  if (!actor.is_local)
    configs = {{std::string{metadata::share_offset_reset_config}, "earliest"},
               {std::string{metadata::share_isolation_config}, "read_committed"}};
  if (!actor.is_local || !definition.dead_letter_topic.empty())
    configs[std::string{metadata::dead_letter_topic_config}] = definition.dead_letter_topic;
  const std::string limit_config{metadata::share_delivery_limit_config};
  if (const auto limit = definition.queue_attempts_max())
    configs[limit_config] = std::to_string(*limit);
  else if (!actor.is_local)
    configs[limit_config] = "";
  return configs;
}

/// Every broker must have the configs, or the first fetch could start the group at the end of a partition.
void configure_group(caf::event_based_actor* self, const placed_settings& actor, std::vector<node_id> brokers,
                     const config_callback& done) {
  if (brokers.empty())
    return done({});
  auto broker = client::destination::broker(brokers.back());
  brokers.pop_back();
  auto on_altered = [done](const result<wire::incremental_alter_configs_response>& response) {
    auto what = response ? only_result_error(response->responses) : response.error();
    done(what != errc::none ? what : error{errc::busy, "the new values have not reached every broker"});
  };
  auto compare = [=, &actor](const error& what, config_values found) {
    if (what != errc::none)
      return done(what);
    wire::incremental_alter_configs_request request{{{group_config_resource, actor.definition.name, {}}}};
    auto wanted = group_configs_of(actor);
    // A broker that has this config may otherwise leave the record out of its dead letter.
    if (const std::string key{metadata::dead_letter_copy_config};
        !actor.definition.dead_letter_topic.empty() && found.contains(key))
      wanted.emplace(key, "true");
    for (const auto& [key, value] : wanted)
      if (found[key] != value)
        request.resources[0].configs.push_back({key, value.empty() ? delete_operation : set_operation, value});
    if (request.resources[0].configs.empty())
      return configure_group(self, actor, brokers, done);
    request_in<wire::incremental_alter_configs_response>(self, *actor.cluster, broker, request, config_request,
                                                         on_altered);
  };
  read_configs(self, actor, broker, group_config_resource, actor.definition.name, compare);
}

} // namespace

void require_configs(caf::event_based_actor* self, const placed_settings& actor, const metadata::metadata_image& image,
                     const config_callback& done) {
  if (actor.has_changelog() && may_refuse_forwarded_times(actor))
    return lift_timestamp_limits(self, actor, [self, &actor, done] { check_changelog(self, actor, done); });
  if (actor.has_changelog())
    return check_changelog(self, actor, done);
  if (!actor.definition.is_queue() || group_configs_of(actor).empty())
    return done({});
  std::vector<node_id> brokers;
  image.for_each_broker([&](const metadata::broker& one) {
    if (!one.fenced)
      brokers.push_back(one.node);
  });
  if (brokers.empty())
    return done({errc::busy, "no broker is running"});
  configure_group(self, actor, std::move(brokers), [done, group = actor.definition.name](error what) {
    if (what != errc::none)
      what.detail = "cannot set the configs of share group '" + group + "': " + what.detail;
    done(what);
  });
}

void read_topic_config(caf::event_based_actor* self, const placed_settings& actor, const std::string& topic,
                       std::string_view key, const std::function<void(const std::string&)>& done) {
  read_configs(self, actor, client::destination::any_broker(), topic_config_resource, topic,
               [wanted = std::string{key}, done](const error&, config_values found) { done(found[wanted]); });
}

} // namespace troupe::worker
