// RefillReplica. The partition manager carries it out, so it goes on if the connection closes.
#include "actors/kafka/handlers/controller_operation.hpp"
#include "actors/kafka/server/handlers.hpp"
#include "runtime/directories/directory_board.hpp"
#include "runtime/directories/replica_refill.hpp"
#include "runtime/wire/refill_replica.hpp"

namespace troupe::kafka {

namespace {

class refill_operation final : public operation {
public:
  void start(const operation_context& context, const wire::refill_replica_request& request) {
    const auto& board = context.environment.options->directories;
    const auto* topic = context.view.image->find_topic(request.topic);
    const partition_id partition{request.partition_index};
    if (board && topic && topic->find_partition(partition))
      refill_ = board->request_refill({topic->id, partition});
    else
      refill_->finish(fail(errc::unknown_topic_or_partition, "there is no such partition"));
    wait(context);
  }

  void on_reply(const operation_context& context, any_reply reply) override {
    reply.pass_to<request_deadline>(*this, context);
  }
  void on(const operation_context& context, request_deadline&) { wait(context); }
  bool done() const override { return outcome_.has_value(); }

  void write(const wire::request_header& request, std::vector<char>& out) override {
    wire::refill_replica_response response;
    if (*outcome_) {
      response.leader_epoch = (*outcome_)->value();
    } else {
      response.error_code = wire::number(wire::to_error_code(outcome_->error().code));
      response.error_message = outcome_->error().detail;
    }
    write_response(request, response, out);
  }

private:
  static constexpr auto check_interval = std::chrono::milliseconds{20};

  /// The partition manager has the deadline.
  void wait(const operation_context& context) {
    outcome_ = refill_->outcome();
    if (!outcome_)
      context.wake_after(check_interval);
  }

  std::shared_ptr<replica_refill> refill_ = std::make_shared<replica_refill>();
  std::optional<result<leader_epoch>> outcome_;
};

} // namespace

result<operation_ptr> handle_refill_replica(const operation_context& context, const wire::request_header& header,
                                            const bytes& body) {
  return begin<refill_operation, wire::refill_replica_request>(context, header, body);
}

} // namespace troupe::kafka
