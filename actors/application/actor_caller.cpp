#include "actors/application/actor_caller.hpp"

#include "actors/scheduler/deadline_timer.hpp"
#include "actors/supervision/supervisor.hpp"
#include "actors/worker/any_thread/actor_request.hpp"
#include "actors/worker/any_thread/output_writer.hpp"
#include "actors/worker/any_thread/state_actor.hpp"
#include "runtime/base/text.hpp"
#include "runtime/wire/error_code.hpp"
#include "runtime/worker/asks/replies.hpp"
#include "runtime/worker/asks/reply_errors.hpp"
#include "runtime/worker/asks/requests.hpp"
#include "runtime/worker/placement/homes.hpp"

#include <troupe/refusal.hpp>

#include <spdlog/spdlog.h>

#include <set>

namespace troupe::detail {

namespace {

using read_result = result<wire::read_actor_response>;

constexpr std::size_t actor_calls_max = 100'000;
constexpr std::int64_t actor_location_lifetime_ms = 5'000;
constexpr std::chrono::milliseconds actor_read_retry_time{25};
constexpr std::int32_t actor_query_wait_ms = 1'000;
/// An ask joins a request for replies only when one is sent, so recent asks have short requests of their own.
constexpr std::int64_t recent_ask_ms = 500;
constexpr std::int32_t recent_reply_wait_ms = 25;
constexpr std::int32_t actor_reply_wait_ms = 250;
/// In flight for one instance and age, besides those that are full.
constexpr int reply_reads_max = 3;
constexpr std::int64_t actor_request_margin_ms = 3'000;
constexpr std::size_t actor_replies_per_read = 2'000;

/// not_leader and the errors of a connection are worth a retry.
read_result checked_actor_response(read_result response) {
  using wire::error_code;
  if (!response && response.error() == errc::unsupported_version)
    return fail(errc::unsupported_version, "the broker cannot reach actors: that needs Troupe 0.3.0 or later");
  if (!response || response->error_code == 0)
    return response;
  const error_code code{response->error_code};
  auto why = printable(response->error_message.value_or(wire::name(code)));
  for (std::size_t i = 0; i < response->stores.size(); ++i)
    why += (i == 0 ? " of " : ", ") + printable(response->stores[i]);
  return fail(code == error_code::not_leader_or_follower       ? errc::not_leader
              : code == error_code::leader_not_available       ? errc::offset_not_available
              : code == error_code::resource_not_found         ? errc::not_found
              : code == error_code::topic_authorization_failed ? errc::topic_authorization_failed
                                                               : errc::invalid_request,
              why);
}

bool is_retriable_actor_error(const error& what) {
  return what == errc::not_leader || what == errc::io_error || what == errc::timed_out || what == errc::busy;
}

/// Empty if the message can be sent.
std::string refusal_of(const actor_message& message, bool is_queue) {
  const auto key = std::ranges::find(message.headers, idempotency_header, &header_list::value_type::first);
  const auto has_key = key != message.headers.end();
  if (is_queue && message.wants_reply)
    return "a queue keeps no replies: tell it, or use a reply-to header";
  if (is_queue && has_key)
    return "a queue keeps no idempotency keys";
  if (has_key && key->second.size() > worker::idempotency_key_max_bytes)
    return "an idempotency key has at most " + std::to_string(worker::idempotency_key_max_bytes) + " bytes";
  return {};
}

error error_of_failed_ask(std::string_view text) {
  if (ask_refused::parse(text)) // its body stays exact, as a reply does
    return {errc::invalid_record, std::string{text}};
  if (text.starts_with(worker::overloaded_prefix))
    return {errc::busy, printable(text)};
  return {errc::invalid_record, "the handler failed: " + printable(text)};
}

class actor_caller {
public:
  static constexpr const char* name = "actor_caller";

  actor_caller(caf::event_based_actor* self, cluster_access cluster)
      : self_(self), cluster_(std::move(cluster)), writer_(worker::output_writer::for_independent_writes(self)),
        timer_(self, [this] { expire(); }),
        id_prefix_(random_source{cluster_.seed ? *cluster_.seed + self->id() : system_seed()}.next()) {}
  ~actor_caller() {
    while (!calls_.empty())
      fail_call(calls_.begin()->first, {errc::shutting_down, "the client has stopped"});
    caf::anon_send_exit(producer_, caf::exit_reason::user_shutdown);
  }

  caf::behavior start() {
    return {
        [this](actor_message& message) { on_message(std::move(message)); },
        [this](actor_query& query) { on_query(std::move(query)); },
        [this](const client::delivery_report& report) { std::ignore = writer_.on_report(report); },
        [this](worker::finish_work) { self_->quit(); },
    };
  }

private:
  struct lane_key {
    std::string actor;
    std::int32_t instance = 0;
    bool is_recent = true;

    auto operator<=>(const lane_key&) const = default;
  };

  struct reply_lane {
    std::set<std::uint64_t> unrequested{};
    int requests = 0; ///< in flight, and not full
    bool is_scheduled = false;
  };

  enum class call_stage : std::uint8_t { unsent, writing, written };

  struct open_call {
    std::string actor;
    std::int64_t timeout_ms = 0;
    std::int64_t deadline_ms = 0;
    std::optional<actor_message> message{};
    std::optional<actor_query> query{};
    call_stage stage = call_stage::unsent;
    std::vector<std::int32_t> instances{}; ///< that may get the reply
    std::string obstacle{};                ///< the last one
  };

  struct target {
    std::string topic{};
    std::string caller{}; ///< this client's principal, as the broker knows it
    std::int32_t instances = 0;
    std::int64_t expires_at_ms = INT64_MIN;
    std::vector<std::uint64_t> unsent{};
    bool is_busy = false; ///< it is being located, or a write is scheduled
  };

  // --- calls ---

  /// False if it has failed.
  bool open(open_call call) {
    call.deadline_ms = timer_.now_ms() + call.timeout_ms;
    deadlines_.emplace(call.deadline_ms, ++last_id_);
    timer_.set(call.deadline_ms);
    calls_.emplace(last_id_, std::move(call));
    if (calls_.size() <= actor_calls_max)
      return true;
    fail_call(last_id_, {errc::busy, std::to_string(actor_calls_max) + " calls are in flight"});
    return false;
  }

  template <class Callback, class Outcome>
  static void call_back(const Callback& done, Outcome outcome) {
    try {
      done(std::move(outcome));
    } catch (const std::exception& thrown) {
      spdlog::error("the callback of an ask threw an exception: {}", thrown.what());
    }
  }

  std::optional<open_call> close(std::uint64_t id) {
    auto found = calls_.extract(id);
    if (!found)
      return std::nullopt;
    auto& call = found.mapped();
    deadlines_.erase({call.deadline_ms, id});
    return std::move(call);
  }

  void succeed(std::uint64_t id, std::string reply) {
    if (auto call = close(id))
      call_back(call->message->done, result<std::string>{std::move(reply)});
  }

  void fail_call(std::uint64_t id, const error& why, bool is_outcome_known = false) {
    auto call = close(id);
    if (!call)
      return;
    auto text = "actor '" + printable(call->actor) + "': " + (why.detail.empty() ? why.message() : why.detail);
    const auto may_take_effect = call->stage != call_stage::unsent && !is_outcome_known;
    if (may_take_effect)
      text += call->stage == call_stage::written ? "; the message is in its input, so it may still take effect"
                                                 : "; the outcome is unknown";
    if (call->query)
      call_back(call->query->done, read_result{fail(why.code, text)});
    else if (may_take_effect && call->message->on_unknown_outcome)
      call_back(call->message->on_unknown_outcome, error{why.code, text});
    else
      call_back(call->message->done, result<std::string>{fail(why.code, text)});
  }

  void expire() {
    while (!deadlines_.empty() && deadlines_.begin()->first <= timer_.now_ms()) {
      const auto id = deadlines_.begin()->second;
      const auto& call = calls_.at(id);
      fail_call(id, {errc::timed_out, "no answer within " + std::to_string(call.timeout_ms) + " ms"
                                          + (call.obstacle.empty() ? "" : " (" + call.obstacle + ")")});
    }
    if (!deadlines_.empty())
      timer_.set(deadlines_.begin()->first);
  }

  template <class Done>
  void send(wire::read_actor_request request, Done done) {
    const client::request_options options{.timeout_ms = request.max_wait_ms + actor_request_margin_ms};
    worker::request_in<wire::read_actor_response>(
        self_, cluster_, client::destination::any_broker(), std::move(request), options,
        [done](read_result response) { done(checked_actor_response(std::move(response))); });
  }

  /// Fails the calls, or else notes the obstacle in them.
  void on_error(const std::vector<std::uint64_t>& ids, const error& what, bool is_retriable) {
    for (auto id : ids)
      if (!is_retriable)
        fail_call(id, what);
      else if (auto found = calls_.find(id); found != calls_.end())
        found->second.obstacle = what.detail;
  }

  // --- queries ---

  void on_query(actor_query query) {
    query.request.max_wait_ms = actor_query_wait_ms;
    if (open({.actor = query.request.actor, .timeout_ms = query.timeout_ms, .query = query}))
      run_query(last_id_);
  }

  void run_query(std::uint64_t id) {
    auto found = calls_.find(id);
    if (found == calls_.end())
      return;
    send(found->second.query->request, [this, id](read_result response) {
      if (!response) {
        on_error({id}, response.error(), is_retriable_actor_error(response.error()));
        supervision::run_after(self_, actor_read_retry_time, [this, id] { run_query(id); });
      } else if (auto call = close(id)) {
        call_back(call->query->done, std::move(response));
      }
    });
  }

  // --- messages ---

  void on_message(actor_message message) {
    const auto actor = message.actor;
    const auto timeout_ms = message.timeout_ms;
    if (!open({.actor = actor, .timeout_ms = timeout_ms, .message = std::move(message)}))
      return;
    auto& to = targets_[actor];
    to.unsent.push_back(last_id_);
    if (!std::exchange(to.is_busy, true)) // after the messages that are already in the mailbox
      supervision::run_after(self_, {}, [this, actor] { write_or_locate(actor); });
  }

  void write_or_locate(const std::string& actor) {
    auto& to = targets_.at(actor);
    std::erase_if(to.unsent, [this](auto id) { return !calls_.contains(id); });
    if (to.unsent.empty())
      return void(targets_.erase(actor));
    if (writer_.is_backed_up()) // here the messages expire; in the writer they would pile up
      return supervision::run_after(self_, actor_read_retry_time, [this, actor] { write_or_locate(actor); });
    if (to.expires_at_ms > timer_.now_ms())
      return write(actor, to);
    send({.actor = actor}, [this, actor, &to](read_result response) {
      if (response && response->input_topic.empty())
        response = fail(errc::invalid_request, "it has no input to send to");
      if (!response) {
        on_error(to.unsent, response.error(), is_retriable_actor_error(response.error()));
        return supervision::run_after(self_, actor_read_retry_time, [this, actor] { write_or_locate(actor); });
      }
      to.topic = response->input_topic;
      to.caller = response->caller;
      to.instances = response->instances;
      to.expires_at_ms = timer_.now_ms() + actor_location_lifetime_ms;
      write_or_locate(actor);
    });
  }

  std::string ask_id(std::uint64_t id) const {
    return fmt::format("{:016x}{:08x}", id_prefix_ + (id >> 32), id & UINT32_MAX);
  }

  void write(const std::string& actor, target& to) {
    to.is_busy = false;
    auto ids = std::make_shared<std::vector<std::uint64_t>>();
    std::vector<client::new_record> records;
    for (auto id : std::exchange(to.unsent, {})) {
      auto& call = calls_.at(id);
      if (auto why = refusal_of(*call.message, to.instances == 0); !why.empty()) {
        fail_call(id, {errc::invalid_request, std::move(why)});
        continue;
      }
      outgoing_message record{.key = call.message->key, .value = call.message->value};
      for (const auto& [key, value] : call.message->headers) {
        record.headers.push_back({key, value});
        if (key == idempotency_header && !to.caller.empty())
          record.headers.push_back({caller_header, to.caller});
      }
      for (const auto& [key, value] : call.message->further_headers)
        record.headers.push_back({key, value});
      const auto header = worker::ask_header_value(ask_id(id), actor);
      if (call.message->wants_reply)
        record.headers.push_back({worker::ask_header, header});
      records.push_back(worker::to_record(record));
      call.stage = call_stage::writing;
      ids->push_back(id);
    }
    if (auto ready = start_producer(); !ready)
      return on_error(*ids, ready.error(), false);
    writer_.write(producer_, to.topic, std::move(records),
                  [this, ids, instances = to.instances](const auto& delivery, const result<void>& outcome) {
                    for (auto i = delivery.first_id; i < delivery.first_id + delivery.count; ++i)
                      if (outcome)
                        on_written((*ids)[i], instances == 1 ? 0 : delivery.partition.value(), instances);
                      else if (delivery.is_collateral) // the broker has rejected another message of the batch
                        fail_call((*ids)[i], {errc::busy, outcome.error().detail}, true);
                      else
                        fail_call((*ids)[i], outcome.error(), !delivery.may_be_written);
                  });
  }

  result<void> start_producer() {
    if (producer_)
      return {};
    // The input's max.message.bytes decides how large a message may be.
    const auto options = worker::output_writer::suitable({.max_request_size_bytes = limits::large_batch_max_bytes});
    return client::spawn_producer(self_->system(), cluster_, options).transform([this](const auto& spawned) {
      producer_ = spawned;
      self_->link_to(producer_);
    });
  }

  void on_written(std::uint64_t id, std::int32_t instance, std::int32_t instances) {
    auto found = calls_.find(id);
    if (found == calls_.end() || !found->second.message->wants_reply)
      return succeed(id, {});
    found->second.stage = call_stage::written;
    await_at(id, instance);
    await_at_home(id, instances);
  }

  void await_at_home(std::uint64_t id, std::int32_t instances) {
    if (const auto found = calls_.find(id); found != calls_.end() && instances > 0)
      await_at(id, worker::home_of(found->second.message->key, instances));
  }

  void await_at(std::uint64_t id, std::int32_t instance) {
    auto& call = calls_.at(id);
    if (std::ranges::count(call.instances, instance) > 0)
      return;
    call.instances.push_back(instance);
    const lane_key key{call.actor, instance};
    auto& lane = lanes_[key];
    lane.unrequested.insert(id);
    if (!std::exchange(lane.is_scheduled, true)) // after the rest of this delivery report
      supervision::run_after(self_, {}, [this, key] { serve_lane(key); });
  }

  void serve_lane(const lane_key& key) {
    auto& lane = lanes_[key];
    lane.is_scheduled = false;
    auto& waiting = lane.unrequested;
    while (!waiting.empty() && (lane.requests < reply_reads_max || waiting.size() >= actor_replies_per_read)) {
      std::vector<std::uint64_t> ids;
      while (!waiting.empty() && ids.size() < actor_replies_per_read)
        ids.push_back(waiting.extract(waiting.begin()).value());
      lane.requests += ids.size() < actor_replies_per_read ? 1 : 0;
      await_replies(key, ids);
    }
  }

  void await_replies(const lane_key& key, const std::vector<std::uint64_t>& ids) {
    const auto wait_ms = ids.size() == actor_replies_per_read ? actor_query_wait_ms : actor_reply_wait_ms;
    wire::read_actor_request request{.actor = key.actor,
                                     .kind = wire::actor_read::replies,
                                     .instance = key.instance,
                                     .max_wait_ms = key.is_recent ? recent_reply_wait_ms : wait_ms};
    for (const auto id : ids)
      request.keys.push_back(bytes::copy_of(ask_id(id)));
    send(std::move(request), [this, key, ids](read_result response) {
      if (!response) { // a paused instance may be resumed
        const auto& what = response.error();
        on_error(ids, what, is_retriable_actor_error(what) || what == errc::offset_not_available);
        return supervision::run_after(self_, actor_read_retry_time, [this, key, ids] { await_again(key, ids); });
      }
      take_replies(ids, response->rows);
      for (const auto id : ids) // the actor may have been rescaled
        await_at_home(id, response->instances);
      if (response->error_message)
        on_error(ids, {errc::busy, printable(*response->error_message)}, true);
      await_again(key, ids);
    });
  }

  void await_again(const lane_key& key, const std::vector<std::uint64_t>& ids) {
    const lane_key older{key.actor, key.instance, false};
    auto& same_lane = lanes_[key];
    auto& older_lane = lanes_[older];
    same_lane.requests -= ids.size() < actor_replies_per_read ? 1 : 0;
    const auto recent_from_ms = timer_.now_ms() - recent_ask_ms;
    for (const auto id : ids)
      if (const auto call = calls_.find(id); call != calls_.end())
        (call->second.deadline_ms - call->second.timeout_ms > recent_from_ms ? same_lane : older_lane)
            .unrequested.insert(id);
    serve_lane(key);
    serve_lane(older);
  }

  /// The rows are in the order of the ids.
  void take_replies(const std::vector<std::uint64_t>& ids, const std::vector<wire::read_actor_response::row>& rows) {
    auto row = rows.begin();
    for (auto id = ids.begin(); id != ids.end() && row != rows.end(); ++id) {
      if (row->key.view() != ask_id(*id))
        continue;
      if (row->is_error)
        fail_call(*id, error_of_failed_ask(row->value.view()), true);
      else
        succeed(*id, std::string{row->value.view()});
      ++row;
    }
  }

  caf::event_based_actor* self_;
  cluster_access cluster_;
  worker::output_writer writer_;
  deadline_timer timer_;
  client::producer_actor producer_;
  std::uint64_t id_prefix_;
  std::uint64_t last_id_ = 0;
  std::map<std::uint64_t, open_call> calls_;
  std::set<std::pair<std::int64_t, std::uint64_t>> deadlines_;
  std::map<std::string, target> targets_;
  std::map<lane_key, reply_lane> lanes_;
};

} // namespace

caf::actor spawn_actor_caller(const cluster_access& cluster) {
  return worker::spawn_state<actor_caller>(cluster.system(), cluster);
}

} // namespace troupe::detail
