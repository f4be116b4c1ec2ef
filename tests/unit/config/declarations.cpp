// What follows from the one declaration of each option.
#define CAF_SUITE config_declarations

#include "config/node/broker_settings.hpp"
#include "config/options/option_table.hpp"
#include "runtime/metadata/configs/group_config.hpp"
#include "runtime/metadata/configs/topic_config.hpp"

#include "caf/test/unit_test.hpp"
#include "tests/support/one_node_options.hpp"

using namespace troupe;
using namespace troupe::metadata;

namespace {

effective_config named(const std::vector<effective_config>& all, std::string_view name) {
  auto found = std::ranges::find(all, name, [](const auto& one) { return one.option->name; });
  CAF_REQUIRE(found != all.end());
  return *found;
}

effective_config described(const config::node_options& node, std::string_view name) {
  return named(describe_broker(broker_settings_of(node), no_broker_overrides()), name);
}

/// A valid value that is not the default.
std::string other_value(const config_option& option, std::string_view by_default) {
  for (auto choice : split_list(option.choices))
    if (choice != by_default)
      return std::string{choice};
  if (option.type == option_type::text || option.type == option_type::list)
    return "0:1";
  return std::to_string(std::to_string(option.least) == by_default ? option.least + 1 : option.least);
}

} // namespace

CAF_TEST(a described node option reaches DescribeConfigs under each of its names) {
  std::size_t count = 0;
  for (const auto& option : broker_options_table()) {
    const auto* row = source_of(option).node;
    if (!row)
      continue;
    CAF_MESSAGE(option.is.name);
    config::node_options node;
    auto by_default = read_member(row->member, node);
    CAF_CHECK_EQUAL(described(node, option.is.name).value, by_default);
    auto value = other_value(option.is, by_default);
    write_member(row->member, node, value);
    CAF_CHECK_EQUAL(described(node, option.is.name).value, value);
    CAF_CHECK(described(node, option.is.name).source == config_source::node);
    CAF_CHECK(topic_defaults::make(broker_settings_of(node)).has_value());
    ++count;
  }
  CAF_CHECK_GREATER_OR_EQUAL(count, 80u);
}

CAF_TEST(a topic option is a node option under the name of its broker config) {
  for (const auto& row : topic_rows()) {
    if (row.broker_name.empty())
      continue;
    CAF_MESSAGE(row.is.name);
    auto value = other_value(row.is, row.is.default_value);
    auto node = config::parse_node_options("", "", {{}, {}, {with_underscores(row.broker_name) + '=' + value}});
    CAF_REQUIRE(node.has_value());
    auto defaults = topic_defaults::make(broker_settings_of(*node)).value();
    CAF_CHECK_EQUAL(named(defaults.describe({}, 1), row.is.name).value, value);
    CAF_CHECK(defaults.resolve({}) == topic_defaults{}.resolve({{std::string{row.is.name}, value}}));
    CAF_CHECK_EQUAL(defaults.resolve({}) == topic_defaults{}.resolve({}), row.member.index() == 0);
  }
}

CAF_TEST(the types are those of Kafka) {
  using enum option_type;
  for (auto [name, type] : {std::pair{"broker.session.timeout.ms", int32},
                            {"connections.max.reauth.ms", int64},
                            {"group.consumer.assignors", list},
                            {"log.retention.hours", int32},
                            {"log.segment.bytes", int32},
                            {"max.connections.per.ip.overrides", text},
                            {"replica.lag.time.max.ms", int64}})
    CAF_CHECK(find_broker_option(name)->is.type == type);
  CAF_CHECK_EQUAL(described({}, "log.retention.hours").value, "168");
  CAF_CHECK_EQUAL(described({}, "log.retention.minutes").value, "");
}

CAF_TEST(keys and secrets are not described) {
  for (const auto& option : broker_options_table())
    for (const auto* part : {"password", "ssl.", "tls.", "oauthbearer"})
      CAF_CHECK(option.is.name.find(part) == std::string_view::npos);
}

CAF_TEST(a program may go below the limits of a file where the row says so) {
  config::node_options node;
  node.log_cleaner_dedupe_buffer_size = 100;
  node.broker_session_timeout_ms = 5;
  node.group_share_max_size = 5'000;
  CAF_CHECK(topic_defaults::make(broker_settings_of(node)).has_value());
  CAF_CHECK_EQUAL(described(node, "log.cleaner.dedupe.buffer.size").value, "100");
  CAF_CHECK(!validate_value(find_broker_option("log.cleaner.dedupe.buffer.size")->is, "100"));
  node.num_partitions = 0;
  CAF_CHECK(!topic_defaults::make(broker_settings_of(node)));
}

CAF_TEST(a group config has the default of its node option) {
  CAF_CHECK_EQUAL(find_group_option("share.record.lock.duration.ms")->default_value,
                  std::to_string(config::node_options{}.group_share_record_lock_duration_ms));
}

CAF_TEST(an IPv6 listener is described in brackets) {
  config::node_options node;
  node.listeners = {{"::1", 9092, {}, 0, false}};
  CAF_CHECK_EQUAL(described(node, "listeners").value, "PLAINTEXT://[::1]:9092");
  CAF_CHECK_EQUAL(described(node, "advertised.listeners").value, "PLAINTEXT://[::1]:9092");
}

CAF_TEST(a list of choices takes each of them once) {
  CAF_CHECK_EQUAL(
      config::parse_node_options("group_consumer_assignors = 'Range, uniform'", "").value().group_consumer_assignors,
      "range,uniform");
  for (const std::string wrong : {"", "range,range", "range,", "sticky"})
    CAF_CHECK(!config::parse_node_options("group_consumer_assignors = '" + wrong + "'", ""));
}
