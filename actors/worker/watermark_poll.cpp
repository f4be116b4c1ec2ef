#include "actors/worker/watermark_poll.hpp"

#include "actors/supervision/supervisor.hpp"
#include "actors/worker/actor_request.hpp"
#include "runtime/client/fetched_offsets.hpp"
#include "runtime/wire/list_offsets.hpp"

namespace troupe::worker {

namespace {

constexpr std::chrono::milliseconds watermark_poll_interval{200};
constexpr std::int64_t watermark_request_timeout_ms = 2'000;
constexpr std::int64_t latest_offset_timestamp = -1;

/// Nothing after any error, because a missing commit would look like an instance that has not started.
std::optional<client::offset_map> commits_in(const result<wire::offset_fetch_response>& response) {
  if (!response)
    return std::nullopt;
  auto all = client::offsets_in(*response);
  return all.front().first_error_code() == 0 ? std::optional{std::move(all.front().offsets)} : std::nullopt;
}

} // namespace

void watermark_poll::start() {
  supervision::run_after(self_, watermark_poll_interval, [this] { poll(); });
}

void watermark_poll::poll() {
  const auto is_retry = image_ != nullptr;
  image_ = owner_.image_if_needed();
  if (!image_)
    return start();
  const auto& group = actor_->definition.name;
  auto request = client::fetch_all_offsets({group}, false);
  client::request_options options{.timeout_ms = watermark_request_timeout_ms, .use_cached_coordinator = !is_retry};
  options.max_version = client::offsets_by_name_version;
  request_in<wire::offset_fetch_response>(self_, *actor_->cluster, client::destination::group_coordinator(group),
                                          std::move(request), options, [this](const auto& response) {
                                            if (const auto commits = commits_in(response))
                                              on_commits(*commits);
                                            else
                                              finish({});
                                          });
}

void watermark_poll::finish(const watermark_found& found) {
  owner_.on_found(found);
  start();
}

/// The repartition topic's end includes open transactions, because committed records may lie behind them.
void watermark_poll::on_commits(const client::offset_map& commits) {
  const auto& topics = actor_->definition.inputs;
  list_ends({topics.begin(), topics.end() - 1}, true, [this, commits](const std::optional<end_offsets>& inputs) {
    if (!inputs)
      return finish({});
    const auto is_read = std::ranges::none_of(*inputs, [&](const auto& end) { return has_unread_input(commits, end); });
    list_ends({actor_->definition.inputs.back()}, false,
              [this, is_read, time_ms = shared_watermark_ms(commits, *inputs)](std::optional<end_offsets> ends) {
                image_ = nullptr;
                finish({time_ms, std::move(ends).value_or(end_offsets{}), is_read});
              });
  });
}

void watermark_poll::list_ends(const std::vector<std::string>& topics, bool read_committed, const ends_callback& done) {
  struct listing {
    std::size_t partitions = 0;
    std::size_t open_requests = 0;
    end_offsets ends{};
  };
  const auto all = std::make_shared<listing>();
  std::map<node_id, wire::list_offsets_request> by_leader;
  for (const auto& name : topics) {
    const auto* topic = image_->find_topic(name);
    if (topic == nullptr)
      return done(std::nullopt);
    for (std::int32_t number = 0; const auto& partition : topic->partitions) {
      if (partition.leader == metadata::no_leader)
        return done(std::nullopt);
      auto& listed = by_leader[partition.leader].topics;
      if (listed.empty() || listed.back().name != name)
        listed.push_back({name, {}});
      listed.back().partitions.push_back({.partition_index = number++, .timestamp = latest_offset_timestamp});
      ++all->partitions;
    }
  }
  all->open_requests = by_leader.size();
  auto collect = [all, done](const result<wire::list_offsets_response>& response) {
    for (const auto& topic : response.value_or(wire::list_offsets_response{}).topics)
      for (const auto& one : topic.partitions)
        if (one.error_code == 0)
          all->ends[{topic.name, partition_id{one.partition_index}}] = offset{one.offset};
    if (--all->open_requests == 0)
      done(all->ends.size() == all->partitions ? std::optional{std::move(all->ends)} : std::nullopt);
  };
  for (auto& [leader, request] : by_leader) {
    request.isolation_level = read_committed ? 1 : 0;
    request_in<wire::list_offsets_response>(self_, *actor_->cluster, client::destination::broker(leader),
                                            std::move(request), {.timeout_ms = watermark_request_timeout_ms}, collect);
  }
}

} // namespace troupe::worker
