#include "runtime/metadata/configs/failed_jobs_topic.hpp"

#include "runtime/base/crc32c.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/metadata/configs/config_value.hpp"
#include "runtime/metadata/topic_name.hpp"

#include <algorithm>

namespace troupe::metadata {

namespace {

constexpr std::int64_t failed_jobs_retention_ms = 30LL * 24 * 3'600'000;
/// Leaves room in a topic's name for the checksum, "-failed" and a number.
constexpr std::size_t failed_jobs_stem_max_bytes = 220;
/// If all these names are taken, the failed jobs stay in their queue.
constexpr int failed_jobs_names_max = 9;

/// A mirror of another cluster's topic cannot be written.
bool holds_failed_jobs_of(const topic& which, std::string_view group) {
  return value_or_empty(which.configs, failed_jobs_group_key) == group && !which.is_mirror();
}

bool lists_all_sources(std::string_view listed, std::string_view wanted) {
  const auto names = split_list(listed);
  return std::ranges::all_of(split_list(wanted), [&](auto one) { return std::ranges::count(names, one) > 0; });
}

/// No default of the brokers may remove a letter early, or refuse one that has no key or is large.
new_topic new_failed_jobs_topic(const std::string& name, const std::string& group, const std::string& sources) {
  new_topic wanted;
  wanted.name = name;
  wanted.partitions = 1;
  wanted.configs = {{std::string{failed_jobs_group_key}, group},
                    {std::string{copied_from_key}, sources},
                    {"cleanup.policy", "delete"},
                    {"retention.ms", std::to_string(failed_jobs_retention_ms)},
                    {"retention.bytes", "-1"},
                    {"max.message.bytes", std::to_string(limits::large_batch_max_bytes)}};
  return wanted;
}

} // namespace

std::string preferred_failed_jobs_topic(std::string_view group) {
  std::string stem{group.substr(0, failed_jobs_stem_max_bytes)};
  std::ranges::replace_if(
      stem,
      [](char one) {
        return check_topic_name(std::string{'a', one}) != errc::none;
      },
      '_');
  if (stem != group)
    stem += "-" + std::to_string(crc32c(group));
  return stem + "-failed";
}

std::string failed_jobs_topic(const metadata_image& image, std::string_view group) {
  const auto preferred = preferred_failed_jobs_topic(group);
  std::optional<std::string> owned;
  std::optional<std::string> free;
  for (int number = 1; number <= failed_jobs_names_max; ++number) {
    const auto name = number == 1 ? preferred : preferred + "-" + std::to_string(number);
    const auto* known = image.find_topic(name);
    if (known != nullptr && holds_failed_jobs_of(*known, group))
      owned = name; // the last one, so that a promoted mirror does not displace the topic in use
    if (!free && known == nullptr && image.find_lookalike(name) == nullptr)
      free = name;
  }
  return owned.value_or(free.value_or(preferred));
}

std::vector<std::string_view> copied_from(const topic& which) {
  return split_list(value_or_empty(which.configs, copied_from_key));
}

std::string sources_to_record(const metadata_image& image, const std::string& source) {
  const auto* known = image.find_topic(source);
  const auto inherited = known == nullptr ? "" : value_or_empty(known->configs, copied_from_key);
  return inherited.empty() ? source : source + "," + std::string{inherited};
}

std::optional<command> prepare_failed_jobs_topic(const metadata_image& image, const std::string& name,
                                                 const std::string& group, const std::string& source) {
  const auto sources = sources_to_record(image, source);
  const auto* known = image.find_topic(name);
  if (known == nullptr || !holds_failed_jobs_of(*known, group)) // the controller refuses a name that is taken
    return command{create_topics{{new_failed_jobs_topic(name, group, sources)}, false}};
  if (lists_all_sources(value_or_empty(known->configs, copied_from_key), sources))
    return std::nullopt;
  const config_change addition{std::string{copied_from_key}, config_operation::append, sources};
  return command{alter_configs{{altered_resource{resource_kind::topic, name, {addition}}}, false}};
}

result<config_overrides> keeping_failed_jobs_configs(const config_overrides& before, config_overrides after) {
  for (const auto key : {failed_jobs_group_key, copied_from_key}) {
    const std::string name{key};
    const std::string stored{value_or_empty(before, key)};
    const auto wanted = value_or_empty(after, key);
    const auto is_kept = key == copied_from_key ? lists_all_sources(wanted, stored) : wanted == stored;
    if (wanted.empty() && stored.empty()) // tools that write back what they have described send the empty default
      after.erase(name);
    else if (wanted.empty())
      after[name] = stored;
    else if (!stored.empty() && !is_kept)
      return fail(errc::invalid_config, name + " must keep '" + stored + "' until the topic is deleted");
  }
  return after;
}

} // namespace troupe::metadata
