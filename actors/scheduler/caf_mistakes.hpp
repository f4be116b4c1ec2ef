// The compiler's errors for common mistakes in a CAF actor. The specializations here match only code that CAF cannot
// compile. They replace up to a thousand lines from CAF's templates by one error that says what to write.
// They assert `false`, because GCC explains any other failed condition in up to twenty further lines.
#pragma once

#include <caf/all.hpp>

namespace troupe::detail {

template <class Code>
concept has_one_signature = caf::detail::is_callable<Code>::value;

template <class Behavior, class... Arguments>
concept spawnable_with = has_one_signature<Behavior> &&(
    caf::detail::spawnable<Behavior, caf::infer_impl_from_fun_t<Behavior>, const Arguments&...>());

template <class T>
concept unsendable = !caf::allowed_unsafe_message_type<T>::value && !caf::detail::is_serializable<T>::value;

template <class T>
struct message_element {};

template <unsendable T>
struct message_element<T> {
  static_assert(false,
                "a CAF actor sends or returns a type T that CAF does not know. For a message between actors, write "
                "`CAF_ALLOW_UNSAFE_MESSAGE_TYPE(T)` after T, outside any namespace. For the reply to an ask, write "
                "`return troupe::encoded(value)`");
};

} // namespace troupe::detail

namespace caf {

template <troupe::detail::unsendable T>
struct is_serializable_or_whitelisted<T> : troupe::detail::message_element<T> {
  static constexpr bool value = true;
};

template <class Base, class... Ts>
requires(troupe::detail::unsendable<Ts> || ...) class detail::tuple_vals_impl<Base, Ts...>
    : public tuple_vals_impl<Base, unit_t> {
public:
  static_assert(((sizeof(troupe::detail::message_element<Ts>) > 0) && ...));

  template <class... Values>
  tuple_vals_impl(Values&&... /*values*/) {}
};

template <class Handler>
requires(!troupe::detail::has_one_signature<Handler>) struct detail::lift_behavior<Handler, false> {
  static_assert(false, "each handler of a CAF actor must name the types of its parameters, without `auto`: write "
                       "`[](const troupe::message& record, troupe::context& context) { ... }`");

  struct type : trivial_match_case<void (*)()> {
    type(Handler /*handler*/) : trivial_match_case<void (*)()>(nullptr) {}
  };
};

} // namespace caf
