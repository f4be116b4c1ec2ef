#include "tests/unit/cli/run_node.hpp"

#include "actors/node/node_check.hpp"
#include "actors/node/run_node.hpp"

std::optional<troupe::config::node_options> latest_node_options;

namespace troupe {

int run_node(const config::node_options& options, const troupe::application&, const std::function<void()>&) {
  latest_node_options = options;
  return 7;
}

result<void> check_node_credentials(config::node_options) { return {}; }
std::vector<std::string> certificate_warnings(const config::node_options&) { return {}; }

int run_node_without_actors(const config::node_options& options, const std::function<void()>&) {
  latest_node_options = options;
  return 8;
}

} // namespace troupe
