// Messages of one value that is never serialized, without CAF's templates for each type.
//
// CAF instantiates about 30 functions for each message type in each unit that sends it. These overloads need three.
// They change only the class behind a message, so code that is compiled without them works with code that has them.
#pragma once

#include <cstddef>
#include <memory>
#include <typeinfo>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/message.hpp>

namespace troupe::boxing {

struct value_type {
  const std::type_info* id;
  std::size_t size_bytes;
  void (*copy)(void* to, const void* from);
  void (*move)(void* to, void* from);
  void (*destroy)(void* value);
};

template <class T>
inline constexpr value_type type_of{&typeid(T), sizeof(T),
                                    [](void* to, const void* from) { ::new (to) T(*static_cast<const T*>(from)); },
                                    [](void* to, void* from) { ::new (to) T(std::move(*static_cast<T*>(from))); },
                                    [](void* value) { static_cast<T*>(value)->~T(); }};

/// What a box is filled from.
struct source {
  const value_type* type;
  const void* value;
  bool may_move;
};

template <class T, class Value = std::remove_cvref_t<T>>
concept boxable = caf::allowed_unsafe_message_type<Value>::value && alignof(Value) <= alignof(std::max_align_t);

template <class T>
source source_of(std::remove_reference_t<T>& value) {
  return {&type_of<std::remove_cvref_t<T>>, std::addressof(value), std::is_same_v<T, std::remove_cvref_t<T>>};
}

caf::message make_boxed_message(const source& from);
caf::mailbox_element_ptr make_boxed_element(caf::strong_actor_ptr sender, caf::message_id id,
                                            std::vector<caf::strong_actor_ptr> stages, const source& from);

} // namespace troupe::boxing

namespace caf {

template <troupe::boxing::boxable T>
message make_message(T&& value) {
  return troupe::boxing::make_boxed_message(troupe::boxing::source_of<T>(value));
}

} // namespace caf

// Its templates call make_message() with arguments that do not lead to CAF's namespace, so it comes only now.
#include <caf/mailbox_element.hpp>

namespace caf {

template <troupe::boxing::boxable T>
mailbox_element_ptr make_mailbox_element(strong_actor_ptr sender, message_id id, std::vector<strong_actor_ptr> stages,
                                         T&& value) {
  return troupe::boxing::make_boxed_element(std::move(sender), id, std::move(stages),
                                            troupe::boxing::source_of<T>(value));
}

} // namespace caf
