// An actor that sees each message on the sender's thread, before its mailbox does.
#pragma once

#include "actors/scheduler/incoming_message.hpp"

namespace troupe {

template <class Base>
class intercepting_actor : public Base {
public:
  explicit intercepting_actor(caf::actor_config& config) : Base(config) {}

  using Base::enqueue;
  void enqueue(caf::mailbox_element_ptr element, caf::execution_unit* context) final {
    incoming_message message{std::move(element), context};
    intercept(message);
  }

protected:
  /// Runs on any thread, at the same time as the actor and as other calls.
  virtual void intercept(incoming_message& message) = 0;

  /// Whether the actor has handled every earlier message.
  bool is_idle() { return this->mailbox().blocked(); }

  /// Puts `message` into the mailbox.
  void admit(incoming_message& message) { Base::enqueue(std::move(message.element_), message.sender_context_); }

  /// The same with other content.
  template <class Content>
  void admit_as(incoming_message& message, Content content) {
    auto& element = *message.element_;
    Base::enqueue(caf::make_mailbox_element(std::move(element.sender), element.mid, std::move(element.stages),
                                            std::move(content)),
                  message.sender_context_);
  }

  /// Puts an anonymous message into the mailbox, and leaves `cause` as it is.
  template <class Content>
  void notify_self(const incoming_message& cause, Content content) {
    Base::enqueue(caf::make_mailbox_element(nullptr, caf::make_message_id(), {}, std::move(content)),
                  cause.sender_context_);
  }

  /// Sends an empty response if `message` is a request.
  void acknowledge(const incoming_message& message) {
    if (auto& element = *message.element_; element.sender && element.mid.is_request())
      element.sender->enqueue(this->ctrl(), element.mid.response_id(), caf::message{}, message.sender_context_);
  }
};

} // namespace troupe
