// ShareFetch and ShareAcknowledge. Each partition that is not known to be drained gets one request and sends one reply.
// Once one has records or an error, the others stop waiting.
#include "actors/kafka/handlers/group_operation.hpp"
#include "actors/kafka/handlers/idle_partitions.hpp"
#include "actors/kafka/handlers/leader_hints.hpp"
#include "actors/kafka/share/share_handlers.hpp"
#include "actors/kafka/share/share_sessions.hpp"
#include "runtime/base/random.hpp"
#include "runtime/wire/share_fetch.hpp"

namespace troupe::kafka {

namespace {

constexpr std::int32_t share_wait_max_ms = 60'000;

/// Merges neighboring offsets of one type. Error: invalid_request.
result<void> read_acknowledgements(const wire::share_request_partition& from, bool may_renew,
                                   std::vector<share::acknowledgement>& into) {
  using share::acknowledge_type;
  for (const auto& [first, last, types, error_message] : from.acknowledgement_batches) {
    if (first < 0 || last < first || (!into.empty() && offset{first} <= into.back().last))
      return fail(errc::invalid_request, "acknowledgement batches must be ascending and must not overlap");
    if (types.size() != 1 && std::ssize(types) - 1 != last - first)
      return fail(errc::invalid_request, "AcknowledgeTypes must have one entry, or one for each offset");
    const auto cause = error_message.substr(0, wire::acknowledged_error_max_bytes);
    for (std::int64_t i = 0; i < std::ssize(types); ++i) {
      const acknowledge_type type{types[static_cast<std::size_t>(i)]};
      if ((type < acknowledge_type::gap || type > (may_renew ? acknowledge_type::renew : acknowledge_type::reject))
          && type != acknowledge_type::postpone && type != acknowledge_type::abandon)
        return fail(errc::invalid_request, "an acknowledge type is 0 to 3, or 4 with IsRenewAck");
      if (i == 0 || into.back().type != type)
        into.push_back({offset{first + i}, {}, type, i == 0 ? cause : ""});
      into.back().last = offset{types.size() == 1 ? last : first + i};
    }
  }
  return {};
}

result<void> check_share_request(const wire::share_fetch_request& request) {
  if (request.is_renew_ack && (request.max_bytes | request.min_bytes | request.max_records | request.max_wait_ms) != 0)
    return fail(errc::invalid_request, "IsRenewAck requires MaxBytes, MinBytes, MaxRecords and MaxWaitMs to be 0");
  if (request.share_acquire_mode != 0 && request.share_acquire_mode != 1)
    return fail(errc::invalid_request, "ShareAcquireMode must be 0 or 1");
  if (request.retry_order < 0 || share::retry_order{request.retry_order} > share::retry_order::new_only)
    return fail(errc::invalid_request, "RetryOrder must be 0 to 3");
  for (const auto& topic : request.topics)
    for (const auto& partition : topic.partitions)
      if (request.share_session_epoch == opening_share_epoch && !partition.acknowledgement_batches.empty())
        return fail(errc::invalid_request, "a request that opens a share session must not acknowledge records");
  return {};
}

result<void> check_share_request(const wire::share_acknowledge_request& request) {
  if (request.share_session_epoch == opening_share_epoch)
    return fail(errc::invalid_share_session_epoch, "only ShareFetch opens a share session");
  return {};
}

/// Null if the request only acknowledges.
std::shared_ptr<share::fetch_budget> budget_of(const wire::share_fetch_request& request,
                                               const session_environment& node) {
  if (request.max_records <= 0 || request.max_bytes <= 0 || request.share_session_epoch == closing_share_epoch)
    return nullptr;
  auto max_bytes = std::min<std::int64_t>({request.max_bytes, node.options->fetch_max_bytes, node.fetch_quota_bytes});
  max_bytes = std::min(max_bytes, static_cast<std::int64_t>(node.budget->fetch_bytes()));
  auto budget = std::make_shared<share::fetch_budget>();
  budget->records = request.max_records;
  budget->size_bytes = max_bytes;
  budget->min_bytes = std::clamp<std::int64_t>(request.min_bytes, 0, max_bytes);
  budget->wait_ms = std::clamp(request.max_wait_ms, 0, share_wait_max_ms);
  budget->is_exact = request.share_acquire_mode == 1;
  budget->postpones = request.postpones;
  budget->order = share::retry_order{request.retry_order};
  if (request.skips_spent_since_ms >= 0)
    budget->skips_spent_since = timestamp_ms{request.skips_spent_since_ms};
  budget->starts_at_earliest = request.starts_at_earliest;
  budget->runs_in_parallel = request.runs_in_parallel;
  budget->defaults_to_earliest = request.defaults_to_earliest;
  budget->defaults_to_committed = request.defaults_to_committed;
  return budget;
}

void fill_share_partition(wire::share_acknowledged_partition& into, share::outcome& from) {
  set_failure(into, from.acknowledged);
}

void fill_share_partition(wire::share_fetched_partition& into, share::outcome& from) {
  set_failure(into, from.acknowledged);
  into.acknowledge_error_code = std::exchange(into.error_code, std::int16_t{0});
  into.acknowledge_error_message = std::exchange(into.error_message, std::nullopt);
  set_failure(into, {from.code, {}});
  into.records.slices = std::move(from.batches);
  for (const auto& range : from.acquired)
    into.acquired_records.push_back({range.first.value(), range.last.value(), range.deliveries, range.postponed,
                                     range.failing_ms, range.paused_ms});
}

template <class Request, class Response>
class share_operation final : public operation {
public:
  ~share_operation() override {
    if (held_bytes_ > 0)
      memory_->unsent.fetch_sub(held_bytes_, std::memory_order_relaxed);
  }

  void start(const operation_context& context, const wire::request_header&, const Request& request) {
    if (!require_share_groups(context, response_))
      return;
    group_ = request.group_id.value_or("");
    member_ = request.member_id.value_or("");
    if constexpr (is_fetch)
      fetch_ = budget_of(request, context.environment);
    auto used = advance_session(context, request);
    if (!used)
      return refuse(context, used.error());
    memory_ = context.environment.budget;
    plan(request, *used);
    auto timeout_ms = (fetch_ ? fetch_->wait_ms : 0) + 2 * share::stall_max_ms;
    deadline_ns_ = context.environment.clock->monotonic_ns() + timeout_ms * ns_per_ms;
    // Not the epoch itself: a client that alternates two kinds of requests would never turn to half the partitions.
    turn_ = static_cast<std::uint32_t>(random_source{static_cast<std::uint32_t>(request.share_session_epoch)}.next());
    if (fetch_ && fetch_->min_bytes <= 1 && parts_.size() > 1 && turn_ % head_start_interval == head_start_interval - 1)
      give_head_start(context, turn_ / head_start_interval % parts_.size());
    if (!is_in_head_start_)
      ask_all(context);
    settle(context);
  }

  void on_reply(const operation_context& context, any_reply reply) override {
    reply.pass_to<share_reply, partition_news, request_deadline>(*this, context);
  }

  void on(const operation_context& context, share_reply& reply) {
    auto& one = parts_.at(reply.tag.part);
    if (!std::exchange(one.is_due, false))
      return;
    if (reply.idle)
      context.environment.idle->remember(one.partition, idle_partitions::share_entry{group_, std::move(reply.idle)});
    --due_;
    for (const auto& batch : reply.what.batches) {
      held_bytes_ += batch.size();
      memory_->unsent.fetch_add(batch.size(), std::memory_order_relaxed);
    }
    take(one, std::move(reply.what));
    auto has_news = one.has_news();
    if (std::exchange(is_in_head_start_, false)) {
      one.asked = {member_, {}, fetch_}; // if it has no records, it waits with the others
      one.acknowledges = false;
      ask_all(context);
    }
    if (has_news)
      stop_waiting(context);
    settle(context);
  }

  void on(const operation_context& context, partition_news& news) {
    if (!(awaits_wakeup_ || is_in_head_start_) || !watch_->fetched.contains(news.partition))
      return;
    auto [found, is_new] = indexes_.try_emplace(news.partition, parts_.size());
    if (is_new)
      parts_.push_back({.partition = news.partition, .asked = {member_, {}, fetch_}, .got = {}, .is_drained = true});
    auto& one = parts_[found->second];
    if (!awaits_wakeup_ || !std::exchange(one.is_drained, false))
      return;
    ask(context, found->second);
    if (one.has_news())
      stop_waiting(context);
    settle(context);
  }

  void on(const operation_context& context, request_deadline&) {
    if (!watch_) { // it was refused
      due_ = 0;
    } else if (awaits_wakeup_) {
      stop_waiting(context);
      settle(context);
    }
  }

  void on_tick(const operation_context& context, std::int64_t now_ns) override {
    for (std::size_t i = 0; now_ns >= deadline_ns_ && i < parts_.size(); ++i) {
      share_reply late{context.part(i), {errc::none, {errc::timed_out, {}}}};
      on(context, late);
    }
  }

  bool done() const override { return due_ == 0; }
  void write(const wire::request_header& request, std::vector<char>& out) override {
    write_response(request, response_, out);
  }
  void write_spliced(const wire::request_header& request, std::vector<char>& out,
                     std::vector<wire::splice>& splices) override {
    response_.throttle_time_ms = request.throttle_time_ms;
    wire::append_response(request.correlation_id, request.version, response_, out, &splices);
  }

private:
  static constexpr bool is_fetch = Request::api == wire::api_key::share_fetch;
  /// In fetches, on average. A head start delays the acknowledgements of the other partitions.
  static constexpr std::size_t head_start_interval = 8;

  struct part {
    topic_partition partition;
    share::request asked;
    share::outcome got;
    bool is_named = false; ///< in the request, rather than only in the session
    bool acknowledges = false;
    bool is_due = false;
    bool is_drained = false; ///< it is asked only after a wake-up

    bool has_news() const { return got.code != errc::none || !got.acquired.empty(); }
  };

  result<share_sessions::partition_map> advance_session(const operation_context& context, const Request& request) {
    share_sessions::step step{group_, member_, request.share_session_epoch};
    if (group_.empty() || step.member.empty() || group_.size() > INT16_MAX || step.member.size() > UINT8_MAX)
      return fail(errc::invalid_request, "GroupId must have 1 to 32767 bytes, and MemberId 1 to 255");
    if (auto valid = check_share_request(request); !valid)
      return fail(std::move(valid));
    if constexpr (is_fetch) {
      for (const auto& topic : request.topics)
        for (const auto& partition : topic.partitions)
          step.added.push_back({topic.topic_id, partition_id{partition.partition_index}});
      for (const auto& topic : request.forgotten_topics_data)
        for (auto partition : topic.partitions)
          step.forgotten.push_back({topic.topic_id, partition_id{partition}});
    }
    step.exists = [&](const topic_partition& one) { return context.view.image->find_partition(one) != nullptr; };
    if (auto awake = continue_watch(context, step))
      return std::move(*awake);
    auto all = context.environment.shares->advance(step, context.environment.self);
    if (all)
      begin_watch(context, step.epoch, *all);
    return all;
  }

  void begin_watch(const operation_context& context, std::int32_t epoch, const share_sessions::partition_map& all) {
    context.environment.idle->share_session = watch_ =
        std::make_shared<idle_partitions::share_watch>(idle_partitions::share_watch{group_, member_, epoch});
    for (const auto& [partition, use] : all)
      if (use != share_sessions::usage::forgotten)
        watch_->fetched.insert(watch_->fetched.end(), partition);
    watch_->awake = watch_->fetched;
  }

  /// The partitions to ask, if the session is as this connection left it. A fetch that does not wait could be answered
  /// before a wake-up that is already in the mailbox, so it looks at all.
  std::optional<share_sessions::partition_map> continue_watch(const operation_context& context,
                                                              const share_sessions::step& step) {
    const auto& last = context.environment.idle->share_session;
    if (!last || last->group != group_ || last->member != member_ || std::int64_t{last->epoch} + 1 != step.epoch
        || (fetch_ && fetch_->wait_ms == 0) || !step.forgotten.empty()
        || !std::ranges::all_of(step.added, [&](const auto& one) { return last->fetched.contains(one); })
        || !context.environment.shares->advance_epoch(step, context.environment.self))
      return std::nullopt;
    watch_ = last;
    watch_->epoch = step.epoch;
    watch_->awake.insert(step.added.begin(), step.added.end());
    omits_drained_ = fetch_ && watch_->awake.size() < watch_->fetched.size();
    share_sessions::partition_map awake;
    for (const auto& partition : watch_->awake)
      awake.emplace_hint(awake.end(), partition, share_sessions::usage::fetched);
    return awake;
  }

  void refuse(const operation_context& context, const error& why) {
    set_failure(response_, why);
    if (why == errc::share_session_limit_reached && fetch_) { // clients retry at once, so this paces them
      due_ = 1;
      context.wake_after(std::chrono::milliseconds{fetch_->wait_ms});
    }
  }

  void plan(const Request& request, const share_sessions::partition_map& used) {
    std::map<topic_partition, part> parts;
    for (const auto& [partition, use] : used) {
      if (request.share_session_epoch == closing_share_epoch)
        parts[partition].asked.closes = true;
      else if (fetch_ && use != share_sessions::usage::forgotten)
        parts[partition].asked = {{}, {}, fetch_, use == share_sessions::usage::added};
    }
    for (const auto& topic : request.topics)
      for (const auto& partition : topic.partitions) {
        auto& one = parts[{topic.topic_id, partition_id{partition.partition_index}}];
        one.is_named = true;
        if (auto valid = read_acknowledgements(partition, request.is_renew_ack, one.asked.acknowledgements); !valid)
          one.got.acknowledged = std::move(valid.error());
      }
    for (auto& [partition, one] : parts) {
      if (one.got.acknowledged.code != errc::none)
        one.asked.acknowledgements.clear();
      one.partition = partition;
      one.asked.member = member_;
      if constexpr (!is_fetch)
        one.asked.undoes_deliveries = request.undoes_deliveries;
      one.acknowledges = !one.asked.acknowledgements.empty();
      indexes_.emplace_hint(indexes_.end(), partition, parts_.size());
      parts_.push_back(std::move(one));
    }
  }

  /// The partitions race for the budget, and one that reads from disk would always lose. So each in turn is asked
  /// alone, and does not wait for new records.
  void give_head_start(const operation_context& context, std::size_t index) {
    ask(context, index);
    is_in_head_start_ = parts_[index].is_due;
    if (is_in_head_start_)
      stop_waiting(context, parts_[index]);
  }

  void ask_all(const operation_context& context) {
    for (std::size_t i = 0; i < parts_.size(); ++i)
      if (auto index = (i + turn_) % parts_.size(); !parts_[index].has_news())
        ask(context, index);
    if (omits_drained_)
      await_wakeup(context);
    // Other errors repeat until the client forgets the partition, and would turn its long polls into a busy loop.
    if (std::ranges::any_of(parts_, [](const part& one) {
          return one.has_news() && (one.is_named || one.got.code == errc::not_leader);
        }))
      stop_waiting(context);
  }

  void ask(const operation_context& context, std::size_t index) {
    auto& one = parts_[index];
    auto topic = find_topic(context.view, one.partition.topic);
    auto code = find_partition(context.view, topic, one.partition.partition.value()).code;
    if (topic.topic
        && !permissions{context, Request::api}.check(acl_operation::read, acl_resource::topic, topic.topic->name))
      code = errc::topic_authorization_failed;
    if (code != errc::none)
      return take(one, {code, {code, {}}});
    one.is_drained = one.asked.fetch && !one.acknowledges && !one.asked.is_first
                     && context.environment.idle->is_drained(one.partition, group_);
    if (one.is_drained) {
      watch_->awake.erase(one.partition);
      return await_wakeup(context);
    }
    one.is_due = true;
    ++due_;
    auto promise = std::make_shared<share_promise>(context.environment.self, context.part(index));
    caf::anon_send(context.environment.shares->manager(),
                   share_request{{group_, one.partition}, std::move(one.asked), std::move(promise)});
  }

  void await_wakeup(const operation_context& context) {
    if (fetch_->wait_ms == 0 || has_stopped_waiting_ || std::exchange(awaits_wakeup_, true))
      return;
    ++due_;
    context.wake_after(std::chrono::milliseconds{fetch_->wait_ms});
  }

  static void take(part& one, share::outcome got) {
    if (!one.acknowledges)
      got.acknowledged = std::move(one.got.acknowledged);
    one.got = std::move(got);
  }

  void stop_waiting(const operation_context& context) {
    if (!fetch_ || std::exchange(has_stopped_waiting_, true))
      return;
    due_ -= std::exchange(awaits_wakeup_, false) ? 1 : 0;
    for (const auto& one : parts_)
      if (one.is_due)
        stop_waiting(context, one);
  }

  void stop_waiting(const operation_context& context, const part& one) {
    caf::anon_send(context.environment.shares->manager(), share_stop_waiting{{group_, one.partition}, fetch_});
  }

  void settle(const operation_context& context) {
    if (due_ > 0)
      return;
    leader_hints leaders;
    std::int64_t lock_ms = 0;
    auto& topics = response_.responses;
    for (const auto& [partition, index] : indexes_) {
      auto& one = parts_[index];
      lock_ms = std::max(lock_ms, one.got.lock_ms);
      if (!one.is_named && !(fetch_ && one.has_news()))
        continue;
      if (topics.empty() || topics.back().topic_id != one.partition.topic)
        topics.emplace_back().topic_id = one.partition.topic;
      auto& entry = topics.back().partitions.emplace_back();
      entry.partition_index = one.partition.partition.value();
      if (one.got.code == errc::not_leader || one.got.code == errc::fenced_leader_epoch)
        entry.current_leader =
            leaders.look_up(context, find_topic(context.view, one.partition.topic), entry.partition_index);
      fill_share_partition(entry, one.got);
    }
    if (lock_ms == 0)
      lock_ms =
          metadata::share_config_of(*context.view.image, group_, context.environment.options->defaults.node()).lock_ms;
    response_.acquisition_lock_timeout_ms = static_cast<std::int32_t>(lock_ms);
    response_.node_endpoints = leaders.nodes();
  }

  std::string group_;
  std::string member_;
  std::shared_ptr<share::fetch_budget> fetch_;
  std::shared_ptr<idle_partitions::share_watch> watch_;
  std::vector<part> parts_;
  std::map<topic_partition, std::size_t> indexes_; ///< in `parts_`
  std::shared_ptr<byte_budget> memory_;
  std::size_t held_bytes_ = 0; ///< count as unsent until the response is written
  std::size_t due_ = 0;
  std::int64_t deadline_ns_ = 0;
  std::size_t turn_ = 0;
  bool is_in_head_start_ = false;
  bool omits_drained_ = false;
  bool awaits_wakeup_ = false; ///< counts as one in `due_`
  bool has_stopped_waiting_ = false;
  Response response_;
};

} // namespace

result<operation_ptr> handle_share_fetch(const operation_context& context, const wire::request_header& header,
                                         const bytes& body) {
  return ask_groups<share_operation<wire::share_fetch_request, wire::share_fetch_response>, wire::share_fetch_request>(
      context, header, body);
}

result<operation_ptr> handle_share_acknowledge(const operation_context& context, const wire::request_header& header,
                                               const bytes& body) {
  return ask_groups<share_operation<wire::share_acknowledge_request, wire::share_acknowledge_response>,
                    wire::share_acknowledge_request>(context, header, body);
}

} // namespace troupe::kafka
