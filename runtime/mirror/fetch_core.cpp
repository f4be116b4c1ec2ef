#include "runtime/mirror/fetch_core.hpp"

#include "runtime/base/clock.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/client/broker_errors.hpp"
#include "runtime/metadata/link_queries.hpp"

#include <algorithm>

namespace troupe::mirror {

namespace {

constexpr std::int64_t fetch_tick_ms = 100;
constexpr std::int32_t long_wait_ms = 500;
/// While a partition is left out of a fetch, and for how long the next fetch waits for the appends of the last one.
constexpr std::int32_t short_wait_ms = 50;
constexpr std::int64_t confirm_interval_ms = 450; ///< below long_wait_ms, so that each fetch that times out counts
constexpr std::int64_t fetch_min_bytes = limits::mib;
constexpr std::int64_t fetch_max_bytes = 16 * limits::mib;
constexpr std::int64_t source_throttle_max_ms = 60'000;
constexpr std::int64_t scans_max = 4;
constexpr std::int64_t scan_min_bytes = 16 * limits::mib;

/// Troupe refuses a fetch whose last epoch is above the leader's. That lasts if the source has gone back in time.
bool is_from_lost_epoch(const fetch_position& asked, const source_route& route, std::int16_t code) {
  return code == wire::number(wire::error_code::unknown_leader_epoch) && asked.last_epoch > route.epoch;
}

mirror_phase phase_of(const metadata::cluster_link& link, const metadata::topic& topic) {
  if (topic.mirror->is_closing())
    return mirror_phase::closing;
  return is_copying(link, topic) ? mirror_phase::copying : mirror_phase::paused;
}

const error missing_from_response{errc::malformed, "the source's response lacks the partition"};

} // namespace

// --- this cluster ---

fetch_effects fetch_core::on_image(const metadata::metadata_image& image, instant now) {
  fetch_effects out;
  auto found = image.links().find(settings_.link);
  auto link = found == image.links().end() ? nullptr : found->second;
  auto has_changed = std::exchange(link_, link) != link;
  std::map<topic_id, metadata::topic_ptr> topics;
  std::int64_t copying = 0;
  for (const auto& topic : link_ ? topics_of_link(image, settings_.link) : std::vector<metadata::topic_ptr>{})
    if (topic->is_mirror()) {
      topics.emplace(topic->id, topic);
      copying += is_copying(*link_, *topic) ? std::ssize(topic->partitions) : 0;
    }
  if (!has_changed && topics == topics_)
    return out;
  std::erase_if(partitions_, [&](const auto& one) { return !topics.contains(one.first.topic); });
  for (const auto& [id, topic] : topics)
    if (has_changed || topics_[id] != topic)
      take_topic(image, topic, now, out);
  topics_ = std::move(topics);
  local_ids_.clear();
  for (const auto& [id, topic] : topics_)
    local_ids_[{topic->name, {}}] = local_ids_[{{}, topic->mirror->source_topic}] = id;
  auto own = std::ranges::count_if(partitions_, [](const auto& one) { return one.second.mirror.is_copying(); });
  auto limit = link_ ? link_->settings.bytes_per_second : 0;
  bytes_per_second_ = limit == 0 ? 0 : std::max<std::int64_t>(limit * own / std::max<std::int64_t>(copying, 1), 1);
  rate_.set_rate(limit == 0 ? replication::token_bucket::unlimited : bytes_per_second_, now.ms * ns_per_ms);
  assign_routes();
  ask_all(now, out);
  return out;
}

void fetch_core::take_topic(const metadata::metadata_image& image, const metadata::topic_ptr& topic, instant now,
                            fetch_effects& out) {
  auto options = settings_.defaults.resolve(topic->configs, image.overrides_of(settings_.self), topic->name);
  mirror_orders orders{phase_of(*link_, *topic), {}, !link_->settings.keeps_deleted, link_->source.has_legacy_batches};
  if (options.cleanup_compact)
    orders.delete_retention_ms = options.delete_retention_ms;
  topic_partition name{topic->id, partition_id{0}};
  for (const auto& state : topic->partitions) {
    auto known = partitions_.find(name);
    if (known != partitions_.end()
        && (state.leader != settings_.self || state.leader_epoch != known->second.mirror.epoch()))
      partitions_.erase(known);
    if (state.leader == settings_.self) {
      orders.progress = *state.mirror;
      auto& led = partitions_.try_emplace(name, led_partition{{state.leader_epoch, orders, now}, topic}).first->second;
      led.topic = topic;
      led.mirror.set_orders(orders);
      advance(name, led, now, out);
    }
    ++name.partition;
  }
}

void fetch_core::advance(const topic_partition& name, led_partition& partition, instant now, fetch_effects& out) {
  auto [write, commit, read] = partition.mirror.advance(now);
  if (write || read)
    reads_.erase(std::exchange(partition.write_round, ++round_));
  if (write)
    out.writes.push_back({name, round_, partition.mirror.epoch(), std::move(*write)});
  if (read) {
    reads_[round_] = name;
    out.reads.push_back({name, round_, partition.mirror.epoch(), *read});
  }
  if (commit)
    out.commits.push_back({name.topic, name.partition, partition.mirror.epoch(), std::move(*commit)});
  if (partition.is_idle && !partition.is_caught_up(now.ms)) {
    partition.is_idle = false;
    sources_.at(partition.route.leader).active.emplace(name, &partition);
  }
}

fetch_effects fetch_core::on_log(const topic_partition& partition, std::uint64_t round, errc code, local_log log,
                                 instant now) {
  auto found = partitions_.find(partition);
  if (found == partitions_.end() || found->second.write_round != round)
    return {};
  found->second.mirror.on_log(code, std::move(log), now);
  return after_reply(partition, found->second, now);
}

fetch_effects fetch_core::on_read(std::uint64_t round, errc code, const std::vector<bytes>& batches, instant now) {
  auto name = reads_.extract(round);
  auto found = name ? partitions_.find(name.mapped()) : partitions_.end();
  if (found == partitions_.end() || found->second.write_round != round)
    return {};
  std::string joined;
  for (const auto& slice : batches)
    joined += slice.view();
  found->second.mirror.on_read(code, joined, now);
  return after_reply(found->first, found->second, now);
}

fetch_effects fetch_core::after_reply(const topic_partition& name, led_partition& partition, instant now) {
  fetch_effects out;
  advance(name, partition, now, out);
  if (auto source = sources_.find(partition.route.leader); source != sources_.end()) {
    source->second.writing.erase(name);
    ask_source(source->first, source->second, now, out);
  }
  return out;
}

/// A few at a time, since each holds keys in memory; the longest wait first.
void fetch_core::begin_scans(instant now) {
  std::multimap<std::int64_t, partition_mirror*> waiting;
  std::int64_t running = 0;
  for (auto& [name, partition] : partitions_) {
    running += partition.mirror.has_scan() ? 1 : 0;
    if (auto since_ms = partition.mirror.wants_scan_since_ms())
      waiting.emplace(*since_ms, &partition.mirror);
  }
  for (auto [since_ms, mirror] : waiting)
    if (mirror->has_scan() || running++ < scans_max)
      mirror->begin_scan(std::max(settings_.memory_bytes / scans_max, scan_min_bytes), now);
}

fetch_effects fetch_core::tick(instant now) {
  fetch_effects out;
  if (now.ms >= tick_at_ms_) {
    tick_at_ms_ = now.ms + fetch_tick_ms;
    begin_scans(now);
    for (auto& [name, partition] : partitions_)
      advance(name, partition, now, out);
  }
  wake_at_ms_ = INT64_MAX;
  ask_all(now, out);
  return out;
}

std::optional<std::int64_t> fetch_core::due_ms() const {
  return partitions_.empty() ? std::nullopt : std::optional{std::min(tick_at_ms_, wake_at_ms_)};
}

link_board::partition_reports fetch_core::reports(std::int64_t now_ms) {
  link_board::partition_reports all;
  for (auto& [name, partition] : partitions_) {
    if (partition.mirror.is_copying() && !partition.route.problem.empty())
      partition.mirror.on_source_error(partition.route.problem, now_ms);
    all.emplace_hint(all.end(), name, partition.mirror.report(now_ms));
  }
  return all;
}

// --- the source ---

fetch_effects fetch_core::on_metadata(const result<wire::metadata_response>& response, instant now) {
  fetch_effects out;
  routes_.on_response(response, now.ms);
  assign_routes();
  ask_all(now, out);
  return out;
}

bool fetch_core::led_partition::is_caught_up(std::int64_t now_ms) const {
  return unchanged && offset{unchanged->high_watermark} == asked.at && mirror.is_checked()
         && mirror.position(now_ms) == asked;
}

void fetch_core::source_broker::restart_session() {
  session.restart();
  active = {partitions.begin(), partitions.end()};
  for (auto& [name, partition] : partitions)
    partition->is_idle = false;
}

void fetch_core::assign_routes() {
  for (auto& [node, source] : sources_)
    source.partitions.clear();
  for (auto& [name, partition] : partitions_) {
    partition.is_idle = false;
    if (!partition.mirror.is_copying())
      continue;
    partition.route = routes_.route_of(*partition.topic, name.partition);
    auto leader = partition.route.leader;
    if (leader == metadata::no_leader) {
      routes_.refresh();
      continue;
    }
    sources_[leader].partitions.emplace_back(name, &partition);
    if (std::exchange(partition.last_leader, leader) != leader)
      partition.mirror.on_source_moved();
  }
  for (auto& [node, source] : sources_)
    source.restart_session();
  std::erase_if(sources_, [](const auto& one) {
    return one.second.partitions.empty() && !one.second.fetch && !one.second.lookup;
  });
}

void fetch_core::ask_all(instant now, fetch_effects& out) {
  if (routes_.is_due(now.ms)) {
    std::set<std::string> names;
    for (const auto& [name, partition] : partitions_)
      if (partition.mirror.is_copying())
        names.insert(partition.topic->name);
    if (!names.empty())
      out.metadata = routes_.request(names);
  }
  for (auto& [node, source] : sources_)
    ask_source(node, source, now, out);
}

void fetch_core::ask_source(node_id node, source_broker& source, instant now, fetch_effects& out) {
  if (source.fetch)
    return;
  auto due_ms = std::max(
      {source.writing.empty() ? 0 : source.waits_until_ms, source.throttled_until_ms, rate_.free_at_ns() / ns_per_ms});
  if (now.ms < due_ms) {
    wake_at_ms_ = std::min(wake_at_ms_, due_ms);
    return;
  }
  source.writing.clear();
  if (auto lookup = source.lookup ? std::nullopt : next_lookup(source, now.ms))
    out.lookups.emplace_back(node, std::move(*lookup));
  if (auto fetch = next_fetch(source, now.ms))
    out.fetches.emplace_back(node, std::move(*fetch));
}

std::optional<wire::fetch_request> fetch_core::next_fetch(source_broker& source, std::int64_t now_ms) {
  auto max_bytes = std::clamp(settings_.memory_bytes / std::ssize(sources_), fetch_min_bytes, fetch_max_bytes);
  if (bytes_per_second_ > 0)
    max_bytes = std::clamp<std::int64_t>(bytes_per_second_ / (4 * std::ssize(sources_)), 1, max_bytes);
  auto partition_bytes = std::max(max_bytes / std::max<std::int64_t>(std::ssize(source.partitions), 1),
                                  std::min(max_bytes, fetch_min_bytes));
  wire::fetch_request fetch;
  fetch.max_wait_ms = long_wait_ms;
  fetch.min_bytes = 1;
  fetch.max_bytes = static_cast<std::int32_t>(max_bytes);
  if (!source.session.is_open())
    source.session_round = ++round_;
  request sent{source.session_round};
  // The source fills a response in the order of the request, and only its first batch may exceed the limits. So a
  // partition that got no room moves up until it is the first. A session would keep its own order.
  decltype(source.partitions) queue{source.active.begin(), source.active.end()};
  std::ranges::stable_sort(queue, {}, [](const auto& one) {
    return std::pair{!one.second->is_crowded_out, one.second->served_round};
  });
  for (const auto& [name, led] : queue) {
    auto& partition = *led;
    auto position = partition.mirror.position(now_ms);
    if (partition.mirror.is_copying() && (!position || !partition.mirror.is_checked()))
      fetch.max_wait_ms = short_wait_ms;
    const auto& topic = *partition.topic;
    auto was_in_session = std::exchange(partition.fetch_round, position ? sent.round : 0) == sent.round;
    if (!was_in_session)
      partition.unchanged.reset();
    else if (!position)
      client::add_partition(fetch.forgotten_topics_data, topic.name, topic.mirror->source_topic,
                            name.partition.value());
    if (!position)
      continue;
    partition.asked = *position;
    wire::fetch_request::fetch_partition wanted;
    wanted.partition = name.partition.value();
    wanted.current_leader_epoch = partition.route.epoch.value();
    wanted.fetch_offset = position->at.value();
    wanted.last_fetched_epoch = position->last_epoch.value();
    wanted.partition_max_bytes = static_cast<std::int32_t>(partition_bytes);
    client::add_partition(fetch.topics, topic.name, topic.mirror->source_topic, wanted);
    sent.partitions.push_back(name);
  }
  if (sent.partitions.empty() && source.active.size() == source.partitions.size()) {
    source.session.restart();
    return std::nullopt;
  }
  source.session.prepare(fetch, !std::exchange(source.is_crowded, false));
  source.fetch = std::move(sent);
  return fetch;
}

fetch_effects fetch_core::on_fetch(node_id node, const result<wire::fetch_response>& response, instant now) {
  fetch_effects out;
  auto& source = sources_.at(node);
  auto sent = *std::exchange(source.fetch, std::nullopt);
  if (source.session.on_response(response))
    take_response(source, std::move(sent), response, now, out);
  if (source.is_crowded || !source.session.is_open())
    source.restart_session();
  source.waits_until_ms = now.ms + short_wait_ms;
  ask_all(now, out);
  return out;
}

std::map<topic_partition, const fetch_core::response_part*>
fetch_core::parts_of(const wire::fetch_response& response) const {
  std::map<topic_partition, const response_part*> parts;
  for (const auto& topic : response.responses)
    if (auto id = local_ids_.find({topic.topic, topic.topic_id}); id != local_ids_.end())
      for (const auto& part : topic.partitions)
        parts[{id->second, partition_id{part.partition_index}}] = &part;
  return parts;
}

void fetch_core::take_response(source_broker& source, request sent, const result<wire::fetch_response>& response,
                               instant now, fetch_effects& out) {
  auto failure = response ? client::broker_error(response->error_code) : response.error();
  std::map<topic_partition, const response_part*> parts;
  if (failure == errc::none) {
    source.throttled_until_ms = now.ms + std::min<std::int64_t>(response->throttle_time_ms, source_throttle_max_ms);
    parts = parts_of(*response);
  }
  auto is_crowded = false;
  if (auto& names = sent.partitions; source.session.is_incremental()) {
    for (const auto& [name, part] : parts) {
      names.push_back(name);
      is_crowded |= !batches_in(*part).empty(); // any partition may have come after this one
    }
    if (failure != errc::none || now.ms >= source.confirm_at_ms) {
      source.confirm_at_ms = now.ms + confirm_interval_ms;
      std::ranges::transform(source.partitions, std::back_inserter(names), [](const auto& one) { return one.first; });
    }
    std::ranges::stable_sort(names);
    names.erase(std::unique(names.begin(), names.end()), names.end());
  }
  ++responses_;
  for (const auto& name : sent.partitions) {
    auto* partition = find(name, &led_partition::fetch_round, sent.round);
    if (!partition)
      continue;
    if (auto part = parts.find(name); part != parts.end()) {
      take_part(*partition, *part->second, is_crowded, now);
      is_crowded |= !batches_in(*part->second).empty();
    } else if (failure == errc::none && response->throttle_time_ms > 0 && (parts.empty() || !partition->unchanged)) {
      continue; // a throttled response is empty
    } else if (failure == errc::none && partition->unchanged) {
      take_part(*partition, response_part{*partition->unchanged}, is_crowded, now);
    } else {
      fail(*partition, failure == errc::none ? missing_from_response : failure, now);
    }
    advance(name, *partition, now, out);
    source.is_crowded |= partition->is_crowded_out && partition->unchanged;
    if (partition->mirror.is_writing())
      source.writing.insert(name);
    if (source.session.is_open() && !partition->is_idle && partition->is_caught_up(now.ms))
      partition->is_idle = source.active.erase(name) > 0;
  }
}

void fetch_core::take_part(led_partition& partition, const response_part& part, bool is_crowded, instant now) {
  partition.unchanged.reset();
  if (auto why = client::broker_error(part.error_code); why == errc::none) {
    auto& unchanged = partition.unchanged.emplace();
    unchanged.high_watermark = part.high_watermark;
    unchanged.last_stable_offset = part.last_stable_offset;
    unchanged.log_start_offset = part.log_start_offset;
  } else if (why != errc::offset_out_of_range
             && !is_from_lost_epoch(partition.asked, partition.route, part.error_code)) {
    return fail(partition, why, now);
  }
  if (partition.mirror.position(now.ms) == partition.asked)
    partition.mirror.on_fetch(part, now, is_crowded);
  auto has_batch = record::batch_cursor{batches_in(part)}.next().has_value();
  auto is_behind = offset{part.high_watermark} > partition.asked.at;
  partition.is_crowded_out = is_crowded && is_behind && !has_batch;
  if (is_behind && !partition.is_crowded_out)
    partition.served_round = responses_;
  if (auto size_bytes = part.records ? part.records->size() : 0; size_bytes > 0)
    rate_.pay(static_cast<std::int64_t>(size_bytes), now.ms * ns_per_ms);
}

std::optional<wire::list_offsets_request> fetch_core::next_lookup(source_broker& source, std::int64_t now_ms) {
  wire::list_offsets_request lookup;
  request sent{++round_};
  for (const auto& [name, led] : source.active) {
    auto& partition = *led;
    auto timestamp = partition.mirror.lookup(now_ms);
    if (!timestamp)
      continue;
    if (sent.partitions.empty() || sent.partitions.back().topic != name.topic)
      lookup.topics.push_back({partition.topic->name, {}});
    lookup.topics.back().partitions.push_back({name.partition.value(), partition.route.epoch.value(), *timestamp});
    partition.lookup_round = sent.round;
    sent.partitions.push_back(name);
  }
  if (sent.partitions.empty())
    return std::nullopt;
  source.lookup = std::move(sent);
  return lookup;
}

fetch_effects fetch_core::on_lookup(node_id node, const result<wire::list_offsets_response>& response, instant now) {
  fetch_effects out;
  auto sent = *std::exchange(sources_.at(node).lookup, std::nullopt);
  std::map<std::pair<std::string_view, std::int32_t>, std::pair<std::int16_t, offset>> parts;
  if (response)
    for (const auto& topic : response->topics)
      for (const auto& part : topic.partitions)
        parts[{topic.name, part.partition_index}] = {part.error_code, offset{part.offset}};
  for (const auto& name : sent.partitions) {
    auto* partition = find(name, &led_partition::lookup_round, sent.round);
    if (!partition)
      continue;
    auto part = parts.find({partition->topic->name, name.partition.value()});
    if (part != parts.end() && part->second.first != 0)
      fail(*partition, client::broker_error(part->second.first), now);
    else if (part == parts.end() || part->second.second < offset{0})
      fail(*partition, response ? missing_from_response : response.error(), now);
    else
      partition->mirror.on_lookup(part->second.second, now);
    advance(name, *partition, now, out);
  }
  ask_all(now, out);
  return out;
}

fetch_core::led_partition* fetch_core::find(const topic_partition& name, std::uint64_t led_partition::*field,
                                            std::uint64_t round) {
  auto found = partitions_.find(name);
  return found != partitions_.end() && found->second.*field == round ? &found->second : nullptr;
}

void fetch_core::fail(led_partition& partition, const error& why, instant now) {
  partition.mirror.on_source_error("cannot read from the source: " + (why.detail.empty() ? why.message() : why.detail),
                                   now.ms);
  routes_.refresh();
}

} // namespace troupe::mirror
