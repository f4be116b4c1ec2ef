#include "runtime/metadata/configs/group_config.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/metadata/configs/dead_letter_config.hpp"
#include "runtime/metadata/configs/failed_jobs_topic.hpp"
#include "runtime/metadata/configs/option_tables.hpp"
#include "runtime/metadata/configs/tier_config.hpp"
#include "runtime/metadata/topic_name.hpp"

#include <algorithm>
#include <deque>

namespace troupe::metadata {

namespace {

/// A group config and the broker options that give its default and its bounds.
struct group_option {
  config_option is;
  std::string_view default_from = {};
  std::string_view least_from = {};
  std::string_view most_from = {};
};

/// Type, default and range are those of the node option that `default_from` names.
constexpr config_option inherited(std::string_view name, std::string_view documentation) {
  return {name, option_type::int32, "", 0, 0, "", option_effect::full, documentation};
}

constexpr group_option group_rows[] = {
    {{"consumer.assignment.interval.ms", option_type::int32, "1000", 0, INT32_MAX, "", option_effect::none,
      "No effect: assignments are computed at once, or every 200 ms in a large group."}},
    {{"consumer.assignor.offload.enable", option_type::boolean, "true", 0, 0, "true,false", option_effect::none,
      "No effect: each group computes its assignments in its own actor."}},
    {inherited(consumer_heartbeat_interval_config, "Heartbeat interval of the group's members."),
     "group.consumer.heartbeat.interval.ms", "group.consumer.min.heartbeat.interval.ms",
     "group.consumer.max.heartbeat.interval.ms"},
    {inherited(consumer_session_timeout_config, "A member that sends no heartbeat for this long is removed."),
     "group.consumer.session.timeout.ms", "group.consumer.min.session.timeout.ms",
     "group.consumer.max.session.timeout.ms"},
    {{dead_letter_copy_config, option_type::boolean, "false", 0, 0, "true,false", option_effect::full,
      "Whether a dead letter has the record's key, value and headers. The default is true if the dead-letter topic "
      "does not set errors.deadletterqueue.group.enable."}},
    {{dead_letter_topic_config, option_type::text, "", 0, 0, "", option_effect::full,
      "Topic that gets a dead letter for each record that the share group rejects or delivers too often. With "
      "share.troupe.defaults.enable, the default is GROUP-failed."}},
    {{"share.assignment.interval.ms", option_type::int32, "1000", 0, INT32_MAX, "", option_effect::none,
      "No effect: assignments are computed at once."}},
    {{"share.assignor.offload.enable", option_type::boolean, "true", 0, 0, "true,false", option_effect::none,
      "No effect: each group computes its assignments in its own actor."}},
    {{share_offset_reset_config, option_type::text, "latest", 0, 0, "", option_effect::full,
      "Where the group starts to read a topic: latest, earliest or by_duration:PnDTnHnMn.nS."}},
    {{"share.delivery.backoff.max.ms", option_type::int32, "60000", 0, INT32_MAX, "", option_effect::full,
      "The back-off stops doubling at this value."}},
    {{"share.delivery.backoff.ms", option_type::int32, "0", 0, INT32_MAX, "", option_effect::full,
      "Delay before the second delivery of a record; doubles with each further one."}},
    {inherited("share.delivery.count.limit", "Maximum number of deliveries of a record."),
     "group.share.delivery.count.limit", "group.share.min.delivery.count.limit",
     "group.share.max.delivery.count.limit"},
    {{share_discard_config, option_type::boolean, "false", 0, 0, "true,false", option_effect::full,
      "Whether failed records are discarded, although the group has share.troupe.defaults.enable."}},
    {inherited(share_heartbeat_interval_config, "Heartbeat interval of the share group's members."),
     "group.share.heartbeat.interval.ms", "group.share.min.heartbeat.interval.ms",
     "group.share.max.heartbeat.interval.ms"},
    {{share_isolation_config, option_type::text, "read_uncommitted", 0, 0, "read_committed,read_uncommitted",
      option_effect::full, "Whether the records of open and aborted transactions are withheld."}},
    {inherited("share.partition.max.record.locks",
               "Unfinished records of a partition, besides those that wait for a retry."),
     "group.share.partition.max.record.locks", "group.share.min.partition.max.record.locks",
     "group.share.max.partition.max.record.locks"},
    {inherited("share.record.lock.duration.ms", "How long a member holds a record before it is delivered again."),
     "group.share.record.lock.duration.ms", "group.share.min.record.lock.duration.ms",
     "group.share.max.record.lock.duration.ms"},
    {{"share.renew.acknowledge.enable", option_type::boolean, "true", 0, 0, "true,false", option_effect::full,
      "Whether members may renew their locks."}},
    {inherited(share_session_timeout_config, "A share group member that sends no heartbeat for this long is removed."),
     "group.share.session.timeout.ms", "group.share.min.session.timeout.ms", "group.share.max.session.timeout.ms"},
    {{share_defaults_config, option_type::boolean, "false", 0, 0, "true,false", option_effect::full,
      "Makes read_committed and the dead-letter topic GROUP-failed the defaults. Troupe sets it for a group that a "
      "topology declares or that one of its workers joins."}},
    {{"streams.acceptable.recovery.lag", option_type::int64, "10000", 0, INT64_MAX, "", option_effect::none,
      "No effect: there are no warm-up tasks."}},
    {{"streams.assignment.interval.ms", option_type::int32, "1000", 0, INT32_MAX, "", option_effect::none,
      "No effect: assignments are computed at once, or every 200 ms in a large group."}},
    {{"streams.assignor.name", option_type::text, "sticky", 0, 0, "sticky", option_effect::full, "The task assignor."}},
    {{"streams.assignor.offload.enable", option_type::boolean, "true", 0, 0, "true,false", option_effect::none,
      "No effect: each group has its own actor."}},
    {inherited(streams_heartbeat_interval_config, "Heartbeat interval of the streams group's members."),
     "group.streams.heartbeat.interval.ms", "group.streams.min.heartbeat.interval.ms",
     "group.streams.max.heartbeat.interval.ms"},
    {inherited(streams_initial_delay_config, "How long the first assignment of an empty group waits for more members."),
     "group.streams.initial.rebalance.delay.ms"},
    {inherited(streams_standby_replicas_config, "Standby copies of each stateful task."),
     "group.streams.num.standby.replicas",
     {},
     "group.streams.max.standby.replicas"},
    {{"streams.num.warmup.replicas", option_type::int32, "2", 0, INT32_MAX, "", option_effect::none,
      "No effect: there are no warm-up tasks."}},
    {inherited(streams_tags_config, "Client tags whose values should differ between the copies of a task."),
     "group.streams.rack.aware.assignment.tags"},
    {inherited(streams_session_timeout_config,
               "A streams group member that sends no heartbeat for this long is removed."),
     "group.streams.session.timeout.ms", "group.streams.min.session.timeout.ms",
     "group.streams.max.session.timeout.ms"},
    {{"streams.task.offset.interval.ms", option_type::int32, "60000", 1, INT32_MAX, "", option_effect::none,
      "No effect: there are no warm-up tasks."}},
};

struct group_table {
  std::deque<std::string> defaults;
  std::vector<group_option> options{std::begin(group_rows), std::end(group_rows)};

  group_table() {
    for (auto& option : options)
      if (const auto* node = find_node_row(with_underscores(option.default_from))) {
        option.is.type = node->type;
        option.is.default_value = defaults.emplace_back(read_member(node->member, config::node_options{}));
        option.is.least = node->least;
        option.is.most = node->most;
      }
  }
};

const std::vector<group_option>& group_options() {
  static const auto* const table = new group_table; // threads may still read it while the process exits
  return table->options;
}

std::optional<std::int64_t> node_number(const broker_settings& node, std::string_view name) {
  for (const auto* values : {&node.set, &node.built_in})
    if (auto found = values->find(name); found != values->end())
      return to_int64(found->second);
  return std::nullopt;
}

effective_config resolve_group_option(const group_option& option, const config_overrides& own,
                                      const broker_settings& node) {
  std::vector<config_synonym> synonyms;
  if (auto found = own.find(option.is.name); found != own.end())
    synonyms.push_back({option.is.name, found->second, config_source::group});
  if (auto found = node.set.find(option.default_from); found != node.set.end())
    synonyms.push_back({option.default_from, found->second, config_source::node});
  synonyms.push_back({option.default_from.empty() ? option.is.name : option.default_from,
                      std::string{option.is.default_value}, config_source::built_in});
  return {&option.is, synonyms.front().value, synonyms.front().source, false, synonyms};
}

result<void> validate_share_text(std::string_view name, std::string_view value) {
  auto refuse = [&](const std::string& why) {
    return fail(errc::invalid_config, std::string{name} + " = " + std::string{value.substr(0, 200)} + ": " + why);
  };
  if (name == share_offset_reset_config && value != "latest" && value != "earliest" && !parse_start_age(value))
    return refuse("must be latest, earliest or by_duration:PnDTnHnMn.nS");
  if (name != dead_letter_topic_config || value.empty())
    return {};
  if (auto why = check_topic_name(value); why.code != errc::none)
    return refuse(why.message());
  return is_internal_topic(value) ? refuse("must not be an internal topic") : result<void>{};
}

void set_group_default(std::vector<effective_config>& all, std::string_view name, std::string value) {
  auto& config = *std::ranges::find(all, find_group_option(name), &effective_config::option);
  config.synonyms.back().value = std::move(value);
  config.value = config.synonyms.front().value;
}

/// The group's stored choice counts before the clients that it has now.
share_client_kind defaults_of_group(const config_overrides& own, share_client_kind clients) {
  if (!own.contains(share_defaults_config))
    return clients;
  return is_set(own, share_defaults_config) ? share_client_kind::troupe_worker : share_client_kind::kafka;
}

bool uses_failed_jobs_topic(const metadata_image& image, const config_overrides& own, share_client_kind defaults) {
  return defaults == share_client_kind::troupe_worker && image.level() >= metadata_level::failed_jobs_topics
         && dead_letter_topic_of(own).empty() && !is_set(own, share_discard_config);
}

} // namespace

const config_option* find_group_option(std::string_view name) {
  for (const auto& option : group_options())
    if (option.is.name == name)
      return &option.is;
  return nullptr;
}

error unknown_group_option(std::string_view name, bool with_hint, std::string_view value) {
  std::vector<std::string_view> names;
  for (const auto& option : group_options())
    names.push_back(option.is.name);
  return {errc::invalid_config, "there is no group config " + std::string{name.substr(0, 200)}
                                    + (with_hint ? hint_suffix(suggest_option(name, value, names)) : "")};
}

const config_overrides& group_overrides(const metadata_image& image, const std::string& group) {
  static const config_overrides none;
  const auto* found = image.group_configs().find(group);
  return found ? *found : none;
}

result<std::vector<effective_config>> describe_group_configs(const metadata_image& image, const std::string& group,
                                                             const broker_settings& node, share_client_kind clients) {
  if (group.empty() || group.size() > INT16_MAX)
    return fail(errc::invalid_request, "a group id has 1 to 32767 bytes");
  auto own = group_overrides(image, group);
  const auto defaults = defaults_of_group(own, clients);
  const auto has_default_topic = uses_failed_jobs_topic(image, own, defaults);
  if (has_default_topic) // an empty name is how some clients unset it
    own.erase(std::string{dead_letter_topic_config});
  std::vector<effective_config> all;
  for (const auto& option : group_options())
    all.push_back(resolve_group_option(option, own, node));
  if (defaults != share_client_kind::kafka)
    set_group_default(all, share_isolation_config, "read_committed");
  if (has_default_topic)
    set_group_default(all, dead_letter_topic_config, failed_jobs_topic(image, group));
  if (has_default_topic || !follows_kafka_rules(image, dead_letter_topic_of(own)))
    set_group_default(all, dead_letter_copy_config, "true");
  if (image.level() < metadata_level::failed_jobs_topics) // so a client can tell whether it may set them
    std::erase_if(all, [](const effective_config& one) {
      return one.option->name == share_defaults_config || one.option->name == share_discard_config;
    });
  return all;
}

result<void> validate_group_configs(const config_overrides& configs, const broker_settings& node) {
  std::map<std::string_view, std::int64_t> values;
  for (const auto& option : group_options()) {
    auto config = resolve_group_option(option, configs, node);
    auto bounded = option.is;
    bounded.least = node_number(node, option.least_from).value_or(bounded.least);
    bounded.most = node_number(node, option.most_from).value_or(bounded.most);
    if (auto valid = validate_value(bounded, config.value); !valid && config.source == config_source::group) {
      if (!option.most_from.empty())
        valid.error().detail += " (see " + std::string{option.least_from} + (option.least_from.empty() ? "" : " and ")
                                + std::string{option.most_from} + ")";
      return valid;
    }
    if (auto valid = validate_share_text(option.is.name, strings::trim(config.value)); !valid)
      return valid;
    values[option.is.name] = to_int64(config.value).value_or(0);
  }
  if (is_set(configs, share_discard_config) && !dead_letter_topic_of(configs).empty())
    return fail(errc::invalid_config, std::string{share_discard_config} + " = true contradicts "
                                          + std::string{dead_letter_topic_config} + "; unset one of them");
  for (auto [interval, timeout] : {std::pair{consumer_heartbeat_interval_config, consumer_session_timeout_config},
                                   std::pair{share_heartbeat_interval_config, share_session_timeout_config},
                                   std::pair{streams_heartbeat_interval_config, streams_session_timeout_config}})
    if (!configs.empty() && values[interval] >= values[timeout])
      return fail(errc::invalid_config, std::string{interval} + " must be less than " + std::string{timeout});
  return {};
}

} // namespace troupe::metadata
