#include "actors/http_listener/stream_position.hpp"

#include "runtime/base/strings.hpp"

#include <algorithm>

namespace troupe::http_listener {

namespace {

partition_id partition_at(std::size_t index) { return partition_id{static_cast<std::int32_t>(index)}; }

std::optional<partition_point> parse_point(std::string_view text) {
  const auto numbers = strings::split(text, '-');
  const auto next = strings::to_number<std::int64_t>(numbers.front());
  if (!next || numbers.size() > 2)
    return std::nullopt;
  if (numbers.size() == 1)
    return partition_point{offset{*next}};
  const auto epoch = strings::to_number<std::int32_t>(numbers.back());
  if (!epoch)
    return std::nullopt;
  return partition_point{offset{*next}, leader_epoch{*epoch}};
}

} // namespace

partition_point stream_position::point(partition_id partition) const noexcept {
  const auto index = static_cast<std::size_t>(partition.value());
  return index < points.size() ? points[index] : partition_point{};
}

void stream_position::set(partition_id partition, partition_point to) {
  const auto index = static_cast<std::size_t>(partition.value());
  points.resize(std::max(points.size(), index + 1));
  points[index] = to;
}

void stream_position::advance(partition_id partition, partition_point to) {
  const auto own = point(partition);
  const auto keeps_own = to.next < own.next || (to.next == own.next && to.epoch == no_leader_epoch);
  set(partition, keeps_own ? own : to);
}

std::vector<partition_id> partitions_ahead(const stream_position& ahead, const stream_position& behind) {
  std::vector<partition_id> found;
  for (std::size_t i = 0; i < ahead.points.size(); ++i)
    if (ahead.points[i].next > behind.at(partition_at(i)))
      found.push_back(partition_at(i));
  return found;
}

double offsets_ahead(const stream_position& ahead, const stream_position& behind) noexcept {
  double sum = 0;
  for (std::size_t i = 0; i < ahead.points.size(); ++i) {
    const auto distance = ahead.points[i].next.value() - behind.at(partition_at(i)).value();
    sum += static_cast<double>(std::max<std::int64_t>(distance, 0));
  }
  return sum;
}

stream_position earliest_of(stream_position one, const stream_position& other) {
  for (std::size_t i = 0; i < one.points.size(); ++i)
    if (other.at(partition_at(i)) < one.points[i].next)
      one.points[i] = other.point(partition_at(i));
  return one;
}

bool leads_to(const stream_position& start, const stream_position& wanted) noexcept {
  for (std::size_t i = 0; i < start.points.size(); ++i) {
    const auto from = start.points[i];
    const auto to = wanted.point(partition_at(i));
    if (from.next > to.next)
      return false;
    const auto needs_check = from.next == to.next && to.next > offset{0} && to.epoch != no_leader_epoch;
    if (needs_check && (from.epoch == no_leader_epoch || to.precedes_epoch(from.epoch)))
      return false;
  }
  return true;
}

void append_event_id(const stream_position& position, std::string& out, id_format format) {
  out += position.topic.to_string();
  for (const auto& [next, epoch] : position.points) {
    out.append(1, '.').append(std::to_string(next.value()));
    if (format == id_format::offsets_and_epochs && epoch != no_leader_epoch)
      out.append(1, '-').append(std::to_string(epoch.value()));
  }
}

std::optional<stream_position> parse_event_id(std::string_view text) {
  const auto parts = strings::split(text, '.');
  const auto topic = topic_id::parse(parts.front());
  if (!topic || parts.size() < 2)
    return std::nullopt;
  stream_position position{*topic, {}};
  for (std::size_t i = 1; i < parts.size(); ++i) {
    const auto point = parse_point(parts[i]);
    if (!point)
      return std::nullopt;
    position.points.push_back(*point);
  }
  return position;
}

} // namespace troupe::http_listener
