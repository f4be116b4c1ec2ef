#include "actors/worker/any_thread/input_progress.hpp"

#include "actors/worker/any_thread/actor_request.hpp"
#include "actors/worker/any_thread/actor_topics.hpp"
#include "runtime/client/broker_errors.hpp"
#include "runtime/client/fetched_offsets.hpp"
#include "runtime/wire/list_offsets.hpp"
#include "runtime/wire/read_actor.hpp"
#include "runtime/worker/asks/state_read.hpp"
#include "runtime/worker/intake/input_lanes.hpp"

namespace troupe::worker {

namespace {

constexpr std::int64_t progress_request_timeout_ms = 2'000;
constexpr std::int64_t latest_offset_timestamp = -1;

result<client::offset_map> commits_in(const result<wire::offset_fetch_response>& response) {
  if (!response)
    return fail(response.error().code, response.error().detail);
  auto all = client::offsets_in(*response);
  if (const auto code = all.front().first_error_code(); code != 0)
    return fail(client::errc_of(code), "cannot fetch the committed offsets");
  return std::move(all.front().offsets);
}

result<pending_work> work_in(const result<wire::read_actor_response>& response) {
  if (!response)
    return fail(response.error().code, response.error().detail);
  if (!response->rows.empty())
    return decode_pending_work(response->rows[0].value.view());
  const auto code = static_cast<wire::error_code>(response->error_code);
  if (code == wire::error_code::invalid_request) // it has no stores
    return pending_work{};
  return fail(errc::busy, "cannot ask the source");
}

} // namespace

client::partition_set all_partitions_of(const metadata::metadata_image& image, std::span<const std::string> topics) {
  client::partition_set all;
  for (const auto& topic : topics)
    for (auto number = std::max(partition_count(image, topic), 1); number-- > 0;)
      all.insert({topic, partition_id{number}});
  return all;
}

std::int64_t forwarding_lane_of(const placed_settings& actor, std::int32_t homes) {
  return actor.repartitions() ? lane_of_all_but_asks(actor.definition.name) : lane_of_foreign_keys(homes);
}

void list_ends(caf::event_based_actor* self, const cluster_access& cluster, const metadata::metadata_image& image,
               const end_query& query, const std::function<void(const partition_offsets&)>& done) {
  std::map<node_id, wire::list_offsets_request> by_leader;
  for (const auto& [name, number] : query.partitions) {
    const auto* topic = image.find_topic(name);
    const auto* partition = topic != nullptr ? topic->find_partition(number) : nullptr;
    if (partition == nullptr || partition->leader == metadata::no_leader)
      continue;
    auto& listed = by_leader[partition->leader].topics;
    if (listed.empty() || listed.back().name != name)
      listed.push_back({name, {}});
    listed.back().partitions.push_back(
        {.partition_index = number.value(), .timestamp = query.from_ms.value_or(latest_offset_timestamp)});
  }
  if (by_leader.empty())
    return done({});
  struct listing {
    std::size_t open_requests = 0;
    partition_offsets ends{};
  };
  auto collect = [all = std::make_shared<listing>(listing{by_leader.size()}),
                  done](const result<wire::list_offsets_response>& response) {
    for (const auto& topic : response.value_or(wire::list_offsets_response{}).topics)
      for (const auto& one : topic.partitions)
        if (one.error_code == 0)
          all->ends[{topic.name, partition_id{one.partition_index}}] = offset{one.offset};
    if (--all->open_requests == 0)
      done(all->ends);
  };
  for (auto& [leader, request] : by_leader) {
    request.isolation_level = query.read_committed ? 1 : 0;
    request_in<wire::list_offsets_response>(self, cluster, client::destination::broker(leader), std::move(request),
                                            {.timeout_ms = progress_request_timeout_ms}, collect);
  }
}

void list_commits(caf::event_based_actor* self, const cluster_access& cluster, const std::string& group, bool is_retry,
                  const std::function<void(const result<client::offset_map>&)>& done) {
  request_in<wire::offset_fetch_response>(self, cluster, client::destination::group_coordinator(group),
                                          client::fetch_all_offsets({group}, false),
                                          {progress_request_timeout_ms, client::offsets_by_name_version, !is_retry},
                                          [done](const auto& response) { done(commits_in(response)); });
}

void ask_source(caf::event_based_actor* self, const cluster_access& cluster, const std::string& actor,
                const std::function<void(const result<pending_work>&)>& done) {
  const wire::read_actor_request request{.actor = actor,
                                         .kind = wire::actor_read::scan,
                                         .instance = 0,
                                         .store = std::string{pending_work_store},
                                         .max_wait_ms = progress_request_timeout_ms / 2};
  request_in<wire::read_actor_response>(
      self, cluster, client::destination::any_broker(), request, {.timeout_ms = progress_request_timeout_ms},
      [done](const result<wire::read_actor_response>& response) { done(work_in(response)); });
}

} // namespace troupe::worker
