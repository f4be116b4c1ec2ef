#include "actors/partition/event_summary.hpp"

#include <algorithm>
#include <array>
#include <string_view>

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

struct event_kind {
  spdlog::level::level_enum level;
  std::string_view plural;
};

/// In the order of partition_event.
constexpr std::array<event_kind, 11> event_kinds{{
    {spdlog::level::info, "truncations to match the leader"},
    {spdlog::level::warn, "full truncations to match the leader"},
    {spdlog::level::info, "copies restarted from a new leader"},
    {spdlog::level::info, "local logs deleted because this broker is no longer a replica"},
    {spdlog::level::err, "followers that lost acknowledged records"},
    {spdlog::level::err, "invalid fetch responses"},
    {spdlog::level::warn, "partitions that may have lost cached records"},
    {spdlog::level::err, "partitions that cannot use the object store"},
    {spdlog::level::info, "partitions that resumed from the object store"},
    {spdlog::level::info, "deletions of old records"},
    {spdlog::level::info, "compactions"},
}};

const event_kind& kind_of_event(partition_event event) { return event_kinds.at(static_cast<std::size_t>(event)); }

/// "orders (990), payments (5)", the largest first.
std::string counts_by_topic(const std::map<std::string, std::size_t>& counted) {
  std::vector<std::pair<std::string, std::size_t>> topics(counted.begin(), counted.end());
  std::stable_sort(topics.begin(), topics.end(), [](auto& a, auto& b) { return a.second > b.second; });
  auto named = std::min(topics.size(), event_summary::named_topics_max);
  std::string text;
  for (std::size_t i = 0; i < named; ++i)
    text += fmt::format("{}{} ({})", i == 0 ? "" : ", ", topics[i].first, topics[i].second);
  return named == topics.size() ? text : fmt::format("{} and {} other topic(s)", text, topics.size() - named);
}

} // namespace

void event_summary::log(partition_event event, const std::string& topic, std::int32_t partition,
                        const std::string& text) {
  auto level = kind_of_event(event).level;
  {
    std::lock_guard lock{mutex_};
    if (auto& seen = tallies_[event]; ++seen.events > detailed_max) {
      ++seen.counted[topic];
      level = spdlog::level::debug;
    }
  }
  spdlog::log(level, "partition {}-{}: {}", topic, partition, text);
}

std::vector<std::string> event_summary::flush() {
  std::map<partition_event, tally> taken;
  {
    std::lock_guard lock{mutex_};
    taken.swap(tallies_);
  }
  std::vector<std::string> lines;
  for (const auto& [event, seen] : taken) {
    if (seen.counted.empty())
      continue;
    const auto& kind = kind_of_event(event);
    lines.push_back(
        fmt::format("{} more {}: {}", seen.events - detailed_max, kind.plural, counts_by_topic(seen.counted)));
    spdlog::log(kind.level, "partition_manager: {}", lines.back());
  }
  return lines;
}

} // namespace troupe
