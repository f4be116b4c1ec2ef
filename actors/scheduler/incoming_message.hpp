// A message on its way to an actor, for code that runs on the sender's thread.
#pragma once

#include <utility>

#include <caf/all.hpp>

namespace troupe {

/// It is dropped unless it is passed on, and must not be used after that.
class incoming_message {
public:
  incoming_message(caf::mailbox_element_ptr element, caf::execution_unit* sender_context)
      : element_(std::move(element)), sender_context_(sender_context) {}

  /// It may be shared with other receivers.
  caf::type_erased_tuple& content() const { return element_->content(); }
  caf::message take_content() { return element_->move_content_to_message(); }
  /// The `context()` of the sending actor, or null.
  caf::execution_unit* sender_context() const { return sender_context_; }

  /// Keeps the sender, who gets the response from `target`.
  void forward_to(const caf::actor& target) { target->enqueue(std::move(element_), sender_context_); }

private:
  template <class Base>
  friend class intercepting_actor;

  caf::mailbox_element_ptr element_;
  caf::execution_unit* sender_context_;
};

} // namespace troupe
