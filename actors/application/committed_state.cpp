#include "actors/application/committed_state.hpp"

#include "actors/admin_client/group_commits.hpp"
#include "actors/admin_client/poll_timer.hpp"
#include "runtime/metadata/actor_definition.hpp"
#include "runtime/wire/api_versions.hpp"
#include "runtime/worker/commit/input_mark.hpp"

#include <troupe/blocking.hpp>

namespace troupe::application_support {

namespace {

result<void> read_changelog(admin_client& admin, committed_state& state, bool is_stopped, const row_filter& keeps) {
  const auto& topic = state.changelog->name;
  auto ends = is_stopped ? settled_ends(admin, topic) : admin.list_offsets(topic, admin_client::latest, true);
  if (!ends)
    return fail(std::move(ends));
  state.ends = std::move(*ends);
  for (const auto& [input, position] : state.commits)
    if (const auto mark = worker::parse_input_mark(position.metadata).changelog;
        mark && mark->topic == state.changelog->id && state.ends.contains(input.partition))
      state.ends[input.partition] = std::max(state.ends[input.partition], mark->end);
  for (const auto& [partition, end] : state.ends) {
    auto& rows = state.rows.emplace_back();
    auto apply = [&rows, &keeps](const client::received_record& record) {
      if (std::string key{record.key.value_or("")}; record.value && (!keeps || keeps(key)))
        rows[std::move(key)] = *record.value;
      else
        rows.erase(key);
    };
    if (auto read = read_committed_records(admin, {topic, partition}, offset{0}, end, apply); !read)
      return read;
  }
  return {};
}

} // namespace

result<optional_topic> topic_if_any(admin_client& admin, const std::string& name) {
  auto topic = admin.describe_topic(name);
  if (!topic && topic.error() == errc::not_found)
    return std::nullopt;
  return topic.transform([](const auto& found) { return optional_topic{found}; });
}

std::int32_t partitions_of(const optional_topic& topic) {
  return topic ? static_cast<std::int32_t>(topic->partitions.size()) : 0;
}

result<metadata::metadata_level> metadata_level_of(admin_client& admin) {
  return admin
      .call_broker<wire::api_versions_response>(admin_client::any_broker, wire::api_versions_request{"troupe", "1"})
      .transform([](const wire::api_versions_response& versions) {
        for (const auto& feature : versions.finalized_features)
          if (feature.name == metadata::metadata_version_feature)
            return metadata::metadata_level{feature.max_version_level};
        return metadata::metadata_level::initial;
      });
}

result<bool> has_metadata_level(admin_client& admin, metadata::metadata_level level) {
  return metadata_level_of(admin).transform([level](metadata::metadata_level found) { return found >= level; });
}

result<void> await_condition(admin_client& admin, const std::string& what, const std::function<result<bool>()>& holds) {
  const poll_timer timer{admin};
  for (auto held = holds(); !held || !*held; held = holds()) {
    if (!held)
      return fail(std::move(held));
    if (!timer.pause(admin.options().retry_backoff_ms))
      return fail(errc::timed_out, "timed out waiting until " + what);
  }
  return {};
}

result<admin_client::partition_offsets> settled_ends(admin_client& admin, const std::string& topic) {
  admin_client::partition_offsets ends;
  return await_condition(
             admin, "no transaction is open in topic '" + topic + "'",
             [&] {
               return admin.list_offsets(topic, admin_client::latest).and_then([&](const auto& written) {
                 ends = written;
                 return admin.list_offsets(topic, admin_client::latest, true).transform([&](const auto& stable) {
                   return stable == ends;
                 });
               });
             })
      .transform([&] { return ends; });
}

std::string move_transaction(const std::string& actor) { return actor + "-move"; }

result<committed_state> read_committed_state(admin_client& admin, const std::string& name, bool is_stopped,
                                             const row_filter& keeps) {
  auto changelog = topic_if_any(admin, metadata::changelog_topic(name));
  if (!changelog)
    return fail(std::move(changelog));
  for (std::int32_t instance = -1; is_stopped && instance < partitions_of(*changelog); ++instance)
    if (auto aborted =
            abort_earlier_write(admin, instance < 0 ? move_transaction(name) : name + "-" + std::to_string(instance));
        !aborted)
      return fail(std::move(aborted));
  auto commits = fetch_group_commits(admin, name, is_stopped);
  if (!commits)
    return fail(std::move(commits));
  committed_state state{std::move(*commits), std::move(*changelog)};
  if (worker::has_lost_changelog(state.changelog ? state.changelog->id : topic_id{}, state.commits))
    return fail(errc::not_found, "its state is lost, because its changelog was deleted");
  return (state.changelog ? read_changelog(admin, state, is_stopped, keeps) : result<void>{}).transform([&] {
    return std::move(state);
  });
}

result<void> check_no_pending_repeats(const std::string& name, const client::offset_map& commits) {
  auto has_repeats = [](const auto& one) { return worker::parse_input_mark(one.second.metadata).repeats_end > 0; };
  if (std::ranges::none_of(commits, has_repeats))
    return {};
  return fail(errc::busy,
              "the actor has yet to rebuild the keys of an earlier reset: let it run until `troupe actor wait " + name
                  + "` returns");
}

client::offset_map with_marks(client::offset_map commits, const admin_client::topic_info& changelog,
                              admin_client::partition_offsets ends, const atomic_write::written_ends& written) {
  for (const auto& [partition, end] : written)
    if (partition.topic == changelog.name)
      ends[partition.partition] = end;
  for (auto& [input, position] : commits) {
    const auto end = ends.contains(input.partition) ? ends.at(input.partition) : offset{0};
    auto mark = worker::parse_input_mark(position.metadata);
    mark.changelog = {changelog.id, end};
    position.metadata = to_metadata(mark);
    if (input.topic == changelog.name) // of an actor without inputs
      position.next = end;
  }
  return commits;
}

} // namespace troupe::application_support
