#include "runtime/client/share/share_session.hpp"

#include "runtime/client/broker_errors.hpp"
#include "runtime/client/open_batches.hpp"
#include "runtime/wire/error_code.hpp"

namespace troupe::client {

namespace {

constexpr std::int32_t session_opening_epoch = 0;
constexpr std::int32_t session_closing_epoch = -1;
constexpr std::int8_t record_limit_mode = 1;
/// Follows the values of retry_order.
constexpr std::int8_t new_only_order = 3;
/// For an acquired offset that has no record.
constexpr acknowledge_type gap_acknowledgement{0};
constexpr std::int64_t renew_interval_min_ms = 100;
/// A session that holds records sends a request this often in any case, because an idle connection is closed.
constexpr std::int64_t renew_interval_max_ms = 10'000;

template <class Topics>
auto& share_partitions_of(Topics& topics, const topic_id& id) {
  if (topics.empty() || topics.back().topic_id != id)
    topics.emplace_back().topic_id = id;
  return topics.back().partitions;
}

} // namespace

share_session::share_session(share_member& member, bool is_stale)
    : member_(member), retries_(member), epoch_(is_stale ? session_closing_epoch : session_opening_epoch) {}

void share_session::add(range_map& to, const topic_partition& where, std::int64_t first, pending_range range) {
  if (first <= range.last)
    to[where][first] = std::move(range);
}

void share_session::follow_leaders(node_id broker) {
  for (const auto& [id, one] : held_)
    if (const auto* known = member_.image->find_partition(one.where); !known || known->leader != broker)
      one.locks->is_lost = true;
}

bool share_session::acknowledge(const acknowledgement& one) {
  auto found = held_.find(one.id);
  if (found == held_.end())
    return false;
  if (one.type == acknowledge_type::renew) {
    renewals_.insert(one.id);
  } else {
    const auto& held = found->second;
    add(finished_, held.where, held.at,
        {held.at, one.type, held.locks, one.error.substr(0, wire::acknowledged_error_max_bytes)});
    renewals_.erase(one.id);
    held_.erase(found);
  }
  return true;
}

// --- requests ---

template <class Request>
Request share_session::request_with(range_map ranges) {
  Request request;
  request.group_id = member_.options.group_id;
  request.member_id = member_.options.member_id;
  request.share_session_epoch = epoch_;
  for (auto& [where, by_offset] : ranges) {
    auto& entry = share_partitions_of(request.topics, where.topic).emplace_back();
    entry.partition_index = where.partition.value();
    auto& batches = entry.acknowledgement_batches;
    for (const auto& [first, range] : by_offset) {
      const auto type = static_cast<std::int8_t>(range.type);
      const auto follows_last = !batches.empty() && batches.back().last_offset == first - 1;
      if (follows_last && batches.back().acknowledge_types[0] == type && range.error.empty())
        batches.back().last_offset = range.last;
      else
        batches.push_back({first, range.last, {type}, range.error});
      request.is_renew_ack |= range.type == acknowledge_type::renew;
    }
    is_acknowledging_ |= !batches.empty();
  }
  sent_ = std::move(ranges);
  retries_.sent();
  return request;
}

wire::share_fetch_request share_session::fetch_request(std::int32_t wait_ms) {
  std::vector<topic_partition> forgotten;
  if (!std::exchange(has_sent_assignment_, true)) {
    for (const auto& one : assigned_)
      finished_.try_emplace(one);
    std::ranges::set_difference(std::exchange(fetched_, assigned_), assigned_, std::back_inserter(forgotten));
  }
  auto request = request_with<wire::share_fetch_request>(std::exchange(finished_, {}));
  request.max_wait_ms = wait_ms;
  request.min_bytes = 1;
  request.max_bytes = member_.options.fetch_max_bytes;
  request.max_records = request.batch_size = member_.demand;
  request.share_acquire_mode = record_limit_mode;
  request.postpones = member_.options.postpones;
  request.retry_order = member_.takes_only_new ? new_only_order : static_cast<std::int8_t>(member_.order);
  request.skips_spent_since_ms = member_.skips_spent_since.value_or(no_timestamp).value();
  request.starts_at_earliest = member_.options.starts_at_earliest;
  request.runs_in_parallel = member_.options.runs_in_parallel;
  request.defaults_to_earliest = member_.options.defaults_to_earliest;
  request.defaults_to_committed = true;
  for (const auto& one : forgotten)
    share_partitions_of(request.forgotten_topics_data, one.topic).push_back(one.partition.value());
  return request;
}

/// Renewals travel alone: a group may forbid them, and one error voids all acknowledgements of a partition.
wire::share_acknowledge_request share_session::renew_request(std::int64_t now_ms) {
  range_map ranges;
  for (const auto& [id, one] : held_)
    if (renewals_.erase(id) > 0 || (member_.options.renew_locks && !one.locks->is_lost))
      add(ranges, one.where, one.at, {one.at, acknowledge_type::renew, one.locks});
  std::erase_if(held_,
                [](const auto& one) { return one.second.locks->is_lost.load(); }); // they may never be acknowledged
  renew_at_ms_ = now_ms + renew_interval_ms_;
  return request_with<wire::share_acknowledge_request>(std::move(ranges));
}

std::optional<share_member_request> share_session::next_request(std::int64_t now_ms,
                                                                std::optional<std::int32_t> fetch_wait_ms) {
  if (member_.options.renew_locks)
    for (const auto& [id, one] : held_)
      if (one.locks->expires_ms <= now_ms)
        one.locks->is_lost = true;
  if (is_in_flight())
    return std::nullopt;
  sent_ms_ = now_ms;
  if (!repeats_.empty()) {
    auto request = request_with<wire::share_acknowledge_request>(std::move(repeats_.front()));
    repeats_.pop_front();
    return request;
  }
  auto fetches = fetch_wait_ms && can_fetch(now_ms);
  if (member_.is_closing ? epoch_ > session_opening_epoch : fetches && epoch_ == session_closing_epoch) {
    epoch_ = session_closing_epoch;
    auto request = request_with<wire::share_acknowledge_request>(std::exchange(finished_, {}));
    request.undoes_deliveries = member_.undoes_deliveries;
    return request;
  }
  if (!renewals_.empty() || (!held_.empty() && renew_at_ms_ <= now_ms))
    return renew_request(now_ms);
  // A fetch that names a partition also acquires from it.
  if (fetches && std::ranges::all_of(finished_, [this](const auto& one) { return assigned_.contains(one.first); }))
    return fetch_request(*fetch_wait_ms);
  if (!finished_.empty())
    return request_with<wire::share_acknowledge_request>(std::exchange(finished_, {}));
  return std::nullopt;
}

std::optional<std::int64_t> share_session::due_at_ms(std::int64_t now_ms) const {
  auto due = retries_->due_at_ms(now_ms);
  if (!held_.empty() && !is_in_flight())
    keep_earliest(due, renew_at_ms_);
  if (member_.options.renew_locks)
    for (const auto& [id, one] : held_)
      if (!one.locks->is_lost)
        keep_earliest(due, one.locks->expires_ms);
  return due;
}

// --- responses ---

void share_session::on_response(const result<share_member_response>& response, std::int64_t now_ms) {
  auto error_of = [](const auto& body) { return broker_error(body.error_code, body.error_message); };
  auto what = response ? std::visit(error_of, *response) : response.error();
  is_acknowledging_ |= what != errc::none && has_unconfirmed();
  note_acknowledged(what);
  if (const auto* acknowledged = response ? std::get_if<wire::share_acknowledge_response>(&*response) : nullptr) {
    set_lock_duration(acknowledged->acquisition_lock_timeout_ms);
    for (const auto& topic : acknowledged->responses)
      for (const auto& one : topic.partitions)
        on_acknowledged({topic.topic_id, partition_id{one.partition_index}}, one.error_code, one.error_message);
  }
  if (response && epoch_ == session_closing_epoch) {
    reset(session_opening_epoch);
  } else if (what != errc::none) {
    reset(session_closing_epoch);
  } else {
    epoch_ = epoch_ % INT32_MAX + 1;
    if (const auto* fetched = std::get_if<wire::share_fetch_response>(&*response))
      what = on_fetched(*fetched, now_ms);
  }
  if (what == errc::permission_denied || what == errc::authentication_failed || what == errc::unsupported_version)
    member_.stop(what);
  has_sent_assignment_ &= what == errc::none; // a broker reports errors at once only for the partitions that are named
  is_acknowledging_ = false;
  retries_.completed(what, now_ms);
}

void share_session::reset(std::int32_t epoch) {
  epoch_ = epoch;
  fetched_.clear();
  has_sent_assignment_ = false;
  for (const auto& [id, one] : std::exchange(held_, {}))
    one.locks->is_lost = true;
  repeats_.clear();
  finished_.clear();
  renewals_.clear();
}

error share_session::partition_error(const topic_id& topic, std::int32_t partition, std::int16_t code,
                                     const std::optional<std::string>& message) const {
  auto what = broker_error(code, message);
  if (const auto* known = code != 0 ? member_.image->find_topic(topic) : nullptr)
    what.detail.insert(0, known->name + "-" + std::to_string(partition) + ": ");
  return what;
}

void share_session::note_acknowledged(const error& what) {
  if (is_acknowledging_ && what != errc::none)
    member_.out.unacknowledged = what;
}

void share_session::on_acknowledged(const topic_partition& where, std::int16_t code,
                                    const std::optional<std::string>& message) {
  const auto may_repeat = epoch_ != session_closing_epoch
                          && (code == wire::number(wire::error_code::invalid_record_state)
                              || code == wire::number(wire::error_code::invalid_request));
  std::map<std::uint64_t, range_map> by_lease;
  for (const auto& [first, range] : sent_[where])
    if (may_repeat)
      add(by_lease[range.locks->number], where, first, range);
    else if (code == 0 && range.type == acknowledge_type::renew)
      range.locks->expires_ms = sent_ms_ + lock_ms_;
  if (by_lease.size() <= 1)
    return note_acknowledged(partition_error(where.topic, where.partition.value(), code, message));
  for (auto& [number, ranges] : by_lease)
    repeats_.push_back(std::move(ranges));
}

void share_session::set_lock_duration(std::int32_t lock_ms) {
  if (lock_ms > 0)
    lock_ms_ = lock_ms;
  renew_interval_ms_ = std::clamp(lock_ms_ / 3, renew_interval_min_ms, renew_interval_max_ms);
}

error share_session::on_fetched(const wire::share_fetch_response& response, std::int64_t now_ms) {
  set_lock_duration(response.acquisition_lock_timeout_ms);
  if (held_.empty())
    renew_at_ms_ = now_ms + renew_interval_ms_;
  error worst;
  const auto delivery_before = member_.last_delivery;
  for (const auto& topic : response.responses)
    for (const auto& one : topic.partitions) {
      const topic_partition where{topic.topic_id, partition_id{one.partition_index}};
      on_acknowledged(where, one.acknowledge_error_code, one.acknowledge_error_message);
      if (one.error_code == 0)
        take_records(where, one, now_ms);
      else if (worst != errc::permission_denied)
        worst = partition_error(topic.topic_id, one.partition_index, one.error_code, one.error_message);
    }
  if (member_.last_delivery == delivery_before || worst == errc::permission_denied)
    return worst;
  member_.demand = 0;
  return {};
}

/// An acknowledgement names only an offset, so that of an earlier delivery would apply to the new one.
void share_session::drop_redelivered(const topic_partition& where, const wire::acquired_range& range) {
  std::erase_if(held_, [&](const auto& entry) {
    const auto& [id, one] = entry;
    if (one.where != where || one.at < range.first_offset || one.at > range.last_offset)
      return false;
    one.locks->is_lost = true;
    renewals_.erase(id);
    return true;
  });
  auto drop_from = [&](range_map& pending) {
    if (const auto found = pending.find(where); found != pending.end())
      std::erase_if(found->second, [&](const auto& one) {
        return one.first <= range.last_offset && one.second.last >= range.first_offset;
      });
  };
  drop_from(finished_);
  std::ranges::for_each(repeats_, drop_from);
}

/// The batches may contain records that are not acquired, and the acquired ranges offsets without a record.
void share_session::take_records(const topic_partition& where, const wire::share_fetched_partition& fetched,
                                 std::int64_t now_ms) {
  const auto* topic = member_.image->find_topic(where.topic);
  auto ranges = fetched.acquired_records;
  std::erase_if(ranges, [](const auto& one) { return one.first_offset < 0 || one.last_offset == INT64_MAX; });
  if (!topic || ranges.empty() || member_.is_closing)
    return;
  std::ranges::sort(ranges, {}, &wire::acquired_range::first_offset);
  auto opened = open_batches(topic->name, where.partition, offset{ranges.front().first_offset}, fetched.records.slices,
                             member_.options.check_crcs);
  if (member_.options.renew_locks)
    for (const auto& one : ranges)
      drop_redelivered(where, one);
  const auto locks = std::make_shared<lease>();
  locks->number = ++last_lease_;
  locks->expires_ms = now_ms + lock_ms_;
  const std::shared_ptr<const std::atomic<bool>> is_lost{locks, &locks->is_lost};
  auto range = ranges.begin(); // each shrinks to the offsets after its last record
  for (const auto& batch : opened.batches)
    for (auto record = batch.begin(); record != batch.end() && range != ranges.end(); ++record) {
      auto at = record->offset.value();
      range = std::find_if(range, ranges.end(), [at](const auto& one) { return at <= one.last_offset; });
      if (range == ranges.end() || at < range->first_offset)
        continue;
      add(finished_, where, std::exchange(range->first_offset, at + 1), {at - 1, gap_acknowledgement, locks});
      held_[++member_.last_delivery] = {where, at, locks};
      if (range->delivery_count > 1)
        member_.last_redelivery = member_.last_delivery;
      member_.out.records.push_back({member_.last_delivery, range->delivery_count, batch, record, is_lost,
                                     range->postponed, range->failing_ms, range->paused_ms});
    }
  // A gap is finished for good, so what could not be read is released instead.
  auto read_end = opened.batches.empty() ? 0 : opened.batches.back().next_offset().value();
  for (const auto& rest : ranges) {
    add(finished_, where, rest.first_offset, {std::min(rest.last_offset, read_end - 1), gap_acknowledgement, locks});
    add(finished_, where, std::max(rest.first_offset, read_end), {rest.last_offset, acknowledge_type::release, locks});
  }
  if (opened.why != errc::none && ranges.back().last_offset >= read_end)
    member_.out.warnings.push_back("releasing unreadable records of " + topic->name + "-"
                                   + std::to_string(fetched.partition_index) + ": " + opened.why.message());
}

} // namespace troupe::client
