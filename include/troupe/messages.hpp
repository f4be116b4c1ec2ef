// Several kinds of message for one handler, and replies that come later.
//
//     struct account {
//       using messages = troupe::messages<debit, credit>;
//       void operator()(const debit& order, troupe::context& context);
//       void operator()(const credit& order, troupe::context& context);
//     };
//
// ask(), tell() and tell_sender() put the name of a struct, without its namespace, into the header troupe.type. A
// member `static constexpr auto message_name = "..."` sets another name. An empty struct needs no codec.
#pragma once

#include <troupe/codec.hpp>

#include <array>

namespace troupe {

template <class... Types>
struct messages {};

/// From context::reply_later(). Keep it in the state of the same key. It has a codec, and converts to JSON and to a
/// Boost archive.
struct pending_reply {
  std::string id{}; ///< empty: nobody waits

  explicit operator bool() const noexcept { return !id.empty(); }
  friend bool operator==(const pending_reply&, const pending_reply&) = default;

  template <class Json>
  friend void to_json(Json& out, const pending_reply& reply) {
    out = reply.id;
  }
  template <class Json>
  friend void from_json(const Json& in, pending_reply& reply) {
    in.get_to(reply.id);
  }
  template <class Archive>
  void serialize(Archive& archive, unsigned /*version*/) {
    archive& id;
  }
};

template <>
struct codec<pending_reply> {
  static std::string encode(const pending_reply& reply) { return reply.id; }
  static pending_reply decode(std::string_view data) { return {std::string{data}}; }
};

/// Any Kafka client may set these.
constexpr std::string_view type_header = "troupe.type";
constexpr std::string_view idempotency_header = "troupe.idempotency-key";
/// The principal to whom the idempotency key belongs, such as User:alice.
constexpr std::string_view caller_header = "troupe.caller";
/// Of an actor's output: the actor, its version and the record that has caused it. See docs/tracing.md.
constexpr std::string_view cause_header = "troupe.cause";
/// Of a record that stems from a repair, and so may repeat an earlier one: the time of that repair in milliseconds.
constexpr std::string_view repeat_header = "troupe.repeat";
constexpr std::string_view traceparent_header = "traceparent";

namespace detail {

constexpr std::string_view ask_header = "troupe.ask";

/// Empty for text and numbers.
template <class T>
constexpr std::string_view message_name() {
  if constexpr (requires { std::string_view{T::message_name}; }) {
    return T::message_name;
  } else if constexpr (!std::is_class_v<T> || std::is_convertible_v<const T&, std::string_view>) {
    return {};
  } else {
    std::string_view text = __PRETTY_FUNCTION__;
    text.remove_prefix(text.find("T = ") + 4);
    text = text.substr(0, text.find_first_of(";]"));
    if (text.ends_with('>'))
      text = text.substr(0, text.find('<'));
    return text.substr(text.rfind(':') + 1);
  }
}

template <class... Types>
constexpr bool has_distinct_names(messages<Types...> /*types*/) {
  auto uses = [](std::string_view name) { return (0 + ... + (name == message_name<Types>() ? 1 : 0)); };
  return ((!message_name<Types>().empty() && uses(message_name<Types>()) == 1) && ...);
}

template <class Messages>
constexpr std::array<std::string_view, 0> message_names{};

template <class... Types>
inline constexpr std::array<std::string_view, sizeof...(Types)> message_names<messages<Types...>>{
    message_name<Types>()...};

template <class T>
concept has_messages = requires {
  has_distinct_names(typename T::messages{});
};

} // namespace detail

} // namespace troupe
