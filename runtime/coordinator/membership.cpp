#include "runtime/coordinator/membership.hpp"

#include "runtime/coordinator/consumer/classic_members.hpp"
#include "runtime/coordinator/consumer/consumer_requests.hpp"
#include "runtime/coordinator/streams/streams_requests.hpp"

#include <utility>

namespace troupe::coordinator {

membership::membership(const membership& other)
    : settings_(other.settings_), classic_(other.classic_),
      consumer_(other.consumer_ ? std::make_unique<consumer_group>(*other.consumer_) : nullptr),
      share_(other.share_ ? std::make_unique<share_group>(*other.share_) : nullptr) {}

void membership::replay(const generation_record& what) {
  classic_ = classic_group{*settings_};
  if (what.value)
    classic_.restore(*what.value);
}

void membership::replay(const consumer_record& what) {
  if (!consumer_)
    consumer_ = std::make_unique<consumer_group>();
  consumer_->replay(what);
  if (!consumer_->state().has_records())
    consumer_.reset();
}

void membership::replay(const share_record& what) {
  if (!share_)
    share_ = std::make_unique<share_group>();
  share_->replay(what);
  if (!share_->has_records())
    share_.reset();
}

void membership::begin(const group_context& context) {
  if (share_)
    share_->begin(context);
  else if (consumer_)
    consumer_->begin(context);
  else
    classic_.begin(context.now);
}

// --- requests ---

bool membership::defers(const group_command& what) {
  if (!changes() || std::holds_alternative<commit_offsets>(what) || std::holds_alternative<fetch_offsets>(what))
    return false;
  if (is_ending_ || changes()->is_full())
    return true;
  if (!is_deserted())
    return false;
  if (const auto* join = std::get_if<join_group>(&what); join && join->who.member.empty())
    return has_classic_joiner_ = true;
  return std::holds_alternative<delete_group>(what) && has_unwritten_changes();
}

template <class Reply>
void membership::reply(ticket who, result<Reply> outcome, group_output& out) {
  auto code = outcome ? errc::none : outcome.error().code;
  auto value = outcome ? std::move(*outcome) : Reply{};
  if constexpr (std::is_same_v<Reply, consumer_heartbeat_reply>)
    value.message = outcome ? "" : outcome.error().message();
  if (changes())
    changes()->reply({who, code, std::move(value)}, out.answers);
  else
    out.answers.push_back({who, code, std::move(value)});
}

void membership::ask(ticket who, join_group& what, const group_context& context, group_output& out) {
  if (!consumer_)
    classic_.join(who, what, context.ids, context.now, out);
  else if (is_deserted())
    reply<join_group_reply>(who, fail(errc::unknown_member), out);
  else if (auto joined = serve(*consumer_, context, what); joined && joined->generation == -1)
    out.answers.push_back({who, errc::member_id_required, std::move(*joined)});
  else
    reply(who, std::move(joined), out);
}

void membership::ask(ticket who, sync_group& what, const group_context& context, group_output& out) {
  if (consumer_)
    reply(who, serve(*consumer_, context, what), out);
  else
    classic_.sync(who, what, context.now, out);
}

void membership::ask(ticket who, heartbeat& what, const group_context& context, group_output& out) {
  if (consumer_)
    reply(who, serve(*consumer_, context, what), out);
  else
    classic_.beat(who, what, context.now, out);
}

void membership::ask(ticket who, leave_group& what, const group_context& context, group_output& out) {
  reply(who, consumer_ ? serve(*consumer_, context, what) : classic_.leave(what, context.now, out), out);
}

void membership::ask(ticket who, consumer_heartbeat& what, const group_context& context, group_output& out) {
  reply(who, consumer_ ? serve(*consumer_, context, what) : upgrade_for(what, context, out), out);
}

result<consumer_heartbeat_reply> membership::upgrade_for(consumer_heartbeat& what, const group_context& context,
                                                         group_output& out) {
  if (what.epoch != consumer_heartbeat::join_epoch)
    return fail(errc::unknown_member); // it timed out, and the group was downgraded
  auto upgraded = upgrade(classic_, context);
  if (!upgraded)
    return fail(std::move(upgraded));
  auto joined = serve(*upgraded, context, what);
  if (joined) {
    classic_.dissolve(out);
    consumer_ = std::make_unique<consumer_group>(std::move(*upgraded));
  }
  return joined;
}

void membership::ask(ticket who, describe_group&, const group_context&, group_output& out) {
  out.answers.push_back({who, consumer_ ? errc::group_not_found : errc::none, classic_.describe()});
}

void membership::ask(ticket who, describe_consumer_group&, const group_context&, group_output& out) {
  if (consumer_)
    out.answers.push_back({who, errc::none, describe(consumer_->state(), *settings_)});
  else
    out.answers.push_back({who, errc::group_not_found, describe_consumer_group_reply{}});
}

void membership::ask(ticket who, share_command& what, const group_context& context, group_output& out) {
  if (!share_)
    share_ = std::make_unique<share_group>();
  if (auto served = share_->serve(what, context))
    reply(who, std::move(served), out);
  else
    reply<consumer_heartbeat_reply>(who, fail(std::move(served)), out); // it has room for a message
  if (!share_->has_records())
    share_.reset();
}

void membership::ask(ticket who, streams_heartbeat& what, const group_context& context, group_output& out) {
  auto created =
      consumer_ ? nullptr : create_streams_group(*what.request.topology, classic_.snapshot().generation, context);
  auto served = serve(created ? *created : *consumer_, context, what);
  if (!served)
    return reply<consumer_heartbeat_reply>(who, fail(std::move(served)), out);
  if (created) {
    classic_.dissolve(out);
    consumer_ = std::move(created);
  }
  reply<group_answer>(who, group_answer{std::make_shared<streams_heartbeat_reply>(std::move(*served))}, out);
}

void membership::ask(ticket who, describe_streams_group&, const group_context& context, group_output& out) {
  if (type() == group_type::streams)
    out.answers.push_back(
        {who, errc::none, std::make_shared<describe_streams_group_reply>(describe_streams(*consumer_, context))});
  else
    out.answers.push_back(
        {who, errc::group_not_found, consumer_heartbeat_reply{"there is no streams group with this id"}});
}

errc membership::admit(const commit_offsets& what, moment now) {
  if (what.transaction && what.generation < 0 && what.who == member_name{})
    return errc::none; // before KIP-447, only the producer epoch fences
  if (consumer_)
    return check_commit(consumer_->state(), what);
  auto code = classic_.admit_commit(what.who, what.generation, now);
  // Producers treat this error as fatal, and Kafka accepts their commits during a rebalance.
  return what.transaction && code == errc::rebalance_in_progress ? errc::none : code;
}

errc membership::admit(const fetch_offsets& what) const {
  return consumer_ ? check_fetch(consumer_->state(), what) : errc::none;
}

// --- time ---

void membership::tick(const group_context& context, group_output& out) {
  if (share_)
    share_->tick(context);
  else if (!consumer_)
    classic_.tick(context.now, out);
  else if (!is_ending_)
    consumer_->tick(context);
}

std::int64_t membership::due_ms() const {
  return is_ending_ ? no_deadline_ms : share_ ? share_->due_ms() : consumer_ ? consumer_->due_ms() : classic_.due_ms();
}

std::optional<timestamp_ms> membership::empty_since() const {
  return consumer_ && is_deserted() ? consumer_->state().assignment_epoch().computed_at : classic_.empty_since();
}

std::optional<std::set<std::string>> membership::topics_in_use() const {
  if (share_)
    return std::nullopt; // it never expires
  return consumer_ ? consumer_->state().subscribed_topics() : classic_.topics_in_use();
}

// --- writes ---

std::vector<group_record> membership::next_write(const group_context& context) {
  if (share_)
    return share_->changes().next_write(context.now.ms);
  if (!consumer_ || is_ending_)
    return {};
  if (has_unwritten_changes())
    return consumer_->changes().next_write(context.now.ms);
  if (std::exchange(has_classic_joiner_, false) && is_deserted())
    return end(context.id);
  auto generation = context.now.ms < next_downgrade_ms_ ? std::nullopt : downgrade(*consumer_, context);
  if (!generation)
    return {};
  auto records = end(context.id);
  records.emplace_back(generation_record{context.id, std::move(generation)});
  return records;
}

std::vector<group_record> membership::end(const std::string& id) {
  if (!changes())
    return {};
  is_ending_ = true;
  if (share_)
    return share_->tombstones(id);
  auto tombstones = consumer_->state().tombstones(id);
  return {tombstones.begin(), tombstones.end()};
}

void membership::written(const std::vector<group_record>& records, errc code, const group_context& context,
                         group_output& out) {
  const auto* generation = std::get_if<generation_record>(&records.back());
  if (std::ranges::none_of(records, is_queued)) {
    if (generation)
      generation_written(*generation, code, context.now, out);
  } else if (!std::exchange(is_ending_, false)) {
    changes()->written(code, context.now.ms, out.answers);
  } else if (code != errc::none) {
    next_downgrade_ms_ = context.now.ms + group_write_retry_ms;
  } else {
    consumer_.reset();
    share_.reset();
    if (generation) {
      replay(*generation);
      classic_.begin(context.now);
      classic_.rebalance(context.now, out); // a member must learn that it leads, to watch the topics
    }
  }
}

void membership::generation_written(const generation_record& what, errc code, moment now, group_output& out) {
  if (what.value && code == errc::none)
    classic_.stored(*what.value, now, out);
  else if (what.value)
    classic_.not_stored(what.value->generation, code, now, out);
  else if (code == errc::none && classic_.is_deserted())
    replay(what);
}

} // namespace troupe::coordinator
