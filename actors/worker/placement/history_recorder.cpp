#include "actors/worker/placement/history_recorder.hpp"

#include "actors/supervision/supervisor.hpp"
#include "actors/worker/any_thread/actor_request.hpp"
#include "actors/worker/any_thread/actor_topics.hpp"
#include "include/troupe/check.hpp"
#include "runtime/base/backoff.hpp"
#include "runtime/metadata/actor_history.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/record/builder.hpp"
#include "runtime/wire/create_topics.hpp"
#include "runtime/wire/produce.hpp"

#include <spdlog/spdlog.h>

namespace troupe::worker {

namespace {

constexpr client::request_options history_request{.timeout_ms = 10'000};
constexpr std::int64_t history_backoff_ms = 50;
constexpr std::int64_t history_backoff_max_ms = 5'000;
/// Definitions come in series, as when a file is applied, which then share one connection.
constexpr std::chrono::seconds history_connection_linger{5};
/// With one more definition, a batch stays well below the topic's max.message.bytes.
constexpr std::size_t history_batch_bytes = 256 * limits::kib;
/// The active segment is never compacted, and `troupe actor history` has to read it.
constexpr std::size_t history_segment_bytes = 8 * limits::mib;
/// Bounds the memory while the topic is unavailable.
constexpr std::size_t unwritten_versions_max = 2 * metadata::actors_max;

bool is_history_written(const result<wire::produce_response>& response) {
  return response && response->responses.size() == 1 && response->responses[0].partition_responses.size() == 1
         && response->responses[0].partition_responses[0].error_code == 0;
}

} // namespace

void history_recorder::follow(metadata::image_ptr image, const metadata::metadata_delta& delta) {
  image_ = std::move(image);
  if (image_->level() < metadata::metadata_level::actor_history)
    return;
  const auto* history = image_->find_topic(metadata::actor_history_topic_name);
  const auto before = std::exchange(topic_, history != nullptr ? std::optional{history->id} : std::nullopt);
  const auto was_deleted = before && before != topic_;
  if (was_deleted)
    noted_.clear();
  if (was_deleted || delta.everything || delta.cluster || delta.actors)
    note_versions();
  send_next();
}

void history_recorder::note_versions() {
  const auto& actors = image_->actors();
  std::erase_if(noted_, [&](const auto& one) { return !actors.contains(one.first); });
  for (const auto& [actor, configs] : actors) {
    auto key = metadata::history_key(actor, configs);
    if (std::exchange(noted_[actor], key) == key)
      continue;
    if (unwritten_.size() < unwritten_versions_max)
      unwritten_.push_back({std::move(key), metadata::history_configs(configs)});
    else
      spdlog::warn("actor {}: its history will lack a version, because topic '{}' is unavailable", actor,
                   metadata::actor_history_topic_name);
  }
}

void history_recorder::send_next() {
  if (is_waiting_)
    return;
  const auto* history = image_->find_topic(metadata::actor_history_topic_name);
  if (history != nullptr && std::ranges::count(history->partitions.front().replicas, settings_.node) == 0) {
    unwritten_.clear();
    cluster_ = nullptr;
  }
  if (unwritten_.empty())
    return;
  if (history != nullptr && history->partitions.front().leader == metadata::no_leader)
    return; // an election changes the metadata
  if (!cluster_)
    cluster_ = settings_.connect();
  is_waiting_ = true;
  if (history == nullptr)
    create_topic();
  else
    write(*history);
}

void history_recorder::create_topic() {
  std::int32_t brokers = 0;
  image_->for_each_broker([&](const metadata::broker& one) { brokers += one.fenced ? 0 : 1; });
  const auto replicas = static_cast<std::int16_t>(std::clamp(brokers, 1, settings_.replicas));
  wire::create_topics_request request{{{std::string{metadata::actor_history_topic_name}, 1, replicas, {}, {}}},
                                      static_cast<std::int32_t>(history_request.timeout_ms)};
  auto& configs = request.topics.front().configs;
  configs = {{"cleanup.policy", "compact"},
             {"segment.bytes", std::to_string(history_segment_bytes)},
             {"max.message.bytes", std::to_string(history_segment_bytes)}};
  for (const auto& [key, value] : any_timestamp_configs())
    configs.push_back({key, value});
  // Whichever broker has created it, the metadata shows the outcome.
  request_in<wire::create_topics_response>(self_, *cluster_, client::destination::any_broker(), std::move(request),
                                           history_request, [this](const auto&) { retry_later(); });
}

void history_recorder::write(const metadata::topic& history) {
  const auto now = cluster_->clock != nullptr ? cluster_->clock->wall() : system_clock{}.wall();
  record::batch_builder batch;
  for (auto one = unwritten_.begin(); one != unwritten_.end() && batch.uncompressed_size_bytes() < history_batch_bytes;
       ++one) {
    std::vector<record::header_view> headers;
    for (const auto& [key, value] : one->configs)
      headers.push_back({key, value});
    const auto added = batch.add(now, one->key, "", headers);
    CHECK(added.has_value()); // a definition is far smaller than the largest batch
  }
  auto on_response = [this, count = batch.record_count()](const result<wire::produce_response>& response) {
    if (!is_history_written(response))
      return retry_later();
    unwritten_.erase(unwritten_.begin(), unwritten_.begin() + count);
    failures_ = 0;
    is_waiting_ = false;
    disconnect_later();
    send_next();
  };
  wire::produce_request request{.transactional_id = {},
                                .acks = -1,
                                .timeout_ms = static_cast<std::int32_t>(history_request.timeout_ms),
                                .topic_data = {{history.name, history.id, {{0, batch.build()}}}}};
  request_in<wire::produce_response>(self_, *cluster_, client::destination::broker(history.partitions.front().leader),
                                     std::move(request), history_request, on_response);
}

void history_recorder::disconnect_later() {
  ++writes_;
  supervision::run_after(self_, history_connection_linger, [this, writes = writes_] {
    if (writes == writes_ && unwritten_.empty())
      cluster_ = nullptr;
  });
}

void history_recorder::retry_later() {
  const std::chrono::milliseconds delay{doubled_backoff(failures_, history_backoff_ms, history_backoff_max_ms)};
  ++failures_;
  supervision::run_after(self_, delay, [this] {
    is_waiting_ = false;
    send_next();
  });
}

} // namespace troupe::worker
