// Which of the optional members a handler's type has. <troupe/handler.hpp> describes them.
#pragma once

#include <troupe/context.hpp>

#include <concepts>

namespace troupe {

/// What key_of() returns: encoded as the key of a record.
struct new_key {
  std::string bytes;
};

namespace detail {

// clang-format off
template <class T>
concept has_start = requires(T& code, context& in) { code.start(in); } || requires(T& code) { code.start(); };

template <class T>
concept flushes = requires(T& code, context& in) { code.flush(in); } || requires(T& code) { code.flush(); };

template <class T>
concept follows_commits = requires(T& code, context& in) { code.committed(in); };

template <class T>
concept retires = requires(T& code, context& in) { { code.retire(in) } -> std::same_as<bool>; };

template <class T>
concept prepares = requires(T& code, const message& input) { T::concurrency; code.prepare(input); };

template <class T>
concept migrates = requires(T& code, context& in) { T::version; code.migrate(1, in); };

template <class T>
concept takes_timers = requires(T& code, const timer& due, context& in) { code.expired(due, in); }
                       || requires(T& code, const timer& due) { code.expired(due); };

template <class T>
concept takes_windows = requires(T& code, const window& done, context& in) { code.closed(done, in); }
                        || requires(T& code, const window& done) { code.closed(done); };

template <class T>
using time_of_result = std::remove_cvref_t<decltype(std::declval<T&>().time_of(std::declval<const message&>()))>;

template <class T>
using key_of_result = std::remove_cvref_t<decltype(std::declval<T&>().key_of(std::declval<const message&>()))>;

template <class T>
concept has_time_of = std::same_as<time_of_result<T>, event_time>;

template <class T>
concept has_key_of = std::same_as<key_of_result<T>, new_key>;

template <class T>
concept names_time_of = requires { typename time_of_result<T>; } || requires { &T::time_of; };

template <class T>
concept names_key_of = requires { typename key_of_result<T>; } || requires { &T::key_of; };

template <class T>
concept names_migrate = requires { &T::migrate; } || requires(T& code, context& in) { code.migrate(1, in); };

template <class T>
concept names_retire = requires(T& code, context& in) { code.retire(in); };

// These two are common names, so only a member that takes a timer or a window counts.
template <class T>
concept names_expired = requires(T& code, timer& due, context& in) { code.expired(due, in); }
                        || requires(T& code, timer& due, context& in) { code.expired(in, due); }
                        || requires(T& code, timer& due) { code.expired(due); };

template <class T>
concept names_closed = requires(T& code, window& done, context& in) { code.closed(done, in); }
                       || requires(T& code, window& done, context& in) { code.closed(in, done); }
                       || requires(T& code, window& done) { code.closed(done); };

template <class T>
concept reply_type = std::convertible_to<T, std::string_view> || has_codec<T> || std::is_empty_v<T>;

template <class T>
concept has_forwarded_value = requires(T& code, const message& input) {
  { code.forwarded_value(input) } -> std::same_as<std::optional<std::string>>;
};

template <class T>
concept has_version = std::integral<decltype(T::version)> && std::bool_constant<(T::version >= 1)>::value;
// clang-format on

/// A member with one of these names and another signature would silently never be called.
template <class T>
void check_signatures() {
  static_assert(
      has_key_of<T> || !names_key_of<T>,
      "key_of() is never called: declare `troupe::new_key key_of(const troupe::message&)`, or rename key_of()");
  static_assert(
      has_time_of<T> || !names_time_of<T>,
      "time_of() is never called: declare `troupe::event_time time_of(const troupe::message&)`, or rename time_of()");
  static_assert(migrates<T> || !names_migrate<T>,
                "migrate() is never called: declare `static constexpr int version` and `void migrate(int from, "
                "troupe::context&)`, or rename migrate()");
  static_assert(retires<T> || !names_retire<T>,
                "retire() is never called: declare `bool retire(troupe::context&)`, or rename retire()");
  static_assert(takes_timers<T> || !names_expired<T>,
                "expired() is never called: declare `void expired(const troupe::timer&, troupe::context&)`");
  static_assert(takes_windows<T> || !names_closed<T>,
                "closed() is never called: declare `void closed(const troupe::window&, troupe::context&)`");
}

} // namespace detail

} // namespace troupe
