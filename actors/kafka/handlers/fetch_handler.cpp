// Fetch: every partition that is not known to be idle is asked at once; if that gives less than the client's minimum,
// the operation waits until partitions wake it or the client's time is over. Batches are passed on as slices of the
// log's memory.
#include "actors/kafka/access/permissions.hpp"
#include "actors/kafka/handlers/fetch_trim.hpp"
#include "actors/kafka/handlers/idle_partitions.hpp"
#include "actors/kafka/handlers/leader_hints.hpp"
#include "actors/kafka/handlers/replica_choice.hpp"
#include "actors/kafka/handlers/topic_lookup.hpp"
#include "actors/kafka/server/handlers.hpp"
#include "actors/kafka/server/session.hpp"
#include "runtime/wire/error_code.hpp"
#include "runtime/wire/fetch.hpp"

#include <algorithm>
#include <numeric>
#include <optional>

#include <caf/send.hpp>

namespace troupe::kafka {

namespace {

using wire::fetch_request;
using wire::fetch_response;

constexpr std::int8_t read_committed = 1;
constexpr wire::api_version zstd_fetched_since = 10;
/// An alarm keeps a connection that has ended in memory until it is due: longer than that nobody waits at a time.
constexpr std::int32_t wait_max_ms = 5 * 60 * 1000;
constexpr wire::api_version racks_since = 11;   ///< KIP-392
constexpr wire::api_version leaders_since = 16; ///< KIP-951; clients of older versions don't expect them

class fetch_operation final : public operation {
public:
  fetch_operation(fetch_request request, session_plan session, wire::api_version version)
      : request_(std::move(request)), session_(std::move(session)), version_(version),
        by_id_(version >= topic_ids_since) {}

  ~fetch_operation() override { hold(0); }

  void start(const operation_context& context) {
    request_.max_bytes = static_cast<std::int32_t>(std::min<std::int64_t>(
        {request_.max_bytes, context.environment.options->fetch_max_bytes, context.environment.fetch_quota_bytes}));
    request_.min_bytes = std::min(request_.min_bytes, request_.max_bytes); // KIP-541
    memory_ = context.environment.budget;
    sessions_ = context.environment.fetch_sessions;
    if (session_.session_id != 0) {
      parts_.reserve(session_.partitions.size());
      for (auto& one : session_.partitions)
        add_part(one);
    } else {
      parts_.reserve(std::transform_reduce(request_.topics.begin(), request_.topics.end(), std::size_t{0}, std::plus{},
                                           [](auto& topic) { return topic.partitions.size(); }));
      for (auto& topic : request_.topics)
        for (auto& partition : topic.partitions)
          parts_.push_back({&topic.topic, &topic.topic_id, &partition});
    }
    if (parts_.size() > 1 || session_.incremental) // no more is read than can be sent
      from_disk_ = std::make_shared<std::atomic<std::int64_t>>(std::max<std::int64_t>(sendable_bytes(), 1));
    topic_match topic;
    for (std::size_t i = 0; i < parts_.size(); ++i) {
      if (i == 0 || parts_[i].topic != parts_[i - 1].topic)
        topic = topic_of(context, parts_[i]);
      ask(context, i, topic);
    }
    settle(context);
  }

  void on_reply(const operation_context& context, any_reply reply) override {
    reply.pass_to<fetch_reply, partition_news, request_deadline>(*this, context);
  }

  void on(const operation_context& context, fetch_reply& reply) {
    if (done_ || reply.tag.part >= parts_.size())
      return;
    auto& part = parts_[reply.tag.part];
    if (std::exchange(part.asked, 0) == 0)
      return;
    if (reply.idle)
      context.environment.idle->remember(part.name(),
                                         idle_partitions::entry{question_of(part), reply.idle, reply.high_watermark,
                                                                reply.last_stable, reply.log_start, reply.tag,
                                                                session_.session_id, part.known, session_.watcher});
    --asked_;
    part.answer = std::move(reply);
    if (part.answer.code != errc::none)
      refuse(context, part, part.answer.code);
    if (part.answer.from_disk)
      hold(held_bytes_ + part.answer.size_bytes);
    settle(context);
  }

  void on(const operation_context& context, partition_news& news) {
    if (done_)
      return;
    if (news.resumed && news.session_id == session_.session_id)
      resume(context, *news.resumed);
    else if (news.waiter && news.waiter->request == context.tag.request)
      ask(context, news.waiter->part);
    else if (news.asker.request == context.tag.request && news.asker.part < parts_.size())
      ask(context, news.asker.part);
    else
      return;
    settle(context);
  }

  void on(const operation_context& context, request_deadline&) {
    late_ = true;
    settle(context);
  }

  // A partition that is deleted or starts anew while its reader waits: the reader must hear of it.
  void on_view(const operation_context& context) override {
    if (done_)
      return;
    for (auto& part : parts_) {
      auto topic = topic_of(context, part);
      auto [partition, code] = find_replica(context, topic, part.wanted->partition);
      if (code == errc::none && !part.nearest)
        part.nearest = nearest(context, topic, part.wanted->partition);
      if (code == errc::none && (part.asked == 0 || part.asked == (*partition)->id()))
        continue;
      refuse(context, part, code == errc::none ? errc::not_leader : code);
      if (std::exchange(part.asked, 0) != 0)
        --asked_;
    }
    for (std::size_t i = 0; i < parts_.size(); ++i) // an actor that has crashed wakes nobody
      if (auto& one = parts_[i]; one.asked == 0 && one.answer.code == errc::none && one.answer.idle && !one.is_idle())
        ask(context, i);
    if (session_.watcher != 0)
      for (auto& one : sessions_->resume_all(session_.session_id, session_.watcher))
        resume(context, std::move(one));
    settle(context);
  }

  bool done() const override { return done_; }

  void write(const wire::request_header& request, std::vector<char>& out) override {
    wire::append_response(request.correlation_id, request.version, take_response(), out);
  }

  void write_spliced(const wire::request_header& request, std::vector<char>& out,
                     std::vector<wire::splice>& splices) override {
    wire::append_response(request.correlation_id, request.version, take_response(), out, &splices);
  }

  std::vector<topic_partition> take_splice_sources() override { return std::move(splice_sources_); }

  // The client gets a response without records, and asks again.
  void drop_records() override {
    if (!done_)
      return;
    for (auto& part : parts_)
      part.answer.batches = std::vector<bytes>{};
    hold(0);
  }

private:
  std::size_t sendable_bytes() const {
    auto max_bytes = static_cast<std::size_t>(std::max(request_.max_bytes, 0));
    return std::min(max_bytes, memory_->fetch_bytes());
  }

  fetch_response take_response() {
    fetch_response response;
    response.session_id = session_.session_id;
    response_budget budget{sendable_bytes()};
    if (session_.session_id == 0)
      for (auto& part : parts_)
        add(response, part, answer_for(part, budget));
    else
      write_news(response, budget);
    response.node_endpoints = leaders_.nodes();
    return response;
  }

  struct part {
    const std::string* topic;
    const topic_id* id;
    const fetch_request::fetch_partition* wanted;
    std::shared_ptr<session_partition::memory> known{};
    fetch_reply answer{};
    wire::leader_id_and_epoch leader{}; ///< if it is not here
    caf::actor_id asked = 0;            ///< whose reply is due; 0: nobody's
    std::optional<node_id> nearest{};   ///< from whom it should be read
    topic_id source{};                  ///< the topic that was asked
    const void* actor = nullptr;        ///< the partition's; cheaper to get than its id
    bool opens_response = false;        ///< no earlier part has records, so its first batch is sent whatever its size

    topic_partition name() const { return {source, partition_id{wanted->partition}}; }
    bool is_idle() const { return answer.idle && *answer.idle; }
  };

  void add_part(const session_partition& one) { parts_.push_back({&one.topic, &one.id, &one.wanted, one.known}); }

  void resume(const operation_context& context, session_partition one) {
    add_part(resumed_.emplace_back(std::move(one)));
    ask(context, parts_.size() - 1);
  }

  idle_partitions::question question_of(const part& p) const {
    return {p.actor, p.wanted->fetch_offset, p.wanted->current_leader_epoch, p.wanted->last_fetched_epoch,
            request_.isolation_level == read_committed};
  }

  /// Uses the partition's last reply to this connection, if that still holds.
  bool reuse_reply(const operation_context& context, std::size_t index) {
    auto& p = parts_[index];
    auto* last = p.asked == 0 ? context.environment.idle->find(p.name(), question_of(p)) : nullptr;
    if (!last)
      return false;
    last->waiter = context.part(index);
    last->session_id = session_.session_id;
    last->in_session = p.known;
    last->watcher = session_.watcher;
    p.answer.high_watermark = last->high_watermark;
    p.answer.last_stable = last->last_stable;
    p.answer.log_start = last->log_start;
    p.answer.idle = last->mark;
    return true;
  }

  topic_match topic_of(const operation_context& context, const part& p) const {
    auto match = by_id_ ? find_topic(context.view, *p.id) : find_topic(context.view, *p.topic);
    if (permissions::are_enforced(context) && (match.topic || !by_id_)
        && !permissions{context, fetch_request::api}.check(acl_operation::read, acl_resource::topic,
                                                           match.topic ? match.topic->name : *p.topic))
      return {nullptr, errc::topic_authorization_failed};
    return match;
  }

  void ask(const operation_context& context, std::size_t index) {
    ask(context, index, topic_of(context, parts_[index]));
  }

  void ask(const operation_context& context, std::size_t index, const topic_match& topic) {
    auto& part = parts_[index];
    auto [partition, code] = find_replica(context, topic, part.wanted->partition);
    if (code == errc::none && version_ < zstd_fetched_since && holds_zstd(*topic.topic))
      code = errc::unsupported_compression;
    if (code != errc::none) {
      refuse(context, part, code);
      return;
    }
    part.source = topic.topic->id;
    part.nearest = nearest(context, topic, part.wanted->partition);
    part.actor = caf::actor_cast<caf::actor_control_block*>(*partition);
    if (reuse_reply(context, index))
      return;
    if (std::exchange(part.asked, (*partition)->id()) == 0)
      ++asked_;
    auto max_bytes = std::min(static_cast<std::int32_t>(sendable_bytes()), part.wanted->partition_max_bytes);
    if (part.nearest)
      max_bytes = 0; // the leader only says whether the offset is good
    caf::anon_send(
        *partition,
        ::troupe::fetch_request{
            context.part(index), offset{part.wanted->fetch_offset}, leader_epoch{part.wanted->current_leader_epoch},
            static_cast<std::uint32_t>(std::max(max_bytes, 0)), !part.nearest, part.nearest ? 0 : wake_below(),
            context.environment.self, says_rack(), leader_epoch{part.wanted->last_fetched_epoch},
            part.opens_response ? nullptr : from_disk_, std::string{},
            [memory = memory_] { return memory->is_tight(); }, request_.isolation_level == read_committed,
            [memory = memory_] { return memory->disk_bytes(); }, !context.environment.principal.is_console, false,
            index > 0 && !part.opens_response, context.environment.sends_files});
  }

  /// Only the first batch of a response may exceed the limits, so no other such batch is read from disk. Returns
  /// whether a reply is due.
  bool ask_for_deferred_batch(const operation_context& context) {
    for (std::size_t i = 0; i < parts_.size() && parts_[i].answer.size_bytes == 0 && asked_ == 0; ++i)
      if (auto& one = parts_[i]; i > 0 && one.answer.from_disk && one.answer.has_more && !one.nearest
                                 && one.answer.code == errc::none && !std::exchange(one.opens_response, true))
        ask(context, i);
    return asked_ > 0;
  }

  /// Only clients that say their rack know that a follower may answer.
  bool says_rack() const { return version_ >= racks_since && !request_.rack_id.empty(); }

  /// The leader, or for a client that says its rack, a follower.
  partition_match find_replica(const operation_context& context, const topic_match& topic,
                               std::int32_t partition) const {
    return says_rack() ? find_replica_here(context.view, topic, partition)
                       : find_partition(context.view, topic, partition);
  }

  /// The replica that the client should ask instead of this one. An error would not send older librdkafka releases
  /// back to the leader.
  std::optional<node_id> nearest(const operation_context& context, const topic_match& topic,
                                 std::int32_t partition) const {
    auto* state = topic.topic->find_partition(partition_id{partition});
    if (!says_rack() || !state || state->leader == metadata::no_leader)
      return std::nullopt;
    const auto& here = *context.environment.options;
    if (state->leader == here.self)
      return nearest_replica(*context.view.image, *state, request_.rack_id, here);
    auto is_behind = std::ranges::count(state->isr, here.self) == 0 || context.environment.health->is_stale;
    return is_behind ? std::optional{state->leader} : std::nullopt;
  }

  static bool diverges(const part& p) { return p.answer.diverging_end != no_offset; }

  static bool holds_zstd(const metadata::topic& topic) {
    auto set = topic.configs.find("compression.type");
    return set != topic.configs.end() && set->second == "zstd";
  }

  void refuse(const operation_context& context, part& p, errc code) {
    p.answer.code = code;
    if (code == errc::not_leader || code == errc::fenced_leader_epoch)
      p.leader = leaders_.look_up(context, topic_of(context, p), p.wanted->partition);
  }

  /// What was read from the disk for this answer counts as unsent until it is written.
  void hold(std::size_t size_bytes) {
    memory_->unsent.fetch_add(size_bytes - held_bytes_, std::memory_order_relaxed); // wraps when it is less
    held_bytes_ = size_bytes;
  }

  std::uint32_t wake_below() const {
    return request_.max_wait_ms > 0 ? static_cast<std::uint32_t>(std::max(request_.min_bytes, 0)) : 0;
  }

  /// Done, or waiting for wake-ups and the client's deadline.
  void settle(const operation_context& context) {
    if (done_ || asked_ > 0 || ask_for_deferred_batch(context))
      return;
    std::size_t found = 0;
    bool is_due = false;
    for (auto& part : parts_) {
      found += part.answer.size_bytes;
      is_due |= part.answer.code != errc::none || part.answer.has_more || part.nearest || diverges(part);
    }
    done_ = late_ || is_due || (parts_.empty() && !session_.incremental) || request_.max_wait_ms <= 0
            || found >= static_cast<std::size_t>(std::max(request_.min_bytes, 0));
    if (!done_ && !std::exchange(alarm_set_, true))
      context.wake_after(std::chrono::milliseconds{std::min(request_.max_wait_ms, wait_max_ms)});
  }

  /// Of a session: what the client does not know yet.
  void write_news(fetch_response& response, response_budget& budget) {
    std::vector<fetch_response::partition_data> all;
    std::vector<session_answer> answers;
    for (std::size_t i = 0; i < parts_.size(); ++i) {
      auto& data = all.emplace_back(answer_for(parts_[i], budget));
      auto is_refused = data.error_code != 0 || data.preferred_read_replica >= 0 || diverges(parts_[i]);
      answers.push_back({parts_[i].known, is_refused, !data.records->slices.empty(), data.high_watermark,
                         data.log_start_offset, true, !is_refused && parts_[i].is_idle()});
    }
    sessions_->settle(session_, answers);
    for (std::size_t i = 0; i < parts_.size(); ++i)
      if (answers[i].is_news)
        add(response, parts_[i], std::move(all[i]));
  }

  void add(fetch_response& response, const part& p, fetch_response::partition_data data) {
    join_small_slices(data.records->slices);
    for (const auto& slice : data.records->slices)
      if (slice.size() >= wire::splice_min_bytes)
        splice_sources_.push_back({p.source, partition_id{p.wanted->partition}});
    auto& topics = response.responses;
    if (topics.empty() || topics.back().topic != *p.topic || topics.back().topic_id != *p.id)
      topics.push_back({*p.topic, *p.id, {}});
    topics.back().partitions.push_back(std::move(data));
  }

  fetch_response::partition_data answer_for(part& p, response_budget& budget) const {
    fetch_response::partition_data answer;
    answer.partition_index = p.wanted->partition;
    answer.records.emplace();
    if (request_.isolation_level == read_committed)
      answer.aborted_transactions.emplace();
    if (p.answer.code != errc::none) {
      answer.error_code = wire::number(wire::to_error_code(p.answer.code));
      answer.high_watermark = -1;
      if (version_ >= leaders_since)
        answer.current_leader = p.leader;
      return answer;
    }
    answer.high_watermark = p.answer.high_watermark.value();
    answer.last_stable_offset = p.answer.last_stable.value();
    answer.log_start_offset = p.answer.log_start.value();
    if (diverges(p)) {
      answer.diverging_epoch = {p.answer.diverging_epoch.value(), p.answer.diverging_end.value()};
      return answer;
    }
    if (p.nearest) {
      answer.preferred_read_replica = p.nearest->value();
      return answer;
    }
    answer.records->slices =
        budget.take(std::move(p.answer.batches), static_cast<std::size_t>(std::max(p.wanted->partition_max_bytes, 0)));
    if (answer.aborted_transactions && !answer.records->slices.empty())
      for (auto& aborted : p.answer.aborted)
        answer.aborted_transactions->push_back({aborted.producer.value(), aborted.first_offset.value()});
    return answer;
  }

  fetch_request request_;
  session_plan session_;
  wire::api_version version_;
  bool by_id_;
  std::shared_ptr<byte_budget> memory_;
  std::shared_ptr<fetch_session_cache> sessions_;
  std::size_t held_bytes_ = 0;
  disk_allowance from_disk_;
  std::list<session_partition> resumed_;
  std::vector<part> parts_; ///< points into request_, session_ or resumed_, which stay where they are
  std::size_t asked_ = 0;   ///< partitions whose reply is due
  leader_hints leaders_;
  std::vector<topic_partition> splice_sources_;
  bool alarm_set_ = false;
  bool late_ = false; ///< the client's time is over
  bool done_ = false;
};

} // namespace

result<operation_ptr> handle_fetch(const operation_context& context, const wire::request_header& header,
                                   const bytes& body) {
  auto request = wire::decode<fetch_request>(body, header.version);
  if (!request)
    return fail(std::move(request));
  session_plan session;
  if (auto& sessions = context.environment.fetch_sessions)
    session =
        sessions->open(*request, header.version >= topic_ids_since, context.environment.clock->monotonic_ns(),
                       context.environment.health->is_stale ? 0 : context.environment.idle->watcher_for(*request));
  else if (request->session_id != 0)
    session.code = wire::error_code::fetch_session_id_not_found;
  if (session.code != wire::error_code::none) {
    fetch_response refusal;
    refusal.error_code = wire::number(session.code);
    return answer(std::move(refusal));
  }
  auto work = std::make_unique<fetch_operation>(std::move(*request), std::move(session), header.version);
  work->start(context);
  return work;
}

} // namespace troupe::kafka
