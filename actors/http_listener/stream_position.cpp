#include "actors/http_listener/stream_position.hpp"

#include "runtime/base/strings.hpp"

#include <algorithm>

namespace troupe::http_listener {

namespace {

partition_id partition_at(std::size_t index) { return partition_id{static_cast<std::int32_t>(index)}; }

} // namespace

offset stream_position::at(partition_id partition) const noexcept {
  const auto index = static_cast<std::size_t>(partition.value());
  return offset{index < offsets.size() ? offsets[index] : 0};
}

void stream_position::set(partition_id partition, offset next) {
  const auto index = static_cast<std::size_t>(partition.value());
  offsets.resize(std::max(offsets.size(), index + 1));
  offsets[index] = next.value();
}

void stream_position::advance(partition_id partition, offset next) { set(partition, std::max(at(partition), next)); }

std::vector<partition_id> partitions_ahead(const stream_position& ahead, const stream_position& behind) {
  std::vector<partition_id> found;
  for (std::size_t i = 0; i < ahead.offsets.size(); ++i)
    if (ahead.offsets[i] > behind.at(partition_at(i)).value())
      found.push_back(partition_at(i));
  return found;
}

double offsets_ahead(const stream_position& ahead, const stream_position& behind) noexcept {
  double sum = 0;
  for (std::size_t i = 0; i < ahead.offsets.size(); ++i)
    sum += static_cast<double>(std::max<std::int64_t>(ahead.offsets[i] - behind.at(partition_at(i)).value(), 0));
  return sum;
}

stream_position earliest_of(stream_position one, const stream_position& other) {
  for (std::size_t i = 0; i < one.offsets.size(); ++i)
    one.offsets[i] = std::min(one.offsets[i], other.at(partition_at(i)).value());
  return one;
}

void append_event_id(const stream_position& position, std::string& out) {
  out += position.topic.to_string();
  for (const auto next : position.offsets)
    out.append(1, '.').append(std::to_string(next));
}

std::optional<stream_position> parse_event_id(std::string_view text) {
  const auto parts = strings::split(text, '.');
  const auto topic = topic_id::parse(parts.front());
  if (!topic || parts.size() < 2)
    return std::nullopt;
  stream_position position{*topic, {}};
  for (std::size_t i = 1; i < parts.size(); ++i)
    if (position.offsets.emplace_back(strings::to_number<std::int64_t>(parts[i]).value_or(-1)) < 0)
      return std::nullopt;
  return position;
}

} // namespace troupe::http_listener
