// InitProducerId: a new id for an idempotent producer, or the next epoch of a transactional id.
#include "actors/kafka/handlers/transaction_operation.hpp"
#include "actors/kafka/server/handlers.hpp"
#include "runtime/wire/error_code.hpp"
#include "runtime/wire/init_producer_id.hpp"

#include <caf/send.hpp>

namespace troupe::kafka {

namespace {

constexpr auto allocation_timeout = std::chrono::milliseconds{10'000};
/// An isolated node hands out the ids that it has left, and cannot get more.
constexpr auto isolated_allocation_timeout = std::chrono::milliseconds{500};

wire::init_producer_id_response refusal(errc why) {
  wire::init_producer_id_response response;
  response.error_code = wire::number(wire::to_error_code(why));
  response.producer_epoch = -1;
  return response;
}

class producer_id_operation final : public operation {
public:
  void start(const operation_context& context) {
    caf::anon_send(context.environment.producer_ids, producer_id_request{context.tag, context.environment.self});
    is_isolated_ = context.view.isolated != nullptr;
    context.wake_after(is_isolated_ ? isolated_allocation_timeout : allocation_timeout);
  }

  std::string close_reason() const override {
    return std::string{is_isolated_ && response_.error_code != 0 ? isolated_close_reason : ""};
  }

  void on_reply(const operation_context& context, any_reply reply) override {
    reply.pass_to<producer_id_reply, request_deadline>(*this, context);
  }

  void on(const operation_context&, producer_id_reply& reply) {
    if (done_)
      return;
    done_ = true;
    if (reply.code == errc::none)
      response_.producer_id = reply.id.value();
    else
      response_ = refusal(reply.code);
  }

  void on(const operation_context&, request_deadline&) {
    if (!done_)
      response_ = refusal(errc::timed_out);
    done_ = true;
  }

  bool done() const override { return done_; }

  void write(const wire::request_header& request, std::vector<char>& out) override {
    write_response(request, response_, out);
  }

private:
  wire::init_producer_id_response response_;
  bool done_ = false;
  bool is_isolated_ = false;
};

class init_transactions_operation final : public transaction_operation<wire::init_producer_id_response> {
public:
  void start(const operation_context& context, wire::api_version version, wire::init_producer_id_request& request) {
    constexpr wire::api_version fenced_since = 4;
    ask_with_unused_id(context, std::move(*request.transactional_id),
                       coordinator::init_producer{identity_in(request), request.transaction_timeout_ms},
                       [this, version](auto&, transaction_reply& reply) {
                         response_ = {0, transaction_error_number(reply.code, version >= fenced_since),
                                      reply.what.producer.id.value(), reply.what.producer.epoch.value()};
                       });
  }
};

} // namespace

result<operation_ptr> handle_init_producer_id(const operation_context& context, const wire::request_header& header,
                                              const bytes& body) {
  auto request = wire::decode<wire::init_producer_id_request>(body, header.version);
  if (!request)
    return fail(std::move(request));
  if (request->transactional_id) {
    if (request->transactional_id->empty() || (request->producer_id == -1) != (request->producer_epoch == -1))
      return answer(refusal(errc::invalid_request));
    auto init = std::make_unique<init_transactions_operation>();
    init->start(context, header.version, *request);
    return init;
  }
  auto work = std::make_unique<producer_id_operation>();
  work->start(context);
  return work;
}

} // namespace troupe::kafka
