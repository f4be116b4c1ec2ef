// A Kafka request that waits for this broker's transaction coordinators.
#pragma once

#include "actors/kafka/handlers/group_operation.hpp"

#include <functional>
#include <map>

namespace troupe::kafka {

/// Versions before KIP-588 do not know PRODUCER_FENCED.
inline std::int16_t transaction_error_number(errc code, bool knows_fenced = true) {
  return group_error_number(code == errc::producer_fenced && !knows_fenced ? errc::invalid_producer_epoch : code);
}

inline coordinator::producer_identity identity_in(const auto& request) {
  return {producer_id{request.producer_id}, producer_epoch{request.producer_epoch}};
}

/// Done when every step has had its reply, or has timed out.
class transaction_steps : public operation {
public:
  using continuation = std::function<void(const operation_context&, transaction_reply&)>;

  void on_reply(const operation_context& context, any_reply reply) override {
    reply.pass_to<transaction_reply, append_reply, producer_id_reply>(*this, context);
  }

  void on(const operation_context& context, transaction_reply& reply);
  void on(const operation_context& context, append_reply& reply);
  void on(const operation_context& context, producer_id_reply& reply);
  void on_tick(const operation_context& context, std::int64_t now_ns) final;
  bool done() const final { return steps_.empty(); }

protected:
  /// `then` gets the reply that carries the returned tag.
  request_tag expect(const operation_context& context, continuation then);
  void ask(const operation_context& context, std::string id, coordinator::transaction_command command,
           continuation then);
  /// First fills in the command's unused_id.
  void ask_with_unused_id(const operation_context& context, std::string id, auto command, continuation then) {
    auto tag = expect(context, [=, this](const operation_context& later, transaction_reply& allocated) mutable {
      command.unused_id = allocated.what.producer.id;
      if (allocated.code == errc::none)
        return ask(later, std::move(id), command, std::move(then));
      allocated.code = errc::coordinator_loading;
      then(later, allocated);
    });
    caf::anon_send(context.environment.producer_ids, producer_id_request{tag, context.environment.self});
  }

private:
  struct step {
    continuation then;
    std::size_t replies = 0;
  };

  std::map<std::uint32_t, step> steps_;
  std::uint32_t next_step_ = 0;
  std::int64_t deadline_ns_ = 0;
};

template <class Response>
class transaction_operation : public transaction_steps {
public:
  void write(const wire::request_header& request, std::vector<char>& out) final {
    write_response(request, response_, out);
  }

protected:
  Response response_;
};

} // namespace troupe::kafka
