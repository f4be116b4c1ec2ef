#include "runtime/metadata/link_settings.hpp"

#include "runtime/base/option_check.hpp"

#include <algorithm>

#include <re2/re2.h>

namespace troupe::metadata {

namespace {

constexpr std::size_t link_name_max_bytes = 64;
constexpr std::size_t link_text_max_bytes = 4'096;
constexpr std::size_t link_patterns_max = 1'000;

std::shared_ptr<const RE2> compile_name_pattern(const std::string& pattern) {
  RE2::Options options{RE2::Quiet};
  options.set_dot_nl(true);
  return std::make_shared<const RE2>(pattern, options);
}

result<void> check_patterns(const std::string& what, const std::vector<std::string>& patterns) {
  if (patterns.size() > link_patterns_max)
    return fail(errc::invalid_request,
                what + ": at most " + std::to_string(link_patterns_max) + " patterns are allowed");
  for (const auto& pattern : patterns) {
    if (pattern.empty() || pattern.size() > link_text_max_bytes)
      return fail(errc::invalid_request,
                  what + ": a pattern has 1 to " + std::to_string(link_text_max_bytes) + " bytes");
    if (auto compiled = compile_name_pattern(pattern); !compiled->ok())
      return fail(errc::invalid_request, what + ": '" + pattern + "' is not a regular expression: " + compiled->error()
                                             + (pattern.starts_with('*') ? "; write .* for any characters" : ""));
  }
  return {};
}

} // namespace

result<void> validate_link_name(std::string_view name) {
  auto is_allowed = [](unsigned char c) {
    return (c < 128 && std::isalnum(c) != 0) || c == '.' || c == '_' || c == '-';
  };
  if (name.empty() || name.size() > link_name_max_bytes || !std::ranges::all_of(name, is_allowed))
    return fail(errc::invalid_request,
                "a link's name has 1 to " + std::to_string(link_name_max_bytes) + " letters, digits, '.', '_' and '-'");
  return {};
}

result<void> validate(const link_settings& settings) {
  option_check all;
  all.add(in_range("the length of source", settings.source.size(), 1, link_text_max_bytes));
  all.add(in_range("the length of source_config", settings.source_config.size(), 0, link_text_max_bytes));
  all.add(check_patterns("topics", settings.topics));
  all.add(check_patterns("excluded topics", settings.excluded_topics));
  all.add(check_patterns("groups", settings.groups));
  all.add(check_patterns("excluded groups", settings.excluded_groups));
  all.add(check_patterns("ACL principals", settings.acl_principals));
  if (settings.bytes_per_second != 0)
    all.add(in_range("the rate limit in bytes a second", settings.bytes_per_second, 1'000, INT64_MAX / 1'000'000));
  if (settings.replication_factor != -1)
    all.add(in_range("the replication factor", settings.replication_factor, 1, INT16_MAX));
  all.add(in_range("the sync interval in ms", settings.sync_interval_ms, 100, hour_ms));
  return all.outcome().transform_error([](const error& why) { return error{errc::invalid_request, why.detail}; });
}

name_filter::name_filter(const std::vector<std::string>& included, const std::vector<std::string>& excluded) {
  std::ranges::transform(included, std::back_inserter(included_), compile_name_pattern);
  std::ranges::transform(excluded, std::back_inserter(excluded_), compile_name_pattern);
}

bool name_filter::matches(std::string_view name) const {
  // To RE2, a name that is not UTF-8 does not even match the default.
  auto fits = [name](const auto& pattern) {
    return pattern->pattern() == ".*" || RE2::FullMatch({name.data(), name.size()}, *pattern);
  };
  return std::ranges::any_of(included_, fits) && std::ranges::none_of(excluded_, fits);
}

} // namespace troupe::metadata
