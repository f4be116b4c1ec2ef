#include "actors/worker/input_progress.hpp"

#include "actors/worker/actor_request.hpp"
#include "actors/worker/actor_topics.hpp"
#include "runtime/client/fetched_offsets.hpp"
#include "runtime/wire/list_offsets.hpp"
#include "runtime/worker/crash_mark.hpp"

#include <troupe/blocking.hpp>

namespace troupe::worker {

namespace {

constexpr std::int64_t progress_request_timeout_ms = 2'000;
constexpr std::int64_t latest_offset_timestamp = -1;

std::optional<client::offset_map> commits_in(const result<wire::offset_fetch_response>& response) {
  if (!response)
    return std::nullopt;
  auto all = client::offsets_in(*response);
  return all.front().first_error_code() == 0 ? std::optional{std::move(all.front().offsets)} : std::nullopt;
}

} // namespace

client::partition_set all_partitions_of(const metadata::metadata_image& image, std::span<const std::string> topics) {
  client::partition_set all;
  for (const auto& topic : topics)
    for (auto number = std::max(partition_count(image, topic), 1); number-- > 0;)
      all.insert({topic, partition_id{number}});
  return all;
}

void list_ends(caf::event_based_actor* self, const cluster_access& cluster, const metadata::metadata_image& image,
               const end_query& query, const std::function<void(const end_offsets&)>& done) {
  std::map<node_id, wire::list_offsets_request> by_leader;
  for (const auto& [name, number] : query.partitions) {
    const auto* topic = image.find_topic(name);
    const auto* partition = topic != nullptr ? topic->find_partition(number) : nullptr;
    if (partition == nullptr || partition->leader == metadata::no_leader)
      continue;
    auto& listed = by_leader[partition->leader].topics;
    if (listed.empty() || listed.back().name != name)
      listed.push_back({name, {}});
    listed.back().partitions.push_back({.partition_index = number.value(), .timestamp = latest_offset_timestamp});
  }
  if (by_leader.empty())
    return done({});
  struct listing {
    std::size_t open_requests = 0;
    end_offsets ends{};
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

void list_commits(caf::event_based_actor* self, const placed_settings& actor, bool is_retry,
                  const std::function<void(const std::optional<client::offset_map>&)>& done) {
  const auto& group = actor.definition.name;
  request_in<wire::offset_fetch_response>(self, *actor.cluster, client::destination::group_coordinator(group),
                                          client::fetch_all_offsets({group}, false),
                                          {progress_request_timeout_ms, client::offsets_by_name_version, !is_retry},
                                          [done](const auto& response) { done(commits_in(response)); });
}

/// The stable ends come last, so that one is below its end only if a transaction is open.
void survey_inputs(caf::event_based_actor* self, const placed_settings& actor, const metadata::image_ptr& image,
                   const survey_query& query, const std::function<void(input_survey&)>& done) {
  const auto partitions = query.own ? *query.own : all_partitions_of(*image, actor.definition.inputs);
  const auto survey =
      std::make_shared<input_survey>(input_survey{actor.wall_ms(), client::monotonic_ms(self->system()), !query.own});
  for (const auto& input : partitions)
    survey->partitions.try_emplace(input);
  auto on_stable_ends = [survey, done](const end_offsets& ends) {
    for (const auto& [input, end] : ends)
      survey->partitions[input].stable_end = end;
    done(*survey);
  };
  auto on_ends = [=, &actor](const end_offsets& ends) {
    for (const auto& [input, end] : ends)
      survey->partitions[input].end = end;
    list_ends(self, *actor.cluster, *image, {query.finds_transactions ? partitions : client::partition_set{}, true},
              on_stable_ends);
  };
  if (query.own)
    return list_ends(self, *actor.cluster, *image, {partitions}, on_ends);
  list_commits(self, actor, query.is_retry, [=, &actor](const std::optional<client::offset_map>& commits) {
    for (const auto& [input, position] : commits.value_or(client::offset_map{}))
      if (partitions.contains(input))
        survey->partitions[input] = {.committed = position.next, .event_ms = parse_crash_mark(position.metadata).time};
    list_ends(self, *actor.cluster, *image, {partitions}, on_ends);
  });
}

bool lacks_commits(const input_survey& survey) {
  return std::ranges::none_of(survey.partitions, [](const auto& one) { return one.second.committed.has_value(); });
}

} // namespace troupe::worker
