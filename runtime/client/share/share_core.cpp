#include "runtime/client/share/share_core.hpp"

#include "runtime/base/option_check.hpp"
#include "runtime/client/broker_errors.hpp"
#include "runtime/client/group/heartbeat_protocol.hpp"
#include "runtime/client/group/subscription.hpp"

#include <numeric>

namespace troupe::client {

namespace {

constexpr std::int32_t share_leaving_epoch = -1;
constexpr int share_leave_attempts = 3;
constexpr std::size_t share_member_id_max_bytes = 36;
/// Kafka assigns a topic only in a later heartbeat, once it has initialized the group's state for it.
constexpr std::int32_t unassigned_heartbeat_ms = 500;
/// A broker that responds this late no longer holds up the fetches from the others.
constexpr std::int64_t turn_timeout_ms = 2'000;
/// A broker that has records keeps its turn for this long, so that acknowledgements travel with the fetches.
constexpr std::int64_t turn_length_ms = 250;

group_options subscription_of(const share_options& options) {
  return {.group_id = options.group_id,
          .topics = options.topics,
          .topic_pattern = options.topic_pattern,
          .request_timeout_ms = options.request_timeout_ms,
          .retry_backoff_ms = options.retry_backoff_ms};
}

} // namespace

result<void> check(const share_options& options) {
  option_check all;
  all.add(check(subscription_of(options)));
  all.add(in_range("length of member_id", options.member_id.size(), 0, share_member_id_max_bytes));
  all.add(in_range("fetch_max_bytes", options.fetch_max_bytes, 1, INT32_MAX));
  all.add(in_range("fetch_max_wait_ms", options.fetch_max_wait_ms, 1, 60'000));
  return all.outcome();
}

share_core::share_core(share_options options, std::uint64_t seed) : member_{std::move(options)} {
  if (!has_fixed_id_)
    member_.options.member_id = random_member_id(seed);
  on_image(member_.image);
}

// --- inputs ---

void share_core::on_image(metadata::image_ptr image) {
  // A member cannot subscribe to nothing, so it keeps the last matches of its pattern.
  if (auto topics = subscribed_topics(subscription_of(member_.options), *image); !topics.empty() && topics != topics_) {
    topics_ = std::move(topics);
    heartbeat_at_ms_ = INT64_MIN;
  }
  member_.image = std::move(image);
  route_partitions();
}

void share_core::acquire(std::int32_t max_records) {
  member_.demand = max_records;
  if (max_records > 0 && std::exchange(takes_turns_, false)) {
    member_.order = retry_order::by_partition;
    member_.skips_spent_since.reset();
    member_.takes_only_new = false;
    route_partitions();
  }
}

void share_core::acquire_in_total(std::int32_t max_records, std::uint64_t last_received, retry_order order,
                                  std::optional<timestamp_ms> skips_spent_since) {
  const auto unseen = member_.last_delivery - std::min(last_received, member_.last_delivery);
  member_.demand = std::cmp_less(unseen, max_records) ? max_records - static_cast<std::int32_t>(unseen) : 0;
  // Such a record may have killed a worker. This one must see it first, in case it is to run alone.
  if (member_.options.runs_in_parallel && member_.last_redelivery > last_received)
    member_.demand = 0;
  member_.order = order;
  member_.skips_spent_since = skips_spent_since;
  if (!std::exchange(takes_turns_, true))
    route_partitions();
}

void share_core::acknowledge(std::span<const acknowledgement> all) {
  for (const auto& one : all)
    if (member_.is_closing
        || std::ranges::none_of(sessions_, [&](auto& session) { return session.second.acknowledge(one); }))
      member_.out.unacknowledged = {errc::invalid_record_state, "its lock is lost, or it was acknowledged before"};
}

void share_core::close(std::int64_t deadline_ms, bool undoes_deliveries) {
  member_.undoes_deliveries |= undoes_deliveries;
  member_.is_closing = true;
  keep_earliest(close_by_ms_, deadline_ms);
}

void share_core::on_response(std::optional<node_id> broker, const result<share_member_response>& response,
                             std::int64_t now_ms) {
  if (broker == turn_)
    turn_ends_ms_ = INT64_MIN;
  if (broker)
    return sessions_.at(*broker).on_response(response, now_ms);
  auto what =
      response ? on_heartbeat(std::get<wire::share_group_heartbeat_response>(*response), now_ms) : response.error();
  heartbeats_.completed(what, now_ms);
  if (is_transient(what.code))
    return;
  if (is_leaving_)
    leave_attempts_left_ = 0;
  else if (epoch_ > 0 && (what == errc::unknown_member || what == errc::group_not_found))
    epoch_ = 0; // locks belong to the sessions, so they survive rejoining
  else if (what != errc::none)
    member_.stop(std::move(what));
}

error share_core::on_heartbeat(const wire::share_group_heartbeat_response& response, std::int64_t now_ms) {
  if (response.error_code != 0)
    return broker_error(response.error_code, response.error_message);
  epoch_ = response.member_epoch;
  if (response.assignment) {
    assigned_ = response.assignment->topic_partitions;
    route_partitions();
  }
  heartbeat_at_ms_ =
      now_ms + std::clamp(response.heartbeat_interval_ms, 1, assigned_.empty() ? unassigned_heartbeat_ms : INT32_MAX);
  return {};
}

void share_core::route_partitions() {
  std::map<node_id, std::set<topic_partition>> by_leader;
  for (auto [topic, numbers] : assigned_) {
    if (const auto* whole = takes_turns_ ? member_.image->find_topic(topic) : nullptr) {
      numbers.resize(whole->partitions.size());
      std::iota(numbers.begin(), numbers.end(), 0);
    }
    for (auto number : numbers) {
      const topic_partition one{topic, partition_id{number}};
      if (const auto* known = member_.image->find_partition(one); known && known->leader != metadata::no_leader) {
        by_leader[known->leader].insert(one);
        sessions_.try_emplace(known->leader, member_, has_fixed_id_);
      }
    }
  }
  for (auto& [broker, session] : sessions_) {
    session.set_partitions(std::move(by_leader[broker]));
    session.follow_leaders(broker);
  }
}

// --- effects ---

void share_core::send_heartbeat(wire::share_group_heartbeat_request request) {
  member_.out.requests.push_back({std::nullopt, std::move(request), heartbeats_->is_retrying()});
  heartbeats_.sent();
}

std::optional<wire::share_group_heartbeat_request> share_core::leave_request() const {
  if (leave_attempts_left_ == 0)
    return std::nullopt;
  return wire::share_group_heartbeat_request{options().group_id, options().member_id, share_leaving_epoch, {}, {}};
}

void share_core::leave(std::int64_t now_ms) {
  if (auto request = leave_request(); request && is_drained() && heartbeats_->is_free(now_ms)) {
    is_leaving_ = true;
    --leave_attempts_left_;
    send_heartbeat(std::move(*request));
  }
  auto& out = member_.out;
  out.is_closed = now_ms >= *close_by_ms_ || (is_drained() && !leave_request() && !heartbeats_->is_in_flight());
  if (out.is_closed && std::ranges::any_of(sessions_, [](const auto& one) { return one.second.has_unconfirmed(); }))
    out.unacknowledged = {errc::timed_out, "the consumer was closed before the broker responded"};
}

/// With new_first, each broker is asked once for only new records, before any may return a postponed one. A broker
/// that fails or hangs is left out.
bool share_core::must_ask_for_new(node_id broker, std::int64_t now_ms) const {
  const auto& session = sessions_.at(broker);
  if (member_.order != retry_order::new_first || !session.has_partitions() || asked_for_new_.contains(broker))
    return false;
  return session.can_fetch(now_ms) || (session.is_in_flight() && now_ms < session.sent_ms() + turn_timeout_ms);
}

void share_core::fetch_in_turn(std::int64_t now_ms) {
  const auto had_records = delivery_at_turn_ != member_.last_delivery;
  if (had_records)
    asked_for_new_.clear();
  auto is_unasked = [&](const auto& one) { return must_ask_for_new(one.first, now_ms); };
  member_.takes_only_new = std::ranges::any_of(sessions_, is_unasked);
  auto can_fetch = [&](const auto& one) {
    return one.second.can_fetch(now_ms) && (!member_.takes_only_new || is_unasked(one));
  };
  const auto stays = had_records && now_ms < may_stay_until_ms_;
  auto next =
      std::find_if(stays ? sessions_.lower_bound(turn_) : sessions_.upper_bound(turn_), sessions_.end(), can_fetch);
  if (next == sessions_.end())
    next = std::ranges::find_if(sessions_, can_fetch);
  if (next == sessions_.end())
    return;
  const auto brokers = std::ranges::count_if(sessions_, [](const auto& one) { return one.second.has_partitions(); });
  delivery_at_turn_ = member_.last_delivery;
  if (had_records)
    quick_turns_ = stays ? brokers : brokers - 1;
  const auto is_quick = member_.takes_only_new || quick_turns_ > 0;
  const auto wait_ms = is_quick ? 0 : static_cast<std::int32_t>((options().fetch_max_wait_ms - 1) / brokers + 1);
  if (!member_.takes_only_new)
    --quick_turns_;
  if (std::exchange(turn_, next->first) != next->first)
    may_stay_until_ms_ = now_ms + turn_length_ms;
  turn_ends_ms_ = now_ms + wait_ms + turn_timeout_ms;
  auto request = next->second.next_request(now_ms, wait_ms).value();
  if (member_.takes_only_new && std::holds_alternative<wire::share_fetch_request>(request))
    asked_for_new_.insert(turn_);
  member_.out.requests.push_back({turn_, std::move(request)});
}

share_effects share_core::advance(std::int64_t now_ms) {
  if (takes_turns_ && turn_ends_ms_ <= now_ms)
    fetch_in_turn(now_ms);
  for (auto& [broker, session] : sessions_)
    if (auto request = takes_turns_ ? session.next_request(now_ms, std::nullopt) : session.next_request(now_ms))
      member_.out.requests.push_back({broker, std::move(*request)});
  if (member_.is_closing) {
    leave(now_ms);
  } else if (!member_.has_failed && !topics_.empty() && heartbeat_at_ms_ <= now_ms && heartbeats_->is_free(now_ms)) {
    // Naming the topics makes the coordinator repeat the assignment, so a lost response does no harm.
    std::vector<std::string> names{topics_.begin(), topics_.end()};
    send_heartbeat({options().group_id, options().member_id, epoch_, {}, std::move(names)});
    leave_attempts_left_ = share_leave_attempts;
  }
  return std::exchange(member_.out, {});
}

bool share_core::is_drained() const {
  return std::ranges::none_of(sessions_, [](const auto& one) { return one.second.is_in_flight(); });
}

std::optional<std::int64_t> share_core::due_at_ms(std::int64_t now_ms) const {
  auto due = close_by_ms_;
  keep_earliest(due, heartbeats_->due_at_ms(now_ms));
  for (auto at_ms : {heartbeat_at_ms_, turn_ends_ms_})
    if (at_ms > now_ms)
      keep_earliest(due, at_ms);
  for (const auto& [broker, session] : sessions_) {
    keep_earliest(due, session.due_at_ms(now_ms));
    if (session.is_in_flight() && must_ask_for_new(broker, now_ms))
      keep_earliest(due, session.sent_ms() + turn_timeout_ms);
  }
  return due;
}

} // namespace troupe::client
