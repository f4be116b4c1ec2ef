#include "tests/unit/cli/run_node.hpp"

#include "actors/node/node_check.hpp"
#include "actors/node/password_reset.hpp"
#include "actors/node/run_node.hpp"

std::optional<troupe::config::node_options> latest_node_options;

namespace troupe {

int run_node_process(const config::node_options& options, const application* types, const std::function<void()>&,
                     std::shared_ptr<security::declared_acls>, std::shared_ptr<const declared_names>) {
  latest_node_options = options;
  return types != nullptr ? 7 : 8;
}

result<void> check_node_credentials(config::node_options) { return {}; }
std::vector<std::string> certificate_warnings(const config::node_options&) { return {}; }
result<void> request_password_reset(const std::string&, const password_reset&) {
  return fail(errc::not_found, "no node runs");
}

} // namespace troupe
