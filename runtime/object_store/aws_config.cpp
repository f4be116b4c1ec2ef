#include "runtime/object_store/aws_config.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/object_store/store_url.hpp"
#include "runtime/security/text.hpp"

#include <filesystem>

namespace troupe::objects {

namespace {

struct aws_partition {
  std::string_view region_prefix;
  const char* domain;
  const char* dual_stack_domain;
};

constexpr aws_partition aws_partitions[] = {{"cn-", "amazonaws.com.cn", "api.amazonwebservices.com.cn"},
                                            {"eusc-", "amazonaws.eu", "api.amazonwebservices.eu"},
                                            {"", "amazonaws.com", "api.aws"}};

/// Without a comment after it, and without quotes.
std::string ini_value(std::string_view text) {
  text = strings::trim(text.substr(0, std::min(text.find(" #"), text.find(" ;"))));
  if (text.size() >= 2 && text.front() == text.back() && (text.front() == '"' || text.front() == '\''))
    text = text.substr(1, text.size() - 2);
  return std::string{text};
}

std::string section_name(std::string_view line) {
  auto name = strings::trim(line.substr(1, line.find(']') - 1));
  auto kind = strings::lower(name.substr(0, name.find_first_of(" \t")));
  if (kind.size() == name.size() || (kind != "profile" && kind != "services"))
    return std::string{name};
  return (kind == "profile" ? "" : "services ") + ini_value(name.substr(kind.size()));
}

result<void> read_aws_file(aws_config& config, const char* variable, const std::string& name) {
  auto path = config.variable(variable);
  if (path.empty())
    path = "~/.aws/" + name;
  if (auto home = config.variable("HOME"); path.starts_with("~/"))
    path = home.empty() ? "" : home + path.substr(1);
  if (std::error_code ignored; !std::filesystem::exists(path, ignored))
    return {};
  config.files += (config.files.empty() ? "" : " and ") + path;
  return security::read_small_file(path).transform(
      [&](const std::string& text) { config.profiles.read(text, name == "config"); });
}

aws_setting profile_setting(const aws_config& config, const std::string& key) {
  auto name = selected_profile(config.variable);
  return {config.profiles[name][key], key + " in the AWS profile [" + printable(name) + "]"};
}

result<void> check_aws_choices(const aws_config& config) {
  for (auto [key, choices] : {std::pair<const char*, std::string_view>{"use_fips_endpoint", "true false"},
                              {"use_dualstack_endpoint", "true false"},
                              {"ignore_configured_endpoint_urls", "true false"},
                              {"sts_regional_endpoints", "regional legacy"},
                              {"ec2_metadata_service_endpoint_mode", "ipv4 ipv6"},
                              {"s3.addressing_style", "auto path virtual"}}) {
    auto allowed = strings::split(choices, ' ');
    if (auto set = config.get(key); !set.value.empty() && std::ranges::count(allowed, strings::lower(set.value)) == 0)
      return set.invalid("use " + strings::join(allowed, " or "));
  }
  return {};
}

} // namespace

std::string aws_profile::operator[](const std::string& key) const {
  auto found = values.find(key);
  return found == values.end() ? "" : found->second;
}

void aws_profiles::read(std::string_view text, bool is_config) {
  std::map<std::string, aws_profile> found;
  std::map<std::string, aws_profile> unprefixed; // AWS's SDKs ignore these in the config file
  auto* into = &found;
  std::string section = "default";
  std::string parent;
  std::size_t parent_indent = 0;
  for (auto raw : strings::split(text, '\n')) {
    auto line = strings::trim(raw);
    auto equals = line.find('=');
    if (line.starts_with('[')) {
      section = section_name(line);
      const auto is_bare = section != "default" && !section.starts_with("services ")
                           && strings::trim(line.substr(1, line.find(']') - 1)) == section;
      into = is_config && is_bare ? &unprefixed : &found;
      into->try_emplace(section);
      parent.clear();
    } else if (equals != std::string_view::npos && !line.starts_with('#') && !line.starts_with(';')) {
      auto key = strings::lower(strings::trim(line.substr(0, equals)));
      for (const auto* known : {"aws_access_key_id", "aws_secret_access_key", "aws_session_token"})
        key = security::is_same_name(key, known) ? known : key;
      auto rest = line.substr(equals + 1);
      auto value = key == "credential_process" ? std::string{strings::trim(rest)} : ini_value(rest);
      if (auto indent = raw.find_first_not_of(" \t"); !parent.empty() && indent > parent_indent) {
        key.insert(0, parent + '.');
      } else {
        parent = value.empty() ? key : "";
        parent_indent = indent;
      }
      (*into)[section].values[key] = value;
    }
  }
  found.merge(unprefixed);
  for (auto& [name, profile] : found) {
    auto& earlier = sections[name].values;
    if (!is_config && profile.values.contains("aws_access_key_id")) { // they rank above all of these
      earlier.erase("aws_session_token");
      earlier.erase("credential_process");
      profile.values.erase("credential_process");
    }
    profile.values.merge(earlier);
    earlier = std::move(profile.values);
  }
}

aws_profile aws_profiles::operator[](const std::string& name) const {
  auto found = sections.find(name);
  if (found == sections.end())
    found = std::ranges::find_if(sections, [&](const auto& one) { return security::is_same_name(one.first, name); });
  return found == sections.end() ? aws_profile{} : found->second;
}

std::unexpected<error> aws_setting::invalid(const std::string& advice) const {
  return fail(errc::invalid_config, origin + " is '" + printable(value) + "': " + advice);
}

result<std::optional<int>> aws_setting::number(int max) const {
  auto parsed = strings::to_number<int>(value);
  if (!value.empty() && (!parsed || *parsed < 1 || *parsed > max))
    return invalid("use a whole number from 1 to " + std::to_string(max));
  return parsed;
}

std::string selected_profile(const environment& variable) {
  for (const auto* name : {"AWS_PROFILE", "AWS_DEFAULT_PROFILE"})
    if (auto value = variable(name); !value.empty())
      return value;
  return "default";
}

result<aws_config> aws_config::load(environment variable) {
  // A Kubernetes secret made with echo ends in a line break.
  aws_config config{
      [raw = std::move(variable)](const char* name) { return std::string{strings::trim(raw(name), "\r\n")}; }};
  if (auto read = read_aws_file(config, "AWS_CONFIG_FILE", "config"); !read)
    return fail(errc::invalid_config, read.error().detail + "; make it readable, or set AWS_CONFIG_FILE=/dev/null");
  if (auto read = read_aws_file(config, "AWS_SHARED_CREDENTIALS_FILE", "credentials"); !read)
    config.unreadable_credentials = read.error().detail;
  for (auto [key, target] : {std::pair<const char*, std::optional<int>*>{"max_attempts", &config.attempts_max},
                             {"metadata_service_num_attempts", &config.metadata_attempts_max},
                             {"metadata_service_timeout", &config.metadata_timeout_s}}) {
    auto number = config.get(key).number(10'000);
    if (!number)
      return fail(std::move(number));
    *target = *number;
  }
  if (auto services = profile_setting(config, "services");
      !services.value.empty() && config.profiles["services " + services.value].values.empty())
    return services.invalid("there is no such [services] section in " + config.files);
  return check_aws_choices(config).transform([&] { return std::move(config); });
}

aws_setting aws_config::get(const std::string& key) const {
  auto name = "AWS_" + strings::upper(key);
  auto value = variable(name.c_str());
  return value.empty() ? profile_setting(*this, key) : aws_setting{value, name};
}

bool aws_config::is(const std::string& key, std::string_view value) const {
  return strings::equal_ignoring_case(get(key).value, value);
}

result<std::string> aws_config::region(const std::string& fallback) const {
  auto set =
      get(variable("AWS_REGION").empty() && !variable("AWS_DEFAULT_REGION").empty() ? "default_region" : "region");
  if (!set.value.empty() && !is_plain_name(set.value))
    return fail(errc::invalid_argument, set.invalid("use a name such as us-east-1").error().detail);
  return set.value.empty() ? fallback : set.value;
}

aws_setting aws_config::endpoint(const std::string& service) const {
  if (is("ignore_configured_endpoint_urls", "true"))
    return {};
  for (const auto& name : {"AWS_ENDPOINT_URL_" + strings::upper(service), std::string{"AWS_ENDPOINT_URL"}})
    if (auto url = variable(name.c_str()); !url.empty())
      return {url, name};
  auto key = service + ".endpoint_url";
  auto section = "services " + profile_setting(*this, "services").value;
  if (auto url = profiles[section][key]; !url.empty())
    return {url, key + " in the AWS section [" + printable(section) + "]"};
  auto nested = profile_setting(*this, key); // as several providers document it, for a plugin of AWS's CLI
  return nested.value.empty() ? profile_setting(*this, "endpoint_url") : nested;
}

std::string aws_config::amazon_endpoint(const std::string& service, const std::string& region) const {
  const auto& partition =
      *std::ranges::find_if(aws_partitions, [&](const auto& one) { return region.starts_with(one.region_prefix); });
  auto is_dual = is("use_dualstack_endpoint", "true") || is(service + ".use_dualstack_endpoint", "true");
  auto is_always_fips = service == "sts" && region.starts_with("us-gov-") && !is_dual;
  auto start = "https://" + service + (is("use_fips_endpoint", "true") && !is_always_fips ? "-fips." : ".");
  if (is_dual && service == "s3")
    return start + "dualstack." + region + '.' + partition.domain;
  return start + region + '.' + (is_dual ? partition.dual_stack_domain : partition.domain);
}

} // namespace troupe::objects
