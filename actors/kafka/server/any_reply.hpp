// Carries a reply from a session to an operation, without either base class knowing its type.
#pragma once

namespace troupe::kafka {

struct operation_context;

/// A reference to a reply of any type. Testing its type costs one comparison.
class any_reply {
public:
  template <class Reply>
  static any_reply of(Reply& reply) noexcept {
    return {&type_tag<Reply>, &reply};
  }

  /// Calls `receiver.on(context, reply)` if the reply is one of `Replies`, and returns whether it is.
  template <class... Replies>
  bool pass_to(auto& receiver, const operation_context& context) const {
    return ((type_ == &type_tag<Replies> && (receiver.on(context, *static_cast<Replies*>(reply_)), true)) || ...);
  }

private:
  /// Not const, so that no linker merges the tags of two types.
  template <class Reply>
  static inline char type_tag = 0;

  any_reply(const char* type, void* reply) noexcept : type_(type), reply_(reply) {}

  const char* type_;
  void* reply_;
};

} // namespace troupe::kafka
