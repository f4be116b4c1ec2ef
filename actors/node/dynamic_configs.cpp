#include "actors/node/dynamic_configs.hpp"

#include "actors/node/node_listeners.hpp"
#include "actors/scheduler/worker_count.hpp"
#include "config/kafka/kafka_keys.hpp"
#include "config/kafka/kafka_names.hpp"
#include "config/kafka/kafka_network.hpp"
#include "config/node/listener_security.hpp"
#include "config/options/option_table.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/metadata/configs/broker_config.hpp"

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

/// Of a network thread's event loop, or of the files that one compaction has open.
constexpr std::size_t descriptors_per_thread = 3;

constexpr const char* dedupe_buffer_key = "log.cleaner.dedupe.buffer.size";

/// Sets the node option behind a broker config, if there is one. Topic defaults are applied elsewhere.
result<void> override_option(config::node_options& options, const std::string& key, const std::string& value) {
  const auto* known = metadata::find_broker_option(key);
  const auto* row = known && !known->topic ? metadata::source_of(*known).node : nullptr;
  if (!row)
    return {};
  auto valid = metadata::validate_value(known->is, value);
  if (valid)
    metadata::write_member(row->member, options, strings::trim(value));
  return valid;
}

} // namespace

dynamic_configs::dynamic_configs(caf::actor_system& system, const config::node_options& options,
                                 std::shared_ptr<kafka::connection_limits> limits)
    : connections(std::move(limits)), system_(system), configured_(options), current_(options) {
  publish_limits();
}

void dynamic_configs::apply(const metadata::metadata_image& image, kafka::client_network* network) {
  auto overrides = image.overrides_of(node_id{configured_.node_id});
  if (overrides.one == of_this_broker_ && overrides.all == of_all_brokers_)
    return;
  of_this_broker_ = overrides.one;
  of_all_brokers_ = overrides.all;
  auto before = std::exchange(current_, configured_);
  for (const auto* source : {&of_all_brokers_, &of_this_broker_})
    for (const auto& [key, value] : *source)
      if (auto applied = override_option(current_, key, value); !applied)
        spdlog::warn("broker: cannot apply {}", applied.error().detail);
  publish_limits();
  resize_threads(before, network);
  if (current_.log_level != before.log_level)
    spdlog::set_level(spdlog::level::from_str(current_.log_level));
  for (const auto& option : metadata::broker_options_table())
    if (const auto* row = metadata::source_of(option).node;
        row && config::text_in(*row, current_) != config::text_in(*row, before))
      spdlog::info("broker: {} is now {}", option.is.name, config::text_in(*row, current_));
}

void dynamic_configs::publish_limits() {
  cleaner->threads = static_cast<std::size_t>(std::max(current_.log_cleaner_threads, 1));
  cleaner->memory_bytes = static_cast<std::size_t>(
      metadata::dynamic_number(dedupe_buffer_key, {of_this_broker_, of_all_brokers_}).value_or(0));
  cleaner->bytes_per_second = current_.log_cleaner_io_max_bytes_per_second;
  kafka::connection_limits::values limits;
  limits.per_ip = static_cast<std::size_t>(current_.max_connections_per_ip);
  if (auto overrides = config::parse_connection_overrides(current_.max_connections_per_ip_overrides))
    limits.by_ip = std::move(*overrides);
  limits.per_second = current_.max_connection_creation_rate;
  auto budgeted = client_threads_of(configured_).network;
  auto added = std::max(client_threads_of(current_).network, budgeted) - budgeted + cleaner->threads - 1;
  limits.reserved_descriptors = added * descriptors_per_thread;
  connections->set(std::move(limits));
}

void dynamic_configs::resize_threads(const config::node_options& before, kafka::client_network* network) {
  if (current_.num_io_threads != before.num_io_threads
      && !set_worker_count(system_, static_cast<std::size_t>(current_.num_io_threads)))
    spdlog::warn("broker: cannot apply num.io.threads: a thread did not start, or the scheduler is the application's");
  if (network && current_.num_network_threads != before.num_network_threads)
    if (auto resized = network->resize(client_threads_of(current_).network); !resized)
      spdlog::warn("broker: cannot apply num.network.threads: {}", resized.error().message());
}

error check_dynamic_config(const std::string& key, const std::string& value) {
  if (key == "max.connections.per.ip.overrides" && !config::parse_connection_overrides(value))
    return {errc::invalid_config, key + " must be IP:COUNT, such as 10.0.0.7:200, or a list of them"};
  if (metadata::find_broker_option(metadata::with_dots(key)))
    return {};
  if (metadata::find_node_row(metadata::with_underscores(key)) || config::find_kafka_alias(key)
      || config::is_kafka_network_key(key))
    return {errc::invalid_config, key + " is not dynamic: it is read from the node's configuration when it starts"};
  if (const auto* rule = config::find_kafka_key_rule(key))
    return {errc::invalid_config, "there is no broker option " + key + ": " + std::string{rule->reason}};
  return {};
}

} // namespace troupe
