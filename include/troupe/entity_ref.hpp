// Typed addresses. With them, a message that the actor does not take is a compile error.
//
//     constexpr troupe::entity_ref<account> accounts{"accounts"};     // the name of the [[actor]]
//     context.tell(accounts[order.from], debit{order.amount});
//     auto balance = cluster.ask(accounts["ada"], deposit{100});      // has the type that operator() returns
#pragma once

#include <troupe/messages.hpp>

namespace troupe {

class context;
class message;

template <class T>
struct entity_address {
  std::string actor;
  std::string key;
};

/// T may be incomplete here, so two entities can refer to each other.
template <class T>
struct entity_ref {
  std::string_view actor;

  template <class Key>
  entity_address<T> operator[](const Key& key) const {
    static_assert(!detail::uses_registry<Key>, "a typed address cannot have a key with a registered schema");
    return {std::string{actor}, std::string{encoded(key)}};
  }
};

namespace detail {

template <class Value, class... Types>
constexpr bool is_listed(messages<Types...> /*types*/) {
  return (std::is_same_v<Value, Types> || ...);
}

template <class T, class Value>
concept lists_message = is_listed<Value>(typename T::messages{});

template <class T, class Value>
concept has_operator_for = std::is_invocable_v<T&, const Value&, context&> || std::is_invocable_v<T&, const Value&>;

template <class T, class Value>
void require_message() {
  constexpr bool is_taken =
      sizeof(T) > 0 && (!has_messages<T> || lists_message<T, Value> || has_operator_for<T, message>);
  static_assert(is_taken, "the entity does not take this message: its type is not in the entity's `messages`");
}

template <class T, class Value>
auto returned_for() {
  using given = std::conditional_t<lists_message<T, Value>, Value, message>;
  if constexpr (std::is_invocable_v<T&, const given&, context&>)
    return std::remove_cvref<std::invoke_result_t<T&, const given&, context&>>{};
  else if constexpr (std::is_invocable_v<T&, const given&>)
    return std::remove_cvref<std::invoke_result_t<T&, const given&>>{};
  else
    return std::type_identity<void>{};
}

/// `Wanted`, unless that is void; then what the handler returns, or text if it replies through its context.
template <class Wanted, class T, class Value, class Returned = typename decltype(returned_for<T, Value>())::type>
using reply_of =
    std::conditional_t<!std::is_void_v<Wanted>, Wanted,
                       std::conditional_t<std::is_void_v<Returned> || std::is_convertible_v<Returned, std::string_view>,
                                          std::string, Returned>>;

} // namespace detail

} // namespace troupe
