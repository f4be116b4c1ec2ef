#include "cli/group/group_assignment.hpp"

#include "runtime/base/cursor.hpp"

namespace troupe::command {

namespace {

constexpr std::int16_t first_version = 0;
constexpr std::int32_t no_user_data = -1;

template <class T>
void append(std::string& to, T number) {
  to.resize(to.size() + sizeof number);
  store_be(to.data() + to.size() - sizeof number, number);
}

void append_text(std::string& to, const std::string& text) {
  append(to, static_cast<std::int16_t>(text.size()));
  to += text;
}

std::optional<std::string> take_text(read_cursor& from) {
  auto size = from.number<std::int16_t>();
  if (size < 0)
    return std::nullopt;
  return std::string{from.take(static_cast<std::size_t>(size))};
}

} // namespace

// version int16; topics int32 times: name (int16 length), partitions (int32 count, int32 each); user data
std::optional<partitions_by_topic> read_assignment(std::string_view data) {
  partitions_by_topic found;
  if (data.empty())
    return found;
  read_cursor in{data};
  in.number<std::int16_t>();
  for (auto topics = in.number<std::int32_t>(); topics > 0 && in.ok(); --topics) {
    auto name = take_text(in);
    if (!name)
      return std::nullopt;
    auto& partitions = found[*name];
    for (auto count = in.number<std::int32_t>(); count > 0 && in.ok(); --count)
      partitions.emplace_back(in.number<std::int32_t>());
  }
  return in.ok() ? std::optional{std::move(found)} : std::nullopt;
}

std::string write_assignment(const partitions_by_topic& given) {
  std::string out;
  append(out, first_version);
  append(out, static_cast<std::int32_t>(given.size()));
  for (auto& [topic, partitions] : given) {
    append_text(out, topic);
    append(out, static_cast<std::int32_t>(partitions.size()));
    for (auto partition : partitions)
      append(out, partition.value());
  }
  append(out, no_user_data);
  return out;
}

// version int16; topics int32 times: name (int16 length); user data; newer versions have more behind that
std::optional<std::vector<std::string>> read_subscription(std::string_view data) {
  std::vector<std::string> topics;
  read_cursor in{data};
  in.number<std::int16_t>();
  for (auto count = in.number<std::int32_t>(); count > 0 && in.ok(); --count) {
    auto name = take_text(in);
    if (!name)
      return std::nullopt;
    topics.push_back(std::move(*name));
  }
  return in.ok() ? std::optional{std::move(topics)} : std::nullopt;
}

std::string write_subscription(const std::vector<std::string>& topics) {
  std::string out;
  append(out, first_version);
  append(out, static_cast<std::int32_t>(topics.size()));
  for (auto& topic : topics)
    append_text(out, topic);
  append(out, no_user_data);
  return out;
}

assignments_by_member assign_ranges(const std::map<std::string, std::vector<std::string>>& topics_by_member,
                                    const std::map<std::string, std::int32_t>& sizes) {
  assignments_by_member given;
  std::map<std::string, std::vector<std::string>> members_by_topic;
  for (auto& [member, topics] : topics_by_member) {
    given[member];
    for (auto& topic : topics)
      members_by_topic[topic].push_back(member);
  }
  for (auto& [topic, members] : members_by_topic) {
    auto size = sizes.contains(topic) ? sizes.at(topic) : 0;
    auto count = static_cast<std::int32_t>(members.size());
    std::int32_t next = 0;
    for (std::int32_t i = 0; i < count; ++i)
      for (auto end = next + size / count + (i < size % count ? 1 : 0); next < end; ++next)
        given[members[static_cast<std::size_t>(i)]][topic].emplace_back(next);
  }
  return given;
}

} // namespace troupe::command
