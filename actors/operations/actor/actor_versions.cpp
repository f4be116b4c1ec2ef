#include "actors/operations/actor/actor_versions.hpp"

#include "actors/admin_client/actor_admin.hpp"
#include "actors/application/committed_state.hpp"
#include "actors/operations/moment.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/metadata/actor_history.hpp"
#include "runtime/metadata/topic_name.hpp"

namespace troupe::operations {

namespace {

/// Has each version once.
class version_list {
public:
  void add(const std::string& key, metadata::actor_configs configs) {
    if (!positions_.try_emplace(key, versions_.size()).second)
      return;
    auto take = [&configs](std::string_view name) {
      auto entry = configs.extract(std::string{name});
      return entry ? std::move(entry.mapped()) : "";
    };
    auto& added = versions_.emplace_back();
    added.number = strings::to_number<std::int64_t>(take(metadata::actor_version_key)).value_or(0);
    if (const auto time_ms = strings::to_number<std::int64_t>(take(metadata::actor_version_time_key)))
      added.time = timestamp_ms{*time_ms};
    added.principal = take(metadata::actor_version_principal_key);
    added.configs = std::move(configs);
  }

  void mark_current(const std::string& key) { versions_[positions_.at(key)].is_current = true; }

  /// Compaction keeps the last of several copies, which another broker may have written after a later version.
  std::vector<actor_version> take_sorted() {
    std::ranges::stable_sort(versions_, {}, [](const actor_version& one) {
      return std::tuple{one.is_current, one.time, one.number};
    });
    return std::move(versions_);
  }

private:
  std::map<std::string, std::size_t> positions_;
  std::vector<actor_version> versions_;
};

result<void> add_recorded_versions(admin_client& admin, const std::string& name, version_list& into) {
  const std::string topic{metadata::actor_history_topic_name};
  const auto found = application_support::topic_if_any(admin, topic);
  if (!found || !*found)
    return found.transform([](const auto&) {});
  auto ends = admin.list_offsets(topic, admin_client::latest);
  if (!ends)
    return fail(std::move(ends));
  auto add = [&](const client::received_record& record) {
    if (!record.key || !metadata::is_history_key_of(*record.key, name))
      return;
    metadata::actor_configs configs;
    for (const auto& header : record.headers())
      configs.emplace(header.key, header.value.value_or(""));
    into.add(std::string{*record.key}, std::move(configs));
  };
  return application_support::read_committed_records(admin, {topic, partition_id{0}}, offset{0},
                                                     (*ends)[partition_id{0}], add);
}

} // namespace

result<std::vector<actor_version>> read_actor_versions(admin_client& admin, const std::string& name) {
  auto current = admin_requests::find_actor(admin, name);
  if (!current && current.error() != errc::not_found)
    return fail(std::move(current));
  auto stamp = current ? admin_requests::find_version_stamp(admin, name) : metadata::actor_configs{};
  if (!stamp)
    return fail(std::move(stamp));
  version_list list;
  if (auto read = add_recorded_versions(admin, name, list); !read)
    return fail(read.error().code, "cannot read the history of actor '" + name + "': " + read.error().detail);
  if (current) { // the brokers may not have written it yet
    auto configs = to_configs(*current);
    configs.merge(*stamp);
    const auto key = metadata::history_key(name, configs);
    list.add(key, metadata::history_configs(configs));
    list.mark_current(key);
  }
  auto versions = list.take_sorted();
  if (versions.empty())
    return fail(std::move(current));
  return versions;
}

result<std::size_t> select_version(const std::vector<actor_version>& versions, std::string_view which) {
  using kind = admin_requests::start_point::kind;
  const auto point = parse_start(which);
  if (!point || (point->where != kind::at_offset && point->where != kind::at_time))
    return fail(errc::invalid_argument, "'" + printable(which)
                                            + "' is not a version: write its number, or a time such as "
                                              "@2026-01-31T12:00:00Z");
  for (auto position = versions.size(); position-- > 0;) {
    const auto& one = versions[position];
    if (point->where == kind::at_time ? one.time <= timestamp_ms{point->number} : one.number == point->number)
      return position;
  }
  return fail(errc::not_found, point->where == kind::at_time
                                   ? "the history has no version from before " + utc_text(timestamp_ms{point->number})
                                   : "the history has no version " + std::to_string(point->number));
}

std::vector<std::string> changed_keys(const metadata::actor_configs& before, const metadata::actor_configs& after) {
  std::vector<metadata::actor_configs::value_type> entries;
  std::ranges::set_symmetric_difference(before, after, std::back_inserter(entries));
  std::vector<std::string> keys;
  for (const auto& [key, value] : entries)
    if (keys.empty() || keys.back() != key)
      keys.push_back(key);
  return keys;
}

} // namespace troupe::operations
