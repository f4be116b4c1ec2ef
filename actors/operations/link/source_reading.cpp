#include "actors/operations/link/source_reading.hpp"

#include <charconv>

namespace troupe::operations {

error at_the_source(error problem) {
  problem.detail = "at the source: " + (problem.detail.empty() ? problem.message() : problem.detail);
  return problem;
}

result<topics_by_name> list_topics_by_name(admin_client& admin) {
  return admin.list_topics().transform([](const std::vector<admin_client::topic_info>& topics) {
    topics_by_name all;
    for (const auto& topic : topics)
      all.emplace(topic.name, topic);
    return all;
  });
}

result<std::map<std::string, described_configs>> describe_topic_configs(admin_client& admin,
                                                                        const std::vector<std::string>& topics) {
  constexpr std::size_t topics_per_request = 200;
  std::map<std::string, described_configs> all;
  for (std::size_t first = 0; first < topics.size(); first += topics_per_request) {
    wire::describe_configs_request request;
    for (auto i = first; i < std::min(first + topics_per_request, topics.size()); ++i)
      request.resources.push_back({static_cast<std::int8_t>(admin_client::resource_type::topic), topics[i], {}});
    auto response = admin.call_any<wire::describe_configs_response>(request);
    if (!response)
      return fail(std::move(response));
    for (auto& described : response->results) {
      auto name = described.resource_name;
      all[name] = std::move(described);
    }
  }
  return all;
}

std::string config_value(const described_configs& topic, std::string_view name) {
  for (const auto& config : topic.configs)
    if (config.name == name)
      return config.value.value_or("");
  return {};
}

std::int64_t config_number(const described_configs& topic, std::string_view name) {
  auto text = config_value(topic, name);
  std::int64_t number = -1;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

} // namespace troupe::operations
