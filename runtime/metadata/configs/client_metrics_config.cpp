#include "runtime/metadata/configs/client_metrics_config.hpp"

#include "runtime/base/strings.hpp"

#include <re2/re2.h>

#include <algorithm>
#include <array>

namespace troupe::metadata {

namespace {

constexpr std::array<config_option, 3> client_metrics_options{{
    {"interval.ms", option_type::int32, "300000", 100, 3'600'000, "", option_effect::none,
     "Time between two pushes of a client's metrics."},
    {"match", option_type::list, "", 0, 0, "", option_effect::none,
     "SELECTOR=REGEX pairs that a client must all match; empty matches every client."},
    {"metrics", option_type::list, "", 0, 0, "", option_effect::none,
     "Prefixes of the subscribed metric names; * is all of them."},
}};

constexpr std::string_view client_selectors = "client_id, client_instance_id, client_software_name, "
                                              "client_software_version, client_source_address, client_source_port";

result<void> validate_client_match(std::string_view pattern) {
  auto refuse = [&](const std::string& why) {
    return fail(errc::invalid_config, "match = " + std::string{pattern.substr(0, 200)} + ": " + why);
  };
  if (std::ranges::count(pattern, '=') != 1 || pattern.ends_with('='))
    return refuse("must be SELECTOR=REGEX");
  const auto equals = pattern.find('=');
  if (std::ranges::count(split_list(client_selectors), strings::trim(pattern.substr(0, equals))) == 0)
    return refuse("the selector must be one of " + std::string{client_selectors});
  if (const RE2 regex{std::string{strings::trim(pattern.substr(equals + 1))}, RE2::Quiet}; !regex.ok())
    return refuse("not an RE2 regular expression: " + regex.error().substr(0, 200));
  return {};
}

} // namespace

const config_option* find_client_metrics_option(std::string_view name) {
  const auto* found = std::ranges::find(client_metrics_options, name, &config_option::name);
  return found == client_metrics_options.end() ? nullptr : found;
}

error unknown_client_metrics_option(std::string_view name, bool /*with_hint*/, std::string_view /*value*/) {
  return {errc::invalid_request, "there is no client metrics config " + std::string{name.substr(0, 200)}
                                     + ": use interval.ms, match or metrics"};
}

result<std::vector<effective_config>> describe_client_metrics(const metadata_image& image, const std::string& name) {
  if (name.empty() || name.size() > INT16_MAX)
    return fail(errc::invalid_request, "the name of a client metrics subscription has 1 to 32767 bytes");
  const auto* own = image.client_metrics().find(name);
  std::vector<effective_config> all;
  for (const auto& option : client_metrics_options) {
    auto& config = all.emplace_back();
    config.option = &option;
    config.value = option.default_value;
    if (own && own->contains(option.name)) {
      config.value = own->find(option.name)->second;
      config.source = config_source::client_metrics;
      config.synonyms.push_back({option.name, config.value, config.source});
    }
  }
  return all;
}

result<void> validate_client_metrics(const config_overrides& configs) {
  for (const auto& option : client_metrics_options) {
    const auto found = configs.find(option.name);
    if (found == configs.end())
      continue;
    if (auto valid = validate_value(option, found->second); !valid)
      return fail(to_int64(found->second) ? errc::invalid_request : errc::invalid_config, valid.error().detail);
  }
  if (const auto match = configs.find("match"); match != configs.end())
    for (auto pattern : split_list(match->second))
      if (auto valid = validate_client_match(pattern); !valid)
        return valid;
  return {};
}

} // namespace troupe::metadata
