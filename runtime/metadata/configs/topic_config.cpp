#include "runtime/metadata/configs/topic_config.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/metadata/configs/failed_jobs_topic.hpp"
#include "runtime/metadata/configs/option_tables.hpp"
#include "runtime/metadata/configs/tier_config.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/metadata/topic_owner.hpp"
#include "runtime/metadata/topic_traits.hpp"
#include <troupe/check.hpp>

#include <algorithm>
#include <utility>

namespace troupe::metadata {

namespace {

constexpr std::string_view write_caching_key = "write.caching";
constexpr std::string_view unclean_election_key = "unclean.leader.election.enable";
/// Kafka's default of flush.ms is no limit, because its operating system writes the page cache back.
constexpr std::string_view cached_flush_ms = "1000";

/// Looks an option up among the topic's own settings, then the broker's, then the table.
class resolver {
public:
  resolver(const config_overrides& topic, broker_overrides dynamic, const broker_settings& node,
           std::string_view topic_name = {})
      : topic_(topic), dynamic_(dynamic), node_(node), traits_(traits_of(topic_name)) {}

  /// f(name, value, source) for each place that says something, the strongest first, until f returns true.
  template <class F>
  void for_each_place(const config_option& option, F&& f) const {
    auto found_in = [&](const config_overrides& overrides, std::string_view name, config_source source) {
      auto found = overrides.find(name);
      return found != overrides.end() && applies(option, source) && validate_value(option, found->second)
             && f(name, std::string_view{found->second}, source);
    };
    if (found_in(topic_, option.name, config_source::topic))
      return;
    auto name = option.name;
    if (auto* broker = find_default_of(option)) {
      name = broker->is.name;
      if (found_in(dynamic_.one, name, config_source::one_broker)
          || found_in(dynamic_.all, name, config_source::all_brokers) || found_in(node_.set, name, config_source::node))
        return;
    }
    f(name, option.name == "flush.ms" && caches_writes() ? cached_flush_ms : option.default_value,
      config_source::built_in);
  }

  bool caches_writes() const { return to_flag(text(write_caching_key)); }

  std::string text(std::string_view name) const {
    auto* option = find_topic_option(name);
    CHECK(option, "every option that is used is in the table");
    std::string value;
    for_each_place(*option, [&value](auto, std::string_view first, auto) {
      value = first;
      return true;
    });
    return value;
  }
  std::int64_t number(std::string_view name) const { return to_int64(text(name)).value(); }
  std::int32_t number32(std::string_view name) const { return static_cast<std::int32_t>(number(name)); }

private:
  bool applies(const config_option& option, config_source source) const {
    if (option.name == unclean_election_key)
      return !traits_.gives_out_ids || source == config_source::topic;
    return !traits_.is_always_synced || option.name != write_caching_key;
  }

  const config_overrides& topic_;
  broker_overrides dynamic_;
  const broker_settings& node_;
  topic_traits traits_;
};

bool is_replica_list(const config_option& option) {
  return option.name == "leader.replication.throttled.replicas"
         || option.name == "follower.replication.throttled.replicas";
}

bool is_replica_name(std::string_view part) {
  auto colon = part.find(':');
  auto is_number = [](std::string_view text) {
    return !text.empty() && text.find_first_not_of("0123456789") == text.npos;
  };
  return colon != part.npos && is_number(part.substr(0, colon)) && is_number(part.substr(colon + 1));
}

result<void> validate_replica_list(const config_option& option, std::string_view value) {
  auto parts = split_list(value);
  if (strings::trim(value) == "*" || std::all_of(parts.begin(), parts.end(), is_replica_name))
    return {};
  return fail(errc::invalid_config, std::string{option.name} + " = " + std::string{value.substr(0, 200)}
                                        + ": must be * or a list of partition:broker, as in 0:1,0:2");
}

/// A program that fills node_options itself is not held to all the limits of a file.
config_option range_in_code(const broker_option& option) {
  auto is = option.is;
  if (const auto* node = source_of(option).node) {
    is.least = node->view.least_in_code.value_or(is.least);
    if (!option.dynamic)
      is.most = is.type == option_type::int32 ? INT32_MAX : INT64_MAX;
  }
  return is;
}

} // namespace

error unknown_topic_option(std::string_view name, bool with_hint, std::string_view value) {
  if (auto* broker = find_broker_option(name); broker && broker->topic)
    return {errc::invalid_config, "there is no topic option " + std::string{name}
                                      + ": the topic-level name of this broker option is "
                                      + std::string{broker->topic->name}};
  if (name == "internal.segment.bytes")
    return {errc::invalid_config, "internal.segment.bytes is for Kafka's own tests: set segment.bytes"};
  std::vector<std::string_view> names;
  if (with_hint)
    for (auto& option : topic_options_table()) {
      names.push_back(option.name);
      if (auto* broker = find_default_of(option))
        names.push_back(broker->is.name);
    }
  auto hint = suggest_option(name, value, names);
  if (auto* broker = find_broker_option(hint.name))
    hint.name = broker->topic->name;
  return {errc::invalid_config, "there is no topic option " + std::string{name.substr(0, 200)} + hint_suffix(hint)};
}

bool lists_replica(std::string_view throttled, partition_id partition, node_id broker) {
  auto wanted = std::to_string(partition.value()) + ":" + std::to_string(broker.value());
  auto parts = split_list(throttled);
  return std::any_of(parts.begin(), parts.end(), [&](auto part) { return part == "*" || part == wanted; });
}

result<void> validate_topic_option(std::string_view key, std::string_view value, bool with_hint) {
  if (auto* option = find_topic_option(key)) {
    auto valid = validate_value(*option, value);
    return valid && is_replica_list(*option) ? validate_replica_list(*option, value) : valid;
  }
  return std::unexpected<error>(unknown_topic_option(key, with_hint, value));
}

result<void> validate_topic_options(const config_overrides& overrides, bool with_hint) {
  for (auto& [key, value] : overrides)
    if (auto valid = validate_topic_option(key, value, with_hint); !valid)
      return valid;
  broker_settings nothing;
  resolver options{overrides, no_broker_overrides(), nothing};
  if (options.number("min.compaction.lag.ms") > options.number("max.compaction.lag.ms"))
    return fail(errc::invalid_config, "min.compaction.lag.ms = " + options.text("min.compaction.lag.ms")
                                          + ": must be no more than max.compaction.lag.ms, which is "
                                          + options.text("max.compaction.lag.ms"));
  return {};
}

result<void> check_config_level(const config_overrides& overrides, metadata_level level) {
  for (const auto& [key, value] : overrides)
    if (level < level_of_config(key))
      return fail(errc::invalid_config,
                  "altering " + key + " needs a newer metadata.version: " + std::string{finalize_upgrade_hint});
  return {};
}

bool always_syncs(std::string_view topic_name) { return traits_of(topic_name).is_always_synced; }

result<void> check_write_caching(std::string_view topic_name, const config_overrides& overrides) {
  auto found = overrides.find(write_caching_key);
  if (found == overrides.end() || !to_flag(found->second) || !always_syncs(topic_name))
    return {};
  return fail(errc::invalid_config,
              "write.caching = true: " + std::string{topic_name}
                  + " is always synced, like every internal topic, _schemas, and every topic whose name "
                    "ends in -changelog or -repartition");
}

std::int32_t effective_min_insync(const topic_options& options, std::int32_t replication_factor) {
  return options.min_insync_replicas == 0 ? replication_factor / 2 + 1
                                          : std::min(options.min_insync_replicas, replication_factor);
}

result<topic_defaults> topic_defaults::make(broker_settings node) {
  for (auto& [key, value] : node.set) {
    auto* option = find_broker_option(key);
    if (!option)
      return std::unexpected<error>(unknown_broker_option(key, true, value));
    if (auto valid = validate_value(range_in_code(*option), value); !valid)
      return fail(std::move(valid));
  }
  topic_defaults made;
  made.node_ = std::move(node);
  return made;
}

bool topic_defaults::allows_topic_deletion() const {
  auto found = node_.set.find("delete.topic.enable");
  return found == node_.set.end() || to_flag(found->second);
}

bool topic_defaults::is_registry_topic(std::string_view name) const {
  return name == schemas_topic_name && node_.set.contains("schema.registry.listener");
}

bool topic_defaults::caches_writes(const topic& t, broker_overrides dynamic) const {
  return resolver{t.configs, dynamic, node_, t.name}.caches_writes();
}

topic_options topic_defaults::resolve(const config_overrides& topic, broker_overrides dynamic,
                                      std::string_view topic_name) const {
  resolver from{topic, dynamic, node_, topic_name};
  topic_options o;
  for (const auto& row : topic_rows())
    if (!std::holds_alternative<std::monostate>(row.member))
      write_member(row.member, o, from.text(row.is.name));
  o.producer_id_expiration_ms = dynamic_number("producer.id.expiration.ms", dynamic);
  o.cleanup_delete &= !is_registry_topic(topic_name);
  resolve_tiering(o);
  return o;
}

replica_rules topic_defaults::rules_of(const topic& t, const metadata_image& image) const {
  resolver from{t.configs, image.overrides_of(every_broker), node_, t.name};
  return {from.number32("min.insync.replicas"), to_flag(from.text(unclean_election_key)),
          traits_of(t.name).gives_out_ids};
}

std::vector<effective_config> topic_defaults::describe(const config_overrides& topic, std::int32_t replication_factor,
                                                       broker_overrides dynamic, std::string_view topic_name) const {
  resolver from{topic, dynamic, node_, topic_name};
  std::vector<effective_config> all;
  for (auto& option : topic_options_table()) {
    auto& shown = all.emplace_back(effective_config{&option, {}, config_source::built_in, false, {}});
    from.for_each_place(option, [&shown](std::string_view name, std::string_view value, config_source source) {
      shown.synonyms.push_back({name, std::string{value}, source});
      return false;
    });
    if (option.name == "min.insync.replicas")
      shown.synonyms.back().value = std::to_string(effective_min_insync({}, replication_factor));
    // So MirrorMaker 2 does not copy them to Apache Kafka.
    shown.read_only = option.name == owner_key || option.name == retention_from_key || is_copy_record_key(option.name);
    shown.value = shown.synonyms.front().value;
    shown.source = shown.synonyms.front().source;
  }
  return all;
}

} // namespace troupe::metadata
