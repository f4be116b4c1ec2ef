#include "runtime/metadata/configs/schemas_topic.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/metadata/configs/config_option.hpp"

namespace troupe::metadata {

std::string schemas_topic_problem(std::size_t partitions, const config_overrides& configs) {
  if (partitions != 1)
    return "the schema registry needs _schemas to have exactly one partition";
  if (auto policy = configs.find("cleanup.policy");
      policy == configs.end() || strings::trim(policy->second) != "compact")
    return "the schema registry needs cleanup.policy=compact on _schemas, or schemas would expire";
  return {};
}

} // namespace troupe::metadata
