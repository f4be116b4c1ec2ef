#include "cli/common/new_names.hpp"

#include "runtime/base/near_word.hpp"

#include <algorithm>

namespace troupe::command {

namespace {

template <class Item>
std::vector<std::string_view> listed_names(const result<std::vector<Item>>& items) {
  std::vector<std::string_view> names;
  if (items)
    for (const auto& item : *items)
      names.push_back(item.name);
  return names;
}

} // namespace

std::string did_you_mean(std::string_view name, std::vector<std::string_view> known) {
  std::erase(known, name);
  std::string nearest{near_word(name, known)};
  return nearest.empty() ? "" : "; did you mean '" + nearest + "'?";
}

result<topic_info> await_or_create_topic(const streams& to, admin_client& admin, const std::string& name,
                                         std::optional<std::int32_t> only) {
  auto before = admin.describe_topic(name);
  if (!before && (before.error() == errc::io_error || before.error() == errc::timed_out)) // retried already
    return before;
  auto topic = before && only ? before : admin.await_topic(name, true);
  if (topic && !before && before.error() == errc::not_found)
    report(to,
           "created topic '" + name + "', which did not exist" + did_you_mean(name, listed_names(admin.list_topics())));
  if (!topic || !only)
    return topic;
  topic = topic->only({partition_id{*only}});
  if (topic && topic->partitions.front().leader < 0) // this request waits for the leader
    return admin.list_offsets(*topic, admin_client::earliest).transform([&](const auto&) { return *topic; });
  return topic;
}

void report_new_group(const streams& to, const admin_client& admin, const std::string& name,
                      const std::string& effect) {
  auto groups = admin_client{admin.access(), {.timeout_ms = hint_timeout_ms, .bootstrap_wait_ms = 0}}.list_groups();
  if (auto names = listed_names(groups); groups && std::ranges::count(names, name) == 0)
    report(to, "group '" + name + "' is new: " + effect + did_you_mean(name, names));
}

} // namespace troupe::command
