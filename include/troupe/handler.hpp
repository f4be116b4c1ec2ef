// A handler is a lambda, or a struct with any of these members:
//
// clang-format off
//     void operator()(const troupe::message&, troupe::context&);      // each record
//     void start(troupe::context&);                                   // first, with the stores restored
//     void flush(troupe::context&);                                   // before each commit; may send and change stores
//     void committed(troupe::context&);                               // after each commit; may change stores, not send
//     bool retire(troupe::context&);                                  // instead of start(), before the actor is deleted
//     void expired(const troupe::timer&, troupe::context&);           // each stored timer, see context::schedule()
//     void closed(const troupe::window&, troupe::context&);           // each window, see <troupe/windows.hpp>
//     troupe::event_time time_of(const troupe::message&);             // a record's time, instead of its timestamp
//     troupe::new_key key_of(const troupe::message&);                 // repartitions the inputs by this key first
//     void assigned(std::string_view topic, std::int32_t partition);  // in a consumer, may return the first offset
//     void revoked(std::string_view topic, std::int32_t partition);
//     using messages = troupe::messages<debit, credit>;               // an operator() for each: <troupe/messages.hpp>
//     static constexpr std::chrono::hours idempotency_retention{24};  // how long keys and deferred replies are kept
//     static constexpr bool stateless = true;                         // uses no store, so needs no changelog topic
//     static constexpr bool own_thread = true;                        // always runs on the same thread, and alone there
//     static constexpr bool survives_bad_records = true;              // a decode_error does not replace the handler
//     static constexpr bool keeps_keyless_records = true;             // key_of() is only for records with a key
//     std::optional<std::string> forwarded_value(const troupe::message&); // after key_of(): a smaller value to forward
//
//     static constexpr bool acts_exactly_once = true;                 // these six: see <troupe/handler_traits.hpp>
//     static constexpr bool passes_time_on = true;
//     static constexpr bool ignores_event_time = true;
//     static constexpr bool delays_records = true;
//     static constexpr bool sends_as_calls_end = true;
//     static constexpr bool is_self_contained = true;
//
//     static constexpr int concurrency = 64;                          // calls of prepare() at a time; declare both
//     T prepare(const troupe::message&) const;                        // ahead of the record's turn, on other threads
//     void operator()(const troupe::message&, T, troupe::context&);   // in order; without the T if it is void
//
//     static constexpr int version = 2;                               // of the stores' layout, from 1
//     void migrate(int from, troupe::context&);                       // before start(), once for state that is older
// clang-format on
//
// Each context parameter may be left out, except in migrate(), committed() and retire(). What operator() returns is
// the reply to an ask.
// retire() gets no records or timers. If it returns false, it is called again after a commit. If it throws, the
// deletion fails.
// A type with `version` and without migrate() keeps older state as it is.
//
// Each instance has its own handler object, which gets one call at a time and may block. One that throws is destroyed
// and replaced. Its successor continues at the failed record or, if the type has flush(), at the last commit.
// For a handler that is a CAF actor, see <troupe/actor_handler.hpp>.
#pragma once

#include <troupe/context.hpp>
#include <troupe/error.hpp>
#include <troupe/handler_members.hpp>
#include <troupe/handler_traits.hpp>

#include <algorithm>
#include <concepts>
#include <span>
#include <stdexcept>

namespace troupe {

/// Throw it from operator() or prepare() when the record is fine but cannot be handled now. The call is discarded and
/// repeated after a back-off, without using an attempt or replacing the handler. Later records wait, and so do
/// stored timers for up to a minute. Commits and timers in memory go on.
class retry_later : public std::runtime_error {
public:
  /// Waits at least `delay`, up to an hour.
  explicit retry_later(const std::string& why, std::chrono::milliseconds delay = {})
      : std::runtime_error(why), delay_(delay) {}

  std::chrono::milliseconds delay() const noexcept { return delay_; }

private:
  std::chrono::milliseconds delay_;
};

/// Another system is unavailable. Every operator sees the text in `troupe status`, so it must not quote a record.
/// Outside the call for a record or a stored timer, the handler is replaced, which does not count against max_restarts.
class outage : public retry_later {
public:
  /// Only users who may read the actor's input see `record_text`, after `why`.
  explicit outage(const std::string& why, std::string record_text = {})
      : retry_later(why), record_text_(std::move(record_text)) {}

  const std::string& record_text() const noexcept { return record_text_; }

private:
  std::string record_text_;
};

/// An outage that lasts until an operator acts, so `troupe status` is unhealthy at once. The text names the remedy.
class needs_operator : public outage {
public:
  using outage::outage;
};

/// A codec cannot get a schema from the registry, or cannot register one. The record is not at fault, so it waits.
class schema_unavailable : public retry_later {
public:
  explicit schema_unavailable(const error& why) : retry_later(why.detail), code_(why.code) {}

  /// timed_out or io_error while the registry is unreachable; otherwise the cause needs an operator.
  errc code() const noexcept { return code_; }

private:
  errc code_;
};

constexpr int handler_concurrency_max = 1'024;

namespace detail {

/// A record for which key_of() returns this is not handled. Its time still counts.
constexpr std::string_view excluded_key = "\xFF troupe.excluded";

/// A record could not be decoded as one of the handler's `messages`, so the handler was not called.
struct undecodable_message : decode_error {
  explicit undecodable_message(const decode_error& cause) : decode_error(cause) {}
};

template <class Message>
Message decoded_message(const message& input) {
  try {
    return input.value<Message>();
  } catch (const decode_error& cause) {
    throw undecodable_message{cause};
  }
}

class any_handler {
public:
  virtual ~any_handler() = default;

  virtual void start(context&) {}
  virtual void handle(const message&, context&) {}
  virtual void flush(context&) {}
  virtual bool has_flush() const { return false; }
  virtual void committed(context&) {}
  virtual bool has_committed() const { return false; }
  virtual bool retire(context&) { return true; }
  virtual std::optional<std::int64_t> assigned(std::string_view, std::int32_t) { return std::nullopt; }
  virtual void revoked(std::string_view, std::int32_t) {}
  virtual std::shared_ptr<void> prepare(const message&) const { return nullptr; }
  /// Consumes what prepare() has returned.
  virtual void handle_prepared(const message&, void*, context&) {}
  virtual void migrate(int, context&) {}
  virtual void expired(const timer&, context&) {}
  virtual bool has_expired() const { return false; }
  virtual void closed(const window&, context&) {}
  virtual bool has_closed() const { return false; }
  virtual std::string key_of(const message& input) { return std::string{input.key()}; }
  virtual std::int64_t time_of(const message& input) { return input.timestamp(); }
  virtual std::optional<std::string> forwarded_value(const message&) { return std::nullopt; }
};

/// Calls code(arguments..., in), or without `in`, and replies with the result unless the call has replied itself.
template <class T, class... Arguments>
void call_and_reply(T& code, context& in, Arguments&&... arguments) {
  auto call = [&]() -> decltype(auto) {
    if constexpr (std::invocable<T&, Arguments..., context&>)
      return code(std::forward<Arguments>(arguments)..., in);
    else
      return code(std::forward<Arguments>(arguments)...);
  };
  using returned = std::remove_cvref_t<decltype(call())>;
  if constexpr (std::is_void_v<returned>) {
    call();
  } else if constexpr (reply_type<returned>) {
    if (const auto& reply = call(); awaits_reply(in))
      in.reply(reply);
  } else {
    static_assert(reply_type<returned>, "operator() returns a type without a codec: give it one, or return void");
  }
}

template <class T, class... Prepared>
concept takes_records =
    std::invocable<T&, const message&, Prepared..., context&> || std::invocable<T&, const message&, Prepared...>;

[[noreturn]] void reject_message_type(const message& input, std::initializer_list<std::string_view> known);

/// A record of no listed type goes to operator()(const message&), if there is one.
template <class T, class... Types>
void call_by_type(T& code, const message& input, context& in, messages<Types...> /*types*/) {
  static_assert(has_distinct_names(messages<Types...>{}),
                "each type in `messages` needs a name of its own: use structs, or set their `message_name`");
  const auto type = input.header(type_header);
  auto take = [&]<class Message>(std::type_identity<Message>) {
    static_assert(std::invocable<T&, Message, context&> || std::invocable<T&, Message>,
                  "add `void operator()(const T&, troupe::context&)` for each T in `messages`");
    if (type ? *type != message_name<Message>() : sizeof...(Types) > 1 || takes_records<T>)
      return false;
    call_and_reply(code, in, decoded_message<Message>(input));
    return true;
  };
  if ((take(std::type_identity<Types>{}) || ...))
    return;
  if constexpr (takes_records<T>)
    call_and_reply(code, in, input);
  else
    reject_message_type(input, {message_name<Types>()...});
}

template <class T>
void call_for_record(T& code, const message& input, context& in) {
  if constexpr (has_messages<T>)
    call_by_type(code, input, in, typename T::messages{});
  else
    call_and_reply(code, in, input);
}

template <class T>
constexpr bool is_entity_handler = false;

template <class T>
concept handler_code = takes_records<T> || has_messages<T> || has_start<T> || prepares<T>;

template <class T>
class handler_of final : public any_handler {
public:
  template <class Factory>
  explicit handler_of(const Factory& make) : code_(make()) {}

  void start([[maybe_unused]] context& in) override {
    if constexpr (requires { code_.start(in); })
      code_.start(in);
    else if constexpr (has_start<T>)
      code_.start();
  }
  void handle([[maybe_unused]] const message& input, [[maybe_unused]] context& in) override {
    if constexpr (takes_records<T> || has_messages<T>)
      call_for_record(code_, input, in);
    else
      reject_use(in, "the actor has inputs, but its type has no operator()(const troupe::message&)");
  }
  void flush([[maybe_unused]] context& in) override {
    if constexpr (requires { code_.flush(in); })
      code_.flush(in);
    else if constexpr (flushes<T>)
      code_.flush();
  }
  bool has_flush() const override { return flushes<T>; }
  void committed([[maybe_unused]] context& in) override {
    if constexpr (follows_commits<T>)
      code_.committed(in);
  }
  bool has_committed() const override { return follows_commits<T>; }
  bool retire([[maybe_unused]] context& in) override {
    if constexpr (retires<T>)
      return code_.retire(in);
    else
      return true;
  }
  std::optional<std::int64_t> assigned([[maybe_unused]] std::string_view topic,
                                       [[maybe_unused]] std::int32_t partition) override {
    std::optional<std::int64_t> first;
    if constexpr (requires { first = code_.assigned(topic, partition); })
      first = code_.assigned(topic, partition);
    else if constexpr (requires { code_.assigned(topic, partition); })
      code_.assigned(topic, partition);
    return first;
  }
  void revoked([[maybe_unused]] std::string_view topic, [[maybe_unused]] std::int32_t partition) override {
    if constexpr (requires { code_.revoked(topic, partition); })
      code_.revoked(topic, partition);
  }
  std::shared_ptr<void> prepare([[maybe_unused]] const message& input) const override {
    if constexpr (prepares<T>) {
      static_assert(
          requires { code_.prepare(input); }, "prepare() runs on several threads at once: make it const");
      using prepared = std::remove_cvref_t<decltype(code_.prepare(input))>;
      if constexpr (std::is_void_v<prepared>)
        code_.prepare(input);
      else
        return std::make_shared<prepared>(code_.prepare(input));
    }
    return nullptr;
  }
  void handle_prepared([[maybe_unused]] const message& input, [[maybe_unused]] void* result,
                       [[maybe_unused]] context& in) override {
    if constexpr (prepares<T>) {
      using prepared = std::remove_cvref_t<decltype(code_.prepare(input))>;
      if constexpr (!std::is_void_v<prepared>)
        apply(input, std::move(*static_cast<prepared*>(result)), in);
      else if constexpr (takes_records<T> || has_messages<T>)
        handle(input, in);
    }
  }
  void migrate([[maybe_unused]] int from, [[maybe_unused]] context& in) override {
    if constexpr (migrates<T>)
      code_.migrate(from, in);
  }
  void expired([[maybe_unused]] const timer& due, [[maybe_unused]] context& in) override {
    if constexpr (requires { code_.expired(due, in); })
      code_.expired(due, in);
    else if constexpr (takes_timers<T>)
      code_.expired(due);
  }
  bool has_expired() const override { return takes_timers<T>; }
  void closed([[maybe_unused]] const window& done, [[maybe_unused]] context& in) override {
    if constexpr (requires { code_.closed(done, in); })
      code_.closed(done, in);
    else if constexpr (takes_windows<T>)
      code_.closed(done);
  }
  bool has_closed() const override { return takes_windows<T>; }
  std::string key_of(const message& input) override {
    if constexpr (has_key_of<T>)
      return code_.key_of(input).bytes;
    else
      return any_handler::key_of(input);
  }
  std::int64_t time_of(const message& input) override {
    if constexpr (has_time_of<T>)
      return code_.time_of(input).ms;
    else
      return input.timestamp();
  }
  std::optional<std::string> forwarded_value([[maybe_unused]] const message& input) override {
    if constexpr (has_forwarded_value<T>)
      return code_.forwarded_value(input);
    else
      return std::nullopt;
  }

private:
  template <class Prepared>
  void apply(const message& input, Prepared&& result, context& in) {
    static_assert(takes_records<T, Prepared>,
                  "add operator()(const troupe::message&, T, troupe::context&) for the T that prepare() returns");
    call_and_reply(code_, in, input, std::forward<Prepared>(result));
  }

  T code_;
};

template <class T>
constexpr handler_traits traits_of() {
  handler_traits traits;
  traits.is_stateless = requires { requires T::stateless; };
  traits.needs_own_thread = requires { requires T::own_thread; };
  static_assert(!has_key_of<T> || !prepares<T>, "a handler cannot have both key_of() and prepare(): use two actors");
  traits.repartitions = has_key_of<T>;
  traits.has_time_of = has_time_of<T>;
  traits.survives_bad_records = requires { requires T::survives_bad_records; };
  traits.keeps_keyless_records = requires { requires T::keeps_keyless_records; };
  traits.is_entity = is_entity_handler<T>;
  traits.takes_any_record = takes_records<T>;
  if constexpr (is_entity_handler<T>) {
    traits.takes_any_record = T::entity_traits.takes_any_record;
    traits.message_types = T::entity_traits.message_types;
  } else if constexpr (has_messages<T>) {
    traits.message_types = message_names<typename T::messages>;
  }
  if constexpr (requires { T::idempotency_retention; })
    traits.idempotency_retention = T::idempotency_retention;
  traits.takes_timers = takes_timers<T>;
  traits.has_windows = takes_windows<T>;
  traits.keeps_time = takes_timers<T> || takes_windows<T>;
  traits.passes_time_on = requires { requires T::passes_time_on; };
  traits.ignores_event_time = requires { requires T::ignores_event_time; };
  traits.delays_records = requires { requires T::delays_records; };
  traits.sends_as_calls_end = requires { requires T::sends_as_calls_end; };
  traits.is_self_contained = requires { requires T::is_self_contained; };
  traits.acts_exactly_once = requires { requires T::acts_exactly_once; };
  traits.retires = retires<T>;
  if constexpr (prepares<T>) {
    static_assert(T::concurrency >= 1 && T::concurrency <= handler_concurrency_max, "concurrency must be 1 to 1,024");
    traits.concurrency = static_cast<int>(T::concurrency);
  }
  if constexpr (migrates<T>) {
    static_assert(T::version >= 1, "versions start at 1");
    static_assert(
        !requires { requires T::stateless; }, "a stateless type has nothing to migrate");
    traits.version = static_cast<int>(T::version);
  } else if constexpr (has_version<T> && !requires { requires T::stateless; }) {
    traits.version = static_cast<int>(T::version);
  }
  return traits;
}

} // namespace detail

class application;

/// Creates a handler for each instance and each restart.
class handler_type {
public:
  using factory = std::function<std::unique_ptr<detail::any_handler>()>;
  using option_map = std::map<std::string, std::string, std::less<>>;
  using task_source = std::function<void(application& tasks, const option_map& options)>;
  using trait_source = std::function<void(handler_traits& traits, const option_map& options)>;

  /// Each handler is a copy of `prototype`.
  template <detail::handler_code T>
  handler_type(T prototype) : handler_type(from([prototype = std::move(prototype)] { return prototype; })) {}
  handler_type(factory make, bool is_stateless) : make_(std::move(make)), traits_{is_stateless} {}

  /// Each handler is the result of make(), which several threads may call at once.
  template <class Factory>
  requires detail::handler_code<std::invoke_result_t<Factory>>
  static handler_type from(Factory make) {
    using code = std::invoke_result_t<Factory>;
    handler_type type{[make = std::move(make)] { return std::make_unique<detail::handler_of<code>>(make); }, false};
    type.traits_ = detail::traits_of<code>();
    detail::check_signatures<code>();
    return type;
  }

  std::unique_ptr<detail::any_handler> create() const { return make_(); }
  bool is_stateless() const noexcept { return traits_.is_stateless; }
  const handler_traits& traits() const noexcept { return traits_; }
  /// Of the application that it belongs to.
  const detail::task_table& tasks() const noexcept { return tasks_; }

  /// For tasks that depend on the `options` of an actor. `add` calls add_task() whenever such an actor starts on a
  /// node.
  handler_type with_tasks(task_source add) const;
  /// Likewise for traits. `adjust` must not throw.
  handler_type with_traits(trait_source adjust) const;
  /// The type with those tasks and traits. If adding the tasks throws, so does the creation of each handler.
  handler_type for_options(const option_map& options) const;
  /// Only its traits.
  handler_traits traits_for(const option_map& options) const;
  bool traits_depend_on_options() const noexcept { return trait_source_ != nullptr; }

private:
  friend class application;

  factory make_;
  handler_traits traits_;
  detail::task_table tasks_;
  task_source task_source_;
  trait_source trait_source_;
};

} // namespace troupe
