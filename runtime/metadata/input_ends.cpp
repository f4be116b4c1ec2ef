#include "runtime/metadata/input_ends.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/metadata/actor_definition.hpp"

#include <ranges>

namespace troupe::metadata {

input_ends input_ends::parse(std::string_view text) {
  input_ends all;
  for (const auto entry : strings::split(text, ',')) {
    const auto fields = strings::split(entry, ':');
    std::vector<std::int64_t> ends;
    for (const auto field : fields | std::views::drop(1))
      if (const auto end = strings::to_number<std::int64_t>(field))
        ends.push_back(*end);
    if (ends.size() + 1 == fields.size() && !fields.front().empty())
      all.ends_[std::string{fields.front()}] = std::move(ends);
  }
  return all;
}

std::string input_ends::to_string() const {
  std::string text;
  for (const auto& [topic, ends] : ends_) {
    auto entry = (text.empty() ? "" : ",") + topic;
    for (const auto end : ends)
      entry += ':' + std::to_string(end);
    if (text.size() + entry.size() <= actor_input_ends_max_bytes)
      text += entry;
  }
  return text;
}

void input_ends::add(const std::string& topic, const std::map<partition_id, offset>& ends) {
  auto& entry = ends_[topic];
  for (const auto& [partition, end] : ends)
    if (end > offset{0}) {
      entry.resize(static_cast<std::size_t>(partition.value()));
      entry.push_back(end.value());
    }
}

bool input_ends::add_from(const input_ends& other, const std::string& topic) {
  const auto found = other.ends_.find(topic);
  if (found == other.ends_.end())
    return false;
  ends_.insert(*found);
  return true;
}

bool input_ends::has_lost_newer(const std::string& topic, partition_id partition, offset start) const {
  const auto found = ends_.find(topic);
  if (found == ends_.end())
    return false;
  const auto index = static_cast<std::size_t>(partition.value());
  return start.value() > (index < found->second.size() ? found->second[index] : 0);
}

} // namespace troupe::metadata
