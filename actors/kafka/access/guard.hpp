// Runs an API's authorization rule. A rule sees the decoded request before the handler does. It refuses the request, or
// removes the items that are denied and reports them in the response, so the handler never sees them.
#pragma once

#include "actors/kafka/access/change_audit.hpp"
#include "actors/kafka/access/permissions.hpp"
#include "runtime/security/acl.hpp"
#include "runtime/wire/error_code.hpp"

namespace troupe::kafka {

/// Sets the error code of a response or of an item, if it has one.
template <class Item>
void set_error(Item& item, std::int16_t code, const std::string& message = "Authorization failed.") {
  if constexpr (requires { item.error_code; })
    item.error_code = code;
  if constexpr (requires { item.error_message; })
    item.error_message = message;
}

template <class Request, class Response>
class guard {
public:
  guard(const operation_context& context, const wire::request_header& head, Request decoded)
      : request(std::move(decoded)), header(head), client(context, head.key) {}

  /// False if this or an earlier requirement is not met. `refusal` then has the top-level error, and the rule may add
  /// items to it with `code`.
  bool require(acl_operation operation, acl_resource resource, std::string_view name = {}) {
    if (!refusal && !client.check(operation, resource, name))
      refuse(resource, client.message_for(denial_code(resource)));
    return !refusal;
  }

  void refuse(acl_resource resource, const std::string& message = "Authorization failed.") {
    code = denial_code(resource);
    set_error(refusal.emplace(), code, message);
  }

  /// Calls `verdict(item, result)` for each item. If that returns an error code, the item leaves the request, and the
  /// result, which the callback has named, joins the response.
  template <class Item, class Result, class Verdict>
  void screen(std::vector<Item>& items, std::vector<Result> Response::*results, Verdict verdict) {
    std::vector<Result> rejected;
    std::erase_if(items, [&](const Item& item) {
      Result outcome;
      auto error = static_cast<std::int16_t>(verdict(item, outcome));
      if (error != 0)
        set_error(rejected.emplace_back(std::move(outcome)), error, client.message_for(error));
      return error != 0;
    });
    if (rejected.empty())
      return;
    is_reduced_ = true;
    is_emptied_ = items.empty();
    amend([results, rejected = std::move(rejected)](Response& response, const permissions&) {
      (response.*results).insert((response.*results).end(), rejected.begin(), rejected.end());
    });
  }

  /// Zero, or the error code of the denial.
  std::int16_t denial(acl_operation operation, acl_resource resource, std::string_view name = {}) const {
    return client.check(operation, resource, name) ? std::int16_t{0} : denial_code(resource);
  }

  /// Changes the handler's response before it is sent.
  void amend(std::function<void(Response&, const permissions&)> change) { amendments_.push_back(std::move(change)); }

  void audit(const session_environment& environment) {
    if (is_emptied_)
      return;
    audit_change(environment, header, redacted_json(request, header.version));
    amend([&environment, head = header](Response& response, const permissions&) {
      audit_change_result(environment, head, wire::to_json(response, head.version));
    });
  }

  template <auto Start>
  result<operation_ptr> proceed(const operation_context& context, [[maybe_unused]] const bytes& body,
                                [[maybe_unused]] handler next) {
    result<operation_ptr> work;
    if (refusal)
      work = answer(*refusal);
    else if constexpr (std::is_null_pointer_v<decltype(Start)>)
      work = next(context, header, is_reduced_ ? encoded_request() : body);
    else
      work = Start(context, header, request);
    if (!has_response && (refusal || is_reduced_))
      return fail(errc::permission_denied, "authorization failed, and the request has no response");
    if (work)
      (*work)->set_throttle_ms(throttle_ms);
    if (work && !refusal && !amendments_.empty())
      (*work)->set_filter(make_filter());
    return work;
  }

  Request request;
  const wire::request_header& header;
  const permissions client;
  std::optional<Response> refusal;
  std::int16_t code = 0;
  std::int32_t throttle_ms = 0;
  bool has_response = true; ///< false: a denial closes the connection

private:
  bytes encoded_request() const {
    std::vector<char> out;
    wire::encode(request, header.version, out);
    return bytes::copy_of({out.data(), out.size()});
  }

  // It works on the encoded frame, so that it does not depend on how a handler writes its response.
  operation::response_filter make_filter() {
    return [changes = std::move(amendments_), rights = client](const wire::request_header& head, const bytes& frame,
                                                               std::vector<char>& out) {
      auto response =
          wire::open_response(frame, head.key, head.version).and_then([&](const wire::response_frame& opened) {
            return wire::decode<Response>(opened.body, head.version);
          });
      if (!response) {
        response = Response{};
        set_error(*response, wire::number(wire::error_code::unknown_server_error), "The response is too large.");
      }
      for (const auto& change : changes)
        change(*response, rights);
      wire::append_response(head.correlation_id, head.version, *response, out);
    };
  }

  std::vector<std::function<void(Response&, const permissions&)>> amendments_;
  bool is_reduced_ = false;
  bool is_emptied_ = false;
};

template <bool IsChange, auto Start, class Request, class Response>
result<operation_ptr> run_rule(void (*rule)(guard<Request, Response>&), const operation_context& context,
                               const wire::request_header& header, const bytes& body, handler next) {
  if (!IsChange && !permissions::are_enforced(context))
    return next(context, header, body);
  auto request = wire::decode<Request>(body, header.version);
  if (!request)
    return fail(std::move(request));
  guard<Request, Response> call{context, header, std::move(*request)};
  rule(call);
  if constexpr (IsChange)
    if (!call.refusal && context.environment.security && context.environment.security->audit())
      call.audit(context.environment);
  return call.template proceed<Start>(context, body, next);
}

/// A rule as the dispatch table takes it. Without an authorizer it is skipped. `Start` is the handler for a request
/// that is already decoded, where decoding twice would cost too much.
template <auto Rule, auto Start = nullptr>
result<operation_ptr> checked(const operation_context& context, const wire::request_header& header, const bytes& body,
                              handler next) {
  return run_rule<false, Start>(Rule, context, header, body, next);
}

/// The same for an administrative change, which is audited and may have a quota even without an authorizer.
template <auto Rule>
result<operation_ptr> audited(const operation_context& context, const wire::request_header& header, const bytes& body,
                              handler next) {
  return run_rule<true, nullptr>(Rule, context, header, body, next);
}

} // namespace troupe::kafka
