// What a handler can do: send records, keep state and set timers.
//
// Each call of a handler is atomic: if it throws, its sends and store changes are discarded. Use a context or a store
// only during a call. A violated limit or precondition throws, which fails that call. That, and a store entry or
// option that cannot be decoded, is not the fault of the record, so it never makes a dead letter.
#pragma once

#include <troupe/entity_ref.hpp>
#include <troupe/message.hpp>
#include <troupe/store.hpp>
#include <troupe/table.hpp>
#include <troupe/task.hpp>
#include <troupe/timer.hpp>

#include <chrono>
#include <functional>
#include <map>
#include <typeinfo>

namespace troupe {

namespace worker {
class caf_turn;
class call_state;
} // namespace worker

class context;

namespace detail {

/// Throws std::logic_error, for a mistake that is not the fault of the current record.
[[noreturn]] void reject_use(const context& in, const std::string& why);

/// Whether the sender of the current record waits for a reply that the handler has not given.
bool awaits_reply(const context& in);

class byte_join;
class byte_windows;
class entity_rows;
class script_access;

} // namespace detail

/// A handle; copies refer to the same instance. A CAF actor may use its copy whenever one of its calls is open.
class context {
public:
  using timer_id = std::uint64_t;
  using timer_action = std::function<void(context&)>;

  context() = default;
  explicit context(std::shared_ptr<worker::call_state> state) : state_(std::move(state)) {}
  context(const context& of, std::shared_ptr<worker::caf_turn> turn) : state_(of.state_), turn_(std::move(turn)) {}

  /// The input is committed only after the record is written. If the actor lists outputs, `topic` must be one of them.
  /// One call of a handler may send 64 MiB.
  void send(std::string_view topic, const outgoing_message& what);
  template <class Key, class Value>
  void send(std::string_view topic, const Key& key, const Value& value) {
    send(topic, {.key = detail::encoded_for(key, [&] { return site(topic, true); }),
                 .value = detail::encoded_for(value, [&] { return site(topic, false); })});
  }

  /// Sends to the first input of another [[actor]], or of this one. As with send(), that topic must be an output.
  template <class Key, class Value>
  void tell(std::string_view actor, const Key& key, const Value& value) {
    const auto topic = input_of(actor);
    tell_encoded(topic, detail::encoded_for(key, [&] { return site(topic, true); }),
                 detail::encoded_for(value, [&] { return site(topic, false); }), detail::message_name<Value>());
  }
  template <class T, class Value>
  void tell(const entity_address<T>& to, const Value& value) {
    detail::require_message<T, Value>();
    tell(to.actor, to.key, value);
  }
  /// Tells the key that has told the current record. That actor's first input must be listed in `outputs`. Throws
  /// std::invalid_argument if it is not, or if no actor has told the record. It only warns if that actor is gone.
  template <class Value>
  void tell_sender(const Value& value) {
    const auto to = sender();
    tell_encoded(to.first, to.second, detail::encoded_for(value, [&] { return site(to.first, false); }),
                 detail::message_name<Value>());
  }
  /// Answers the current record if it is an ask, once its effects are committed; a later call replaces the answer. If
  /// the record has a `reply-to` header instead, sends to that topic if it is listed in `replies`, and warns if it is
  /// not. For any other record it does nothing. Throws std::length_error above 900,000 bytes.
  template <class Value>
  void reply(const Value& value) {
    require_turn();
    reply_encoded(encoded(value));
  }

  /// Leaves the current record unanswered, until a later call for the same key passes the result to reply(). What this
  /// call tells from now on is committed at once, along the whole chain. It needs stores.
  pending_reply reply_later();
  /// False if nobody waits: the record was no ask, or it was answered, or its idempotency_retention has passed.
  template <class Value>
  bool reply(const pending_reply& to, const Value& value) {
    return reply_encoded(to, encoded(value));
  }
  /// As reply(), but the ask fails with `error`, and may be repeated with its idempotency key. A sender that used
  /// `reply-to` gets nothing.
  bool fail_reply(const pending_reply& to, std::string_view error);

  /// Writes a record to the dead-letter topic, from where `troupe actor replay` sends it to `origin_topic`, by default
  /// the first input. Without a dead-letter topic the call fails.
  void dead_letter(const outgoing_message& record, std::string_view error, std::string_view origin_topic = {});
  /// The same for a record that the handler has received, in this call or an earlier one; see stored_input(). The
  /// letter has its topic, partition and offset.
  void dead_letter(const message& record, std::string_view error);
  bool has_dead_letter_topic() const;

  /// Runs a task once this call is committed, and later gives the current key() its result or a call_failed: see
  /// <troupe/task.hpp>. Returns the id of the call. It needs stores. A record without a key calls as the empty key.
  template <class Argument>
  std::string call(std::string_view task, const Argument& argument, const call_options& options = {}) {
    return call_encoded(task, encoded(argument), detail::message_name<Argument>(), options);
  }

  /// Removes the current entity with its timers, open windows and the results of its open calls, when this call
  /// returns. If a window or a result was due before, the call is discarded and repeated after that was delivered.
  void delete_entity();

  /// The key of the current record, timer or window. Throws std::logic_error if there is none.
  std::string_view key() const;
  /// The current record. Throws std::logic_error in other calls.
  const message& input() const;
  /// The same as its topic has it. For a replayed or repartitioned record, that is one of the actor's own topics. Only
  /// these offsets always rise within a partition.
  const message& stored_input() const;

  /// Writes a line to the process's log, with the actor, the instance and the current offset.
  void log(std::string_view text) const;
  void warn(std::string_view text) const;
  /// Shows a lasting problem in `troupe status`, until it is replaced by empty text or the handler restarts.
  void report_problem(std::string_view text);
  /// Shows a figure in `troupe actor describe` and in the metrics, until the handler restarts. An instance may have 16.
  /// A name has up to 64 lower-case letters, digits and underscores.
  void report_gauge(std::string_view name, std::int64_t value);
  /// For an actor without inputs: this call or an earlier one has sent everything that existed at `wall_ms`. The actors
  /// that read its outputs close no window before that. Report 0 in start(), and then the time of each complete pass.
  void report_progress(std::int64_t wall_ms);

  bool has_stores() const;
  /// The store with this name, which must not contain '/'. Not available in cluster::consume() or a queue.
  template <class Key, class Value>
  key_value_store<Key, Value>& store(std::string_view name) {
    using typed = key_value_store<Key, Value>;
    auto& slot = store_slot(name, typeid(typed));
    if (!slot)
      slot = std::make_shared<typed>(store_table(name), state_.get());
    return *static_cast<typed*>(slot.get());
  }

  /// One of the actor's `tables`. It was read to its end before the first call, and follows its topic since.
  template <class Key, class Value>
  table_view<Key, Value> table(std::string_view topic) {
    return table_view<Key, Value>{shared(topic)};
  }

  /// Sets the stored timer of `key`, replacing any earlier one. It commits with the stores, survives every failure, and
  /// calls the handler's expired() once. `when` is a delay, a wall_time or an event_time.
  template <class Key>
  void schedule(const Key& key, const timer_time& when) {
    schedule_encoded(encoded(key), when);
  }
  template <class Key>
  void unschedule(const Key& key) {
    unschedule_encoded(encoded(key));
  }
  /// Likewise for the current key(), which has one timer for each name. timer::name() tells them apart.
  void schedule_named(std::string_view name, const timer_time& when);
  void unschedule_named(std::string_view name);
  /// When the key's stored timer is due, in milliseconds since 1970.
  template <class Key>
  std::optional<std::int64_t> scheduled(const Key& key) {
    return scheduled_encoded(encoded(key));
  }
  /// The latest time of a record that this instance has seen since it first used event time; 0 without any.
  std::int64_t watermark();

  /// Timers in memory. They run between records and wait while outputs are backed up. They end with their handler: set
  /// them in start().
  timer_id after(std::chrono::milliseconds delay, timer_action action);
  timer_id every(std::chrono::milliseconds period, timer_action action);
  void cancel(timer_id timer);
  /// Milliseconds since 1970; virtual in tests.
  std::int64_t now() const;

  /// The actor's name, or the consumer's group.
  const std::string& name() const;
  /// The partition that this instance reads of each input; 0 if there is only one instance. In a queue, its number.
  std::int32_t instance() const;
  /// For a type with acts_exactly_once: 16 random hexadecimal digits that belong to this instance's state. They are
  /// committed before start(), and only a reset changes them.
  std::string run_id() const;
  bool is_exactly_once() const;
  /// Whether an output without a timestamp gets the time of its cause, instead of that of the clock.
  bool passes_time_on() const;
  const std::vector<std::string>& outputs() const;
  /// The `options` table of the [[actor]].
  const std::map<std::string, std::string, std::less<>>& options() const;
  template <class T = std::string>
  std::optional<T> option(std::string_view key) const {
    auto found = options().find(key);
    try {
      return found == options().end() ? std::nullopt : std::optional<T>{codec<T>::decode(found->second)};
    } catch (...) {
      note_unreadable_option(key);
      throw;
    }
  }

  /// With commit_policy::manual: commits the partition up to and including this record.
  void commit(const message& handled);
  /// Flushes and commits after this call, instead of at the end of the interval. It bounds what a handler collects for
  /// flush().
  void commit_now();
  /// For a type with acts_exactly_once: where this instance would continue after a failure. It is 0 before the first
  /// record of a partition. Nothing if the instance does not read the partition, and in a test_handler.
  std::optional<std::int64_t> committed_offset(std::string_view topic, std::int32_t partition) const;
  /// Commits and ends the job after this call. In a placed actor, it stops this instance until it is restarted or
  /// moved.
  void stop();

  /// In a queue: when this call returns, its record counts as failed, and is retried after a pause.
  void release();
  /// In a queue: when this call returns, its record fails for good and goes to the dead-letter topic, if there is one.
  void reject();
  /// Gives this call another handler_timeout_ms from now. A queue worker renews the record's lock for that long.
  void renew();

private:
  friend void detail::reject_use(const context& in, const std::string& why);

  friend bool detail::awaits_reply(const context& in);

  friend class actor_calls;
  friend class detail::byte_join;
  friend class detail::byte_windows;
  friend class detail::entity_rows;
  friend class detail::script_access;

  detail::record_site site(std::string_view topic, bool is_key) const;
  std::string input_of(std::string_view actor) const;
  /// A topic and a key.
  std::pair<std::string_view, std::string_view> sender() const;
  void tell_encoded(std::string_view topic, std::string_view key, std::string_view value, std::string_view type);
  std::string call_encoded(std::string_view task, std::string_view argument, std::string_view type,
                           const call_options& options);
  void reply_encoded(std::string_view value);
  bool reply_encoded(const pending_reply& to, std::string_view value);
  void schedule_encoded(std::string_view key, const timer_time& when, std::string_view name = {});
  void unschedule_encoded(std::string_view key);
  std::optional<std::int64_t> scheduled_encoded(std::string_view key);
  void require_stores() const;
  /// Throws std::logic_error if a CAF actor uses this context outside a call.
  void require_turn() const;
  void note_unreadable_option(std::string_view key) const;
  std::shared_ptr<void>& store_slot(std::string_view name, const std::type_info& type);
  worker::state_table& store_table(std::string_view name);
  detail::byte_table shared(std::string_view topic);

  std::shared_ptr<worker::call_state> state_;
  std::shared_ptr<worker::caf_turn> turn_; ///< null: it is valid in every call
};

} // namespace troupe
