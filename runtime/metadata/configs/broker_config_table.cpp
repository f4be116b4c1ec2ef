// The table of broker configs: derived from the declarations of topic options, node options and Kafka's other names
// for them, plus the few that are none of these.
#include "runtime/metadata/configs/dead_letter_config.hpp"
#include "runtime/metadata/configs/option_tables.hpp"
#include "runtime/metadata/configs/topic_config.hpp"
#include <troupe/check.hpp>

#include <algorithm>
#include <deque>
#include <map>

namespace troupe::metadata {

namespace {

struct own_broker_config {
  config_option is;
  broker_source source;
};

/// broker_settings_of() computes its value.
constexpr own_broker_config computed(std::string_view name, std::string_view documentation,
                                     option_type type = option_type::text, std::string_view choices = {}) {
  return {{name, type, "", 0, 0, choices, option_effect::full, documentation}, {}};
}

constexpr own_broker_config throttle(std::string_view name, option_effect effect, std::string_view documentation) {
  return {{name, option_type::int64, "9223372036854775807", 0, INT64_MAX, "", effect, documentation},
          {.access = config_access::dynamic}};
}

/// Dynamic in Kafka, so tools and runbooks set it.
constexpr own_broker_config jvm_tuning(std::string_view name, option_type type, std::string_view value) {
  return {{name, type, value, 0, type == option_type::int32 ? INT32_MAX : INT64_MAX, "", option_effect::none,
           "Tunes Kafka's JVM broker."},
          {.access = config_access::dynamic}};
}

constexpr own_broker_config own_broker_configs[] = {
    computed("advertised.listeners", "The addresses advertised to clients."),
    computed("listener.security.protocol.map", "The security protocol of each listener."),
    computed("listeners", "The addresses that Kafka clients may connect to."),
    computed("process.roles", "The roles that this node was started with.", option_type::list, "broker,controller"),
    {{"remote.log.storage.system.enable", option_type::boolean, "false", 0, 0, "true,false", option_effect::full,
      "Whether topics can be tiered: true if object_store is set."},
     {}},
    computed("replica.selector.class",
             "Selects the replica that consumers with client.rack fetch from: the nearest one, if brokers have racks."),
    {{dead_letter_creation_config, option_type::boolean, "false", 0, 0, "true,false", option_effect::full,
      "Whether a share group's missing dead-letter topic is created. A node's file accepts it too."},
     {.access = config_access::dynamic}},
    {{dead_letter_prefix_config, option_type::text, "dlq.", 0, 0, "", option_effect::full,
      "The required prefix of a share group's dead-letter topic. The default applies only to topics with "
      "errors.deadletterqueue.group.enable. A node's file accepts it too."},
     {.access = config_access::dynamic}},
    throttle("follower.replication.throttled.rate", option_effect::full,
             "Total bytes per second that this broker's throttled follower replicas may fetch; 0 counts as 1."),
    throttle("leader.replication.throttled.rate", option_effect::full,
             "Total bytes per second that this broker's throttled leader replicas may send; 0 counts as 1."),
    throttle("replica.alter.log.dirs.io.max.bytes.per.second", option_effect::full,
             "Bytes per second for moving replicas between this broker's data directories; 0 counts as 1."),
    jvm_tuning("background.threads", option_type::int32, "10"),
    jvm_tuning("log.cleaner.backoff.ms", option_type::int64, "15000"),
    jvm_tuning("log.cleaner.io.buffer.size", option_type::int32, "524288"),
    jvm_tuning("num.recovery.threads.per.data.dir", option_type::int32, "2"),
    jvm_tuning("num.replica.fetchers", option_type::int32, "1"),
    jvm_tuning("sasl.kerberos.min.time.before.relogin", option_type::int64, "60000"),
};

class broker_table {
public:
  std::vector<broker_option> options; ///< by name
  std::vector<broker_source> sources; ///< in the same order
  std::map<std::string_view, const broker_option*> by_topic_option;

  broker_table() {
    for (const auto& topic : topic_rows())
      if (!topic.broker_name.empty())
        add_topic_default(topic);
    for (const auto& row : node_option_table())
      add_node_option(row.name, row, row.view.access);
    for (const auto& alias : kafka_aliases()) {
      const auto* row = find_node_row(alias.option);
      CHECK(row != nullptr, "an alias names a node option");
      if (alias.unit_ms == 0)
        add_node_option(alias.name, *row, alias.access);
      else
        add_coarse_time(alias, *row);
    }
    for (const auto& [is, source] : own_broker_configs)
      add(is, source);
    for (const auto& [name, entry] : by_name_) {
      options.push_back(entry.first);
      sources.push_back(entry.second);
    }
    for (const auto& option : options)
      if (option.topic)
        by_topic_option.emplace(option.topic->name, &option);
  }

private:
  void add(const config_option& is, const broker_source& source, const config_option* topic = nullptr) {
    if (source.access == config_access::hidden)
      return;
    const broker_option option{is, topic, source.access == config_access::dynamic};
    auto is_new = by_name_.try_emplace(is.name, option, source).second;
    CHECK(is_new, "a broker config is declared once");
  }

  void add_topic_default(const topic_row& topic) {
    auto is = topic.is;
    is.name = topic.broker_name;
    add(is, {find_node_row(with_underscores(is.name)), config_access::dynamic, topic.since},
        find_topic_option(topic.is.name));
  }

  void add_node_option(std::string_view name, const node_row& row, config_access access) {
    config_option is = row;
    is.name = texts_.emplace_back(with_dots(name));
    is.least = row.view.least_dynamic.value_or(is.least);
    add(is, {&row, access, row.view.since});
  }

  /// The node converts it to the option in milliseconds when it starts. As in Kafka, only hours have a default.
  void add_coarse_time(const kafka_alias& alias, const node_row& row) {
    auto default_ms = to_int64(read_member(row.member, config::node_options{})).value();
    auto value = alias.name.ends_with("_hours") ? std::to_string(default_ms / alias.unit_ms) : "";
    add({texts_.emplace_back(with_dots(alias.name)), option_type::int32, texts_.emplace_back(value), row.least,
         INT32_MAX, "", option_effect::full, texts_.emplace_back(with_dots(alias.sentence))},
        {.access = alias.access});
  }

  std::deque<std::string> texts_;
  std::map<std::string_view, std::pair<broker_option, broker_source>> by_name_;
};

const broker_table& the_broker_table() {
  static const auto* const table = new broker_table; // threads may still read it while the process exits
  return *table;
}

} // namespace

std::span<const broker_option> broker_options_table() { return the_broker_table().options; }

const broker_source& source_of(const broker_option& option) {
  const auto& table = the_broker_table();
  return table.sources.at(static_cast<std::size_t>(&option - table.options.data()));
}

const broker_option* find_broker_option(std::string_view name) {
  auto table = broker_options_table();
  auto found = std::ranges::lower_bound(table, name, {}, [](const broker_option& option) { return option.is.name; });
  return found != table.end() && found->is.name == name ? &*found : nullptr;
}

const broker_option* find_default_of(const config_option& topic) {
  const auto& by_topic = the_broker_table().by_topic_option;
  auto found = by_topic.find(topic.name);
  return found == by_topic.end() ? nullptr : found->second;
}

} // namespace troupe::metadata
