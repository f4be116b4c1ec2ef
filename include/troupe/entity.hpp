// An entity is an object for each key, kept in a store by its codec. Add its type with application::add_entity().
//
//     struct account {
//       std::int64_t balance = 0;
//       void operator()(const troupe::message& change, troupe::context& context) {
//         balance += change.value<std::int64_t>();
//         context.reply(balance);
//       }
//     };
//
// operator(), expired() and closed() load the object of their key, and save it afterwards. A key starts as T{}, and an
// object that equals T{} is not stored, but keeps its timers and calls. The objects are in the store "state". time_of()
// is called on the key's object, and does not save it. The other members of <troupe/handler.hpp> belong to no key, and
// are called on a T{} that is never saved: migrate(), for example, once for each instance, to rewrite that store.
#pragma once

#include <troupe/handler.hpp>

namespace troupe::detail {

template <class T>
using prepare_result = decltype(std::declval<T&>().prepare(std::declval<const message&>()));

template <class T>
concept entity_prepares = prepares<T> &&(std::is_void_v<prepare_result<T>> || takes_records<T, prepare_result<T>>);

template <class T>
concept entity_code = std::default_initializable<T> &&(takes_records<T> || has_messages<T> || entity_prepares<T>);

class entity_rows {
public:
  static byte_store of(context& in);
  static bool is_deleted(const context& in);
  static void erase(context& in, std::string_view key);
};

template <class T>
struct entity_concurrency {};

template <entity_prepares T>
struct entity_concurrency<T> {
  static constexpr int concurrency = T::concurrency;
};

template <entity_code T>
class entity_handler : public entity_concurrency<T> {
public:
  static constexpr handler_traits entity_traits = traits_of<T>();
  static constexpr int version = entity_traits.version;
  static constexpr bool own_thread = entity_traits.needs_own_thread;
  static constexpr bool survives_bad_records = entity_traits.survives_bad_records;
  static constexpr auto idempotency_retention = entity_traits.idempotency_retention;
  static constexpr bool passes_time_on = entity_traits.passes_time_on;
  static constexpr bool ignores_event_time = entity_traits.ignores_event_time;
  static constexpr bool delays_records = entity_traits.delays_records;
  static constexpr bool sends_as_calls_end = entity_traits.sends_as_calls_end;
  static constexpr bool is_self_contained = entity_traits.is_self_contained;

  void migrate([[maybe_unused]] int from, [[maybe_unused]] context& in) const {
    if constexpr (migrates<T>)
      T{}.migrate(from, in);
  }

  void start(context& in) {
    context_ = in;
    if constexpr (requires { keyless_.start(in); })
      keyless_.start(in);
    else if constexpr (has_start<T>)
      keyless_.start();
  }
  void flush([[maybe_unused]] context& in) requires flushes<T> {
    if constexpr (requires { keyless_.flush(in); })
      keyless_.flush(in);
    else
      keyless_.flush();
  }
  auto assigned([[maybe_unused]] std::string_view topic, [[maybe_unused]] std::int32_t partition) {
    if constexpr (requires { keyless_.assigned(topic, partition); })
      return keyless_.assigned(topic, partition);
  }
  void revoked([[maybe_unused]] std::string_view topic, [[maybe_unused]] std::int32_t partition) {
    if constexpr (requires { keyless_.revoked(topic, partition); })
      keyless_.revoked(topic, partition);
  }

  new_key key_of(const message& input) requires has_key_of<T> { return keyless_.key_of(input); }

  event_time time_of(const message& input) requires has_time_of<T> {
    if constexpr (requires { T::time_of(input); })
      return T::time_of(input);
    else
      return load(input.key(), context_).time_of(input);
  }

  auto prepare(const message& input) const requires entity_prepares<T> { return T{}.prepare(input); }

  void operator()(const message& input, context& in) const requires takes_records<T> || has_messages<T> {
    change(key_of_entity(input), in, [&](T& entity) { call_for_record(entity, input, in); });
  }
  template <class Prepared>
  void operator()(const message& input, Prepared&& result, context& in) const {
    change(key_of_entity(input), in,
           [&](T& entity) { call_and_reply(entity, in, input, std::forward<Prepared>(result)); });
  }

  void expired(const timer& due, context& in) const requires takes_timers<T> {
    change(due.key(), in, [&](T& entity) {
      if constexpr (requires { entity.expired(due, in); })
        entity.expired(due, in);
      else
        entity.expired(due);
    });
  }

  void closed(const window& done, context& in) const requires takes_windows<T> {
    change(done.key(), in, [&](T& entity) {
      if constexpr (requires { entity.closed(done, in); })
        entity.closed(done, in);
      else
        entity.closed(done);
    });
  }

private:
  static T load(std::string_view key, context& in) {
    const auto rows = entity_rows::of(in);
    const auto* stored = rows.find(key);
    return stored ? rows.decode<T>(key, *stored) : T{};
  }

  static std::string_view key_of_entity(const message& input) {
    if (!input.has_key())
      throw decode_error{"a message to an entity", input.value(), "it has no key"};
    return input.key();
  }

  template <class Call>
  void change(std::string_view key, context& in, const Call& call) const {
    auto entity = load(key, in);
    call(entity);
    auto rows = entity_rows::of(in);
    const auto* stored = rows.find(key);
    if (const auto data = rows.encode(entity, stored); data == initial_ || entity_rows::is_deleted(in))
      entity_rows::erase(in, key);
    else if (!stored || *stored != data)
      rows.set(key, rows.readable<T>(key, data));
  }

  std::string initial_{encoded(T{})};
  T keyless_{}; ///< it lives as long as the handler, because a timer that start() sets may refer to it
  context context_;
};

template <class T>
inline constexpr bool is_entity_handler<entity_handler<T>> = true;

} // namespace troupe::detail
