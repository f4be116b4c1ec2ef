// Requests to the coordinators of groups: a question about each of several groups, or about one.
#pragma once

#include "actors/kafka/server/operation.hpp"
#include "actors/kafka/server/session.hpp"
#include "runtime/wire/error_code.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

namespace troupe::kafka {

/// Every question is due within this time, if nothing else is said: coordinators answer sooner even where they are to
/// refuse. One that died does not answer at all.
constexpr std::int64_t coordinator_timeout_ms = 15'000;

/// Of the operations in cluster_facts.hpp: read 3, delete 6, describe 8, describe configs 10, alter configs 11.
constexpr std::int32_t all_group_operations = 1 << 3 | 1 << 6 | 1 << 8 | 1 << 10 | 1 << 11;

/// The code that members of groups expect: where a log cannot be written they look for the coordinator anew and try
/// again, but give up on what only producers know.
inline std::int16_t group_error_number(errc code) {
  switch (code) {
  case errc::not_leader:
  case errc::shutting_down:
    return wire::number(wire::error_code::not_coordinator);
  case errc::not_enough_replicas:
  case errc::not_enough_replicas_after_append:
  case errc::timed_out:
  case errc::busy:
  case errc::io_error:
  case errc::no_space:
    return wire::number(wire::error_code::coordinator_not_available);
  default:
    return wire::number(wire::to_error_code(code));
  }
}

/// What is kept longer than the request must not keep the request's frame.
inline bytes copy_of(const bytes& part) { return bytes::copy_of(part.view()); }

/// Asks, and is done once everything is answered.
template <class Response>
class group_operation : public operation {
public:
  void on_reply(const operation_context& context, any_reply reply) override {
    reply.pass_to<group_reply>(*this, context);
  }

  void on(const operation_context& context, group_reply& reply) {
    if (reply.tag.part < is_due_.size() && is_due_[reply.tag.part])
      settle(context, reply.tag.part, reply.code, reply.what);
  }

  // It may have happened: whoever asks again finds out.
  void on_tick(const operation_context& context, std::int64_t now_ns) final {
    if (due_ == 0 || now_ns < deadline_ns_)
      return;
    coordinator::group_answer nothing;
    for (std::size_t part = 0; part < is_due_.size(); ++part)
      if (is_due_[part])
        settle(context, part, errc::coordinator_not_available, nothing);
  }

  bool done() const override { return due_ == 0; }

  void write(const wire::request_header& request, std::vector<char>& out) final {
    write_response(request, response_, out);
  }

protected:
  /// Asks the next question, and gives its number: 0, 1 and so on.
  std::size_t ask(const operation_context& context, std::string group, coordinator::group_command what,
                  std::int64_t timeout_ms = coordinator_timeout_ms) {
    auto part = is_due_.size();
    context.ask_coordinator(part, std::move(group), std::move(what));
    is_due_.push_back(true);
    ++due_;
    deadline_ns_ = std::max(deadline_ns_, context.environment.clock->monotonic_ns() + timeout_ms * ns_per_ms);
    return part;
  }

  /// Puts the answer to a question into response_. Where `code` is an error, `what` means no more than
  /// runtime/coordinator says.
  virtual void fill(const operation_context& context, std::size_t part, errc code, coordinator::group_answer& what) = 0;

  Response response_;

private:
  void settle(const operation_context& context, std::size_t part, errc code, coordinator::group_answer& what) {
    is_due_[part] = false;
    --due_;
    fill(context, part, code, what);
  }

  std::vector<bool> is_due_; ///< by part
  std::size_t due_ = 0;
  std::int64_t deadline_ns_ = 0;
};

/// Decodes the request and starts its operation.
template <class Operation, class Request>
result<operation_ptr> ask_groups(const operation_context& context, const wire::request_header& header,
                                 const bytes& body) {
  auto request = wire::decode<Request>(body, header.version);
  if (!request)
    return fail(std::move(request));
  auto work = std::make_unique<Operation>();
  work->start(context, header, *request);
  return work;
}

} // namespace troupe::kafka
