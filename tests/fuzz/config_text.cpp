// The configuration: TOML, addresses, sizes and durations. Whatever is written, the answer is a configuration
// that holds what it promises, or mistakes that name a place within the text.
#include "config/kafka/kafka_properties.hpp"
#include "config/node/listener.hpp"
#include "config/node/listener_security.hpp"
#include "config/options/effective_options.hpp"
#include "config/text/quantity.hpp"
#include "config/topology.hpp"
#include "tests/fuzz/fuzz.hpp"
#include "tests/support/one_node_options.hpp"

#include <algorithm>
#include <set>
#include <string>

using namespace troupe::config;

namespace {

void check_options(std::string_view text, const overrides& changes) {
  auto options = parse_node_options(text, "node.toml", changes);
  auto again = parse_node_options(text, "node.toml", changes);
  CHECK(options.has_value() == again.has_value());
  if (options) {
    CHECK(*options == *again);
    CHECK(!options->listeners.empty() || !options->is_broker());
    CHECK(check_listeners(effective_listeners(*options), {}).empty());
    CHECK(options->num_partitions >= 1 && options->connections_max >= 1);
    return;
  }
  CHECK(!options.error().empty());
  const auto line_end = text.find('\n') == text.npos ? '\r' : '\n';
  auto lines = 1 + static_cast<unsigned>(std::count(text.begin(), text.end(), line_end));
  for (auto& mistake : options.error()) {
    CHECK(!mistake.what.empty() && !mistake.message().empty());
    CHECK(mistake.where.line <= lines + 1);
  }
}

/// The whole file, as of a cluster: nobody in it is there twice.
void check_cluster(std::string_view text) {
  auto cluster = parse_topology(text, "cluster.toml");
  if (!cluster) {
    CHECK(!cluster.error().empty());
    return;
  }
  std::set<std::int32_t> ids;
  std::set<std::string> names;
  for (auto& node : cluster->nodes) {
    CHECK(ids.insert(node.node_id).second && names.insert(node.name).second);
    CHECK(node.listeners.empty() == !node.is_broker());
    CHECK(node.voters.size() <= node.peers.size()
          && (node.peers.size() <= cluster->nodes.size()
              || cluster->sources.at(node.name).contains("controller_quorum_voters")));
  }
}

/// The second half is an overlay, and the value of every variable in the first.
void check_overlay(std::string_view text) {
  auto base = text.substr(0, text.size() / 2);
  std::string rest{text.substr(base.size())};
  topology_request request;
  request.overlays = {{"overlay.toml", rest}};
  request.variables = [&](const std::string&) { return rest; };
  if (auto expanded = expand_variables(base, "cluster.toml", request.variables))
    CHECK(std::count(expanded->begin(), expanded->end(), '\n') == std::count(base.begin(), base.end(), '\n'));
  if (auto merged = parse_topology(base, "cluster.toml", request))
    for (auto& entry : merged->actors)
      CHECK(troupe::metadata::parse_actor(entry.definition.name, to_configs(entry.definition)) == entry.definition);
}

/// As a properties file, and with its lines as variables.
void check_kafka_forms(std::string_view text) {
  auto request = with_topic_checks({});
  auto check = [&](std::string_view file) {
    auto parsed = parse_topology(file, "server.properties", request);
    CHECK(parsed || !parsed.error().empty());
    if (parsed) {
      CHECK(check_listeners(effective_listeners(parsed->nodes.at(0)), {}).empty());
      CHECK(!effective_options(*parsed, parsed->nodes.at(0)).empty());
    }
  };
  check(text);
  for (auto& one : read_properties(text, {}).value_or(setting_list{}))
    request.environment["TROUPE_" + one.name] = one.value;
  check({});
}

void check_values(std::string_view text) {
  check_kafka_forms(text);
  if (auto size = parse_size_bytes(text); size && *size >= 0)
    CHECK(parse_size_bytes(format_size(*size)) == size);
  if (auto duration = parse_duration_ms(text); duration && *duration >= 0)
    CHECK(parse_duration_ms(format_duration(*duration)) == duration);
  if (auto listener = parse_listener(text, "--listen")) {
    auto again = parse_address(to_string(*listener));
    CHECK(again && again->host == listener->host && again->port == listener->port);
  }
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  fuzz::input in{data, size};
  auto what = in.number<std::uint8_t>();
  overrides changes;
  if (what % 4 == 1)
    changes.listeners.emplace_back(in.text(what));
  if (what % 4 == 2)
    changes.settings.emplace_back(in.text(what));
  if (what % 4 == 3)
    check_values(in.rest());
  else
    check_options(in.rest(), changes);
  if (what % 4 == 0) {
    check_cluster(in.rest());
    check_overlay(in.rest());
  }
  return 0;
}
