#include "runtime/client/group/member_core.hpp"

#include "runtime/client/broker_errors.hpp"
#include "runtime/client/group/classic_protocol.hpp"
#include "runtime/client/group/heartbeat_protocol.hpp"
#include "runtime/client/group/subscription.hpp"

namespace troupe::client {

namespace {

constexpr std::int64_t heartbeat_timeout_min_ms = 500;
constexpr std::int64_t warn_of_retries_after_ms = 10'000;

/// The consumer protocol would ignore these options, or keep a crashed static member out until its session expires.
bool needs_classic(const group_options& options) {
  const group_options defaults;
  return !options.assignors.empty() || !options.group_instance_id.empty()
         || options.session_timeout_ms != defaults.session_timeout_ms
         || options.heartbeat_interval_ms != defaults.heartbeat_interval_ms;
}

} // namespace

member_core::member_core(group_options options, std::uint64_t seed) : member_{std::move(options)} {
  member_.identity.group_id = member_.options.group_id;
  if (!member_.options.group_instance_id.empty())
    member_.identity.instance_id = member_.options.group_instance_id;
  may_fall_back_ = member_.options.protocol == group_protocol::automatic && !needs_classic(member_.options);
  if (may_fall_back_ || member_.options.protocol == group_protocol::consumer)
    protocol_ = std::make_unique<heartbeat_protocol>(member_, seed);
  else
    protocol_ = std::make_unique<classic_protocol>(member_);
}

// --- inputs ---

void member_core::on_image(metadata::image_ptr image) {
  if (image->version().value() == 0 || image == member_.image)
    return;
  member_.topics = subscribed_topics(member_.options, *image);
  member_.image = std::move(image);
  protocol_->on_change();
}

void member_core::disconnect(error why) {
  leave_attempts_left_ = 0;
  stop(std::move(why));
}

void member_core::set_user_data(std::string data) {
  member_.options.user_data = std::move(data);
  protocol_->on_change();
}

std::uint64_t member_core::commit(offset_map offsets, std::int64_t now_ms) {
  return offsets_.commit(std::move(offsets), now_ms + member_.options.commit_timeout_ms);
}

std::uint64_t member_core::fetch(partition_set partitions, std::int64_t now_ms) {
  return offsets_.fetch(std::move(partitions), now_ms + member_.options.commit_timeout_ms);
}

void member_core::acknowledge(std::uint64_t id, offset_map offsets, std::int64_t now_ms) {
  if (id == notice_ && phase_ == phase::assigning) {
    phase_ = phase::idle;
  } else if (id == notice_ && phase_ == phase::revoking) {
    phase_ = phase::releasing;
    ticket_ = commit(std::move(offsets), now_ms);
  }
}

void member_core::close(offset_map offsets, bool remove_static_member, std::int64_t deadline_ms) {
  if (phase_ >= phase::closing)
    return;
  phase_ = phase::closing;
  removes_static_member_ = remove_static_member;
  deadline_ms_ = deadline_ms;
  ticket_ = offsets_.commit(std::move(offsets), deadline_ms);
}

void member_core::on_response(std::uint64_t id, const result<member_response>& response, std::int64_t now_ms) {
  if (commit_slot_.take(id))
    offsets_.on_committed(response) ? commit_slot_.succeeded() : commit_slot_.failed(now_ms);
  else if (fetch_slot_.take(id))
    offsets_.on_fetched(response) ? fetch_slot_.succeeded() : fetch_slot_.failed(now_ms);
  else if (protocol_slot_.take(id))
    on_protocol_response(response, now_ms);
}

void member_core::on_protocol_response(const result<member_response>& response, std::int64_t now_ms) {
  if (std::exchange(is_rebalancing_, false) && !protocol_slot_.is_retrying())
    heard_ms_ = now_ms; // the session was suspended until now
  auto what = response ? protocol_->on_response(*response, now_ms) : response.error();
  if (is_transient(what.code)) {
    protocol_slot_.failed(now_ms);
    warn_at_ms_ = warn_at_ms_.value_or(now_ms + warn_of_retries_after_ms);
    if (*warn_at_ms_ <= now_ms) {
      effects_.emplace_back(warning{"still retrying: " + what.message()});
      warn_at_ms_ = INT64_MAX;
    }
    return;
  }
  protocol_slot_.succeeded();
  warn_at_ms_.reset();
  heard_ms_ = now_ms;
  if (phase_ >= phase::leaving) {
    leave_attempts_left_ = 0;
  } else if (may_fall_back_ && (what == errc::unsupported_version || what == errc::group_not_found)) {
    may_fall_back_ = false; // the cluster lacks the protocol, or cannot convert this classic group
    member_.lose();
    member_.identity.member_id.clear();
    protocol_ = std::make_unique<classic_protocol>(member_);
  } else if (what.code != errc::none) {
    stop(std::move(what));
  }
}

void member_core::stop(error why) {
  failure_ = std::move(why);
  protocol_slot_.abandon();
  member_.lose();
}

// --- ownership ---

void member_core::reconcile(std::int64_t now_ms) {
  while (true) {
    // What was fetched before a partition left the target may be stale when it returns.
    if (phase_ == phase::fetching
        && (!member_.has_news || !member_.is_settled() || without(member_.target, member_.owned) != moving_))
      phase_ = phase::idle;
    if (phase_ == phase::idle)
      begin_step(now_ms);
    if (failure_.code != errc::none)
      offsets_.fail_all(failure_);
    offsets_.prune(now_ms);
    auto outcomes = offsets_.take_outcomes();
    if (outcomes.empty())
      return;
    for (auto& outcome : outcomes)
      on_outcome(std::move(outcome), now_ms);
  }
}

void member_core::begin_step(std::int64_t now_ms) {
  ticket_ = 0;
  if (!member_.is_settled()) {
    moving_ = member_.is_lost ? member_.owned : without(member_.owned, member_.target);
    effects_.emplace_back(revoked{await_acknowledgement(phase::revoking, now_ms), moving_, member_.is_lost});
  } else if (member_.has_news) {
    moving_ = without(member_.target, member_.owned);
    if (moving_.empty() || !member_.options.fetch_committed_offsets)
      return announce({}, now_ms);
    if (offsets_.can_fetch()) {
      phase_ = phase::fetching;
      ticket_ = fetch(moving_, now_ms);
    }
  } else if (failure_.code != errc::none && !std::exchange(has_reported_failure_, true)) {
    effects_.emplace_back(failed{failure_});
  }
}

void member_core::announce(offset_map committed, std::int64_t now_ms) {
  member_.owned = member_.target;
  member_.has_news = false;
  effects_.emplace_back(assigned{await_acknowledgement(phase::assigning, now_ms), moving_, std::move(committed)});
}

std::uint64_t member_core::await_acknowledgement(phase next, std::int64_t now_ms) {
  phase_ = next;
  deadline_ms_ = now_ms + member_.options.rebalance_timeout_ms;
  return ++notice_;
}

void member_core::on_outcome(offset_queue::outcome outcome, std::int64_t now_ms) {
  if (outcome.ticket != ticket_) {
    effects_.emplace_back(std::move(outcome));
  } else if (phase_ == phase::closing) {
    close_error_ = std::move(outcome.what);
    protocol_slot_.abandon();
    phase_ = phase::leaving;
  } else if (phase_ == phase::releasing) {
    if (outcome.what.code != errc::none && !member_.is_lost)
      effects_.emplace_back(warning{"cannot commit the offsets of revoked partitions: " + outcome.what.message()});
    member_.owned = without(member_.owned, moving_);
    member_.is_lost &= !member_.owned.empty();
    phase_ = phase::idle;
  } else if (outcome.what == errc::none) {
    announce(std::move(outcome.offsets), now_ms);
  } else {
    phase_ = phase::idle;
    if (outcome.what == errc::timed_out)
      effects_.emplace_back(warning{"still fetching the committed offsets: " + outcome.what.detail});
    else
      stop(std::move(outcome.what));
  }
}

// --- requests ---

void member_core::send(request_slot& slot, std::optional<member_request> body) {
  if (!body)
    return;
  auto& options = member_.options;
  request next{++last_request_, std::move(*body), options.request_timeout_ms, INT16_MAX, slot.is_retrying()};
  if (const auto* beat = std::get_if<wire::heartbeat_request>(&next.body); &slot == &protocol_slot_)
    is_heartbeat_held_ = beat != nullptr && beat->max_wait_ms > 0;
  if (&slot != &protocol_slot_) {
    next.max_version = offset_queue::max_version;
  } else if (std::holds_alternative<wire::join_group_request>(next.body)
             || std::holds_alternative<wire::sync_group_request>(next.body)) {
    is_rebalancing_ = true;
    next.timeout_ms += options.rebalance_timeout_ms;
  } else { // leaves time to find another coordinator within the session
    next.timeout_ms = std::min(next.timeout_ms, std::max(options.session_timeout_ms / 3, heartbeat_timeout_min_ms));
  }
  slot.sent(next.id);
  effects_.emplace_back(std::move(next));
}

std::optional<std::int64_t> member_core::session_end_ms() const {
  if (is_rebalancing_ || member_.identity.generation < 0 || phase_ >= phase::leaving)
    return std::nullopt;
  return heard_ms_ + member_.options.session_timeout_ms;
}

void member_core::run_protocol(std::int64_t now_ms) {
  if (is_heartbeat_held_ && protocol_->must_join())
    protocol_slot_.abandon();
  if (member_.image && failure_ == errc::none && phase_ < phase::leaving && protocol_slot_.is_free(now_ms))
    send(protocol_slot_, protocol_->next_request(now_ms));
}

void member_core::leave(std::int64_t now_ms) {
  auto farewell = protocol_->leave_request(removes_static_member_);
  if (farewell && leave_attempts_left_ > 0 && protocol_slot_.is_free(now_ms)) {
    --leave_attempts_left_;
    send(protocol_slot_, farewell);
  }
  if (farewell && now_ms < deadline_ms_ && (leave_attempts_left_ > 0 || protocol_slot_.is_in_flight()))
    return;
  phase_ = phase::closed;
  offsets_.fail_all({errc::shutting_down, "the member was closed"});
  reconcile(now_ms);
  effects_.emplace_back(closed{close_error_});
}

std::vector<member_core::effect> member_core::advance(std::int64_t now_ms) {
  if (auto end_ms = session_end_ms(); end_ms && *end_ms <= now_ms) {
    effects_.emplace_back(warning{"the coordinator did not respond within session_timeout_ms: rejoining"});
    protocol_slot_.abandon();
    protocol_slot_.failed(now_ms);
    member_.lose();
  }
  if ((phase_ == phase::revoking || phase_ == phase::assigning) && deadline_ms_ <= now_ms) {
    effects_.emplace_back(warning{"no rebalance_done within rebalance_timeout_ms: continuing without it"});
    acknowledge(notice_, {}, now_ms);
  }
  reconcile(now_ms);
  run_protocol(now_ms);
  reconcile(now_ms); // an eager protocol gives up its partitions when it decides to join
  if (phase_ == phase::leaving)
    leave(now_ms);
  if (phase_ < phase::leaving && commit_slot_.is_free(now_ms))
    send(commit_slot_, offsets_.next_commit());
  if (phase_ < phase::leaving && fetch_slot_.is_free(now_ms))
    send(fetch_slot_, offsets_.next_fetch());
  return std::exchange(effects_, {});
}

std::optional<std::int64_t> member_core::due_at_ms(std::int64_t now_ms) const {
  auto due = offsets_.due_at_ms();
  keep_earliest(due, session_end_ms());
  for (auto* slot : {&protocol_slot_, &commit_slot_, &fetch_slot_})
    keep_earliest(due, slot->due_at_ms(now_ms));
  if (member_.heartbeat_at_ms > now_ms)
    keep_earliest(due, member_.heartbeat_at_ms);
  if (phase_ == phase::revoking || phase_ == phase::assigning || phase_ == phase::leaving)
    keep_earliest(due, deadline_ms_);
  return due;
}

} // namespace troupe::client
