#include "actors/kafka/server/authenticator.hpp"

#include "actors/kafka/server/session.hpp"
#include "actors/security/node_security.hpp"
#include "runtime/base/cursor.hpp"
#include "runtime/wire/error_code.hpp"
#include "runtime/wire/sasl.hpp"

namespace troupe::kafka {

namespace {

/// Clients convert it to nanoseconds.
constexpr std::int64_t session_lifetime_max_ms = INT32_MAX;

class handshake_operation final : public operation {
public:
  handshake_operation(wire::sasl_handshake_response response, bool& answered)
      : response_(std::move(response)), answered_(answered) {}

  bool done() const override { return true; }
  void write(const wire::request_header& request, std::vector<char>& out) override {
    write_response(request, response_, out);
    answered_ = true;
  }

private:
  wire::sasl_handshake_response response_;
  bool& answered_;
};

class token_operation final : public operation {
public:
  token_operation(wire::sasl_authenticate_response response, bool bare, bool delayed)
      : response_(std::move(response)), bare_(bare), delayed_(delayed) {}

  void on_reply(const operation_context& context, any_reply reply) override {
    reply.pass_to<request_deadline>(*this, context);
  }

  void on(const operation_context&, request_deadline&) { delayed_ = false; }
  bool done() const override { return !delayed_; }
  void write(const wire::request_header& request, std::vector<char>& out) override {
    if (!bare_) {
      write_response(request, response_, out);
    } else if (response_.error_code == 0) { // a bare frame cannot carry an error
      write_cursor frame{out};
      frame.number(static_cast<std::int32_t>(response_.auth_bytes.size()));
      frame.put(response_.auth_bytes.view());
    }
  }

private:
  wire::sasl_authenticate_response response_;
  bool bare_;
  bool delayed_;
};

operation_ptr illegal_handshake() {
  wire::sasl_handshake_response response;
  response.error_code = wire::number(wire::error_code::illegal_sasl_state);
  return answer(std::move(response));
}

operation_ptr illegal_token() {
  wire::sasl_authenticate_response response;
  response.error_code = wire::number(wire::error_code::illegal_sasl_state);
  response.error_message = "no SASL exchange is in progress";
  return answer(std::move(response));
}

} // namespace

bool authenticator::admits(wire::api_key key, std::int64_t now_ns) {
  if (key == wire::api_key::sasl_handshake || key == wire::api_key::sasl_authenticate)
    return true;
  if (is_authenticated() && now_ns >= expires_ns_)
    failure_ = "the SASL session expired without re-authentication";
  else if (!is_authenticated() && (key != wire::api_key::api_versions || exchange_))
    failure_ = "unexpected " + std::string{wire::info(key).name} + " request before SASL authentication";
  return failure_.empty();
}

operation_ptr authenticator::handshake(const operation_context& context, wire::api_version version,
                                       const std::string& mechanism) {
  if (exchange_ || (login_ && version == 0)) {
    failure_ = "unexpected SaslHandshake request";
    return illegal_handshake();
  }
  wire::sasl_handshake_response response;
  for (auto enabled : context.environment.security->mechanisms(is_private_)) {
    response.mechanisms.emplace_back(name(enabled));
    if (name(enabled) == mechanism && (!login_ || enabled == login_->mechanism)) {
      mechanism_ = enabled;
      exchange_.emplace(context.environment.security->begin_sasl(enabled));
    }
  }
  if (!exchange_) {
    response.error_code = wire::number(wire::error_code::unsupported_sasl_mechanism);
    failure_ = login_ ? "the SASL mechanism changed during re-authentication"
                      : "the SASL mechanism '" + mechanism.substr(0, 20) + "' is not enabled for this connection";
  }
  bare_tokens_ = version == 0;
  handshake_answered_ = false;
  return std::make_unique<handshake_operation>(std::move(response), handshake_answered_);
}

operation_ptr authenticator::authenticate(const operation_context& context, std::string_view token) {
  using status = security::sasl_step::status;
  // A re-authenticating connection has moved to a login thread only when its handshake has been answered.
  if (!exchange_ || (login_ && !handshake_answered_)) {
    if (!is_authenticated())
      failure_ = "unexpected SaslAuthenticate request";
    return illegal_token();
  }
  auto step = exchange_->step(token, context.view.image->security(), context.environment.clock->wall());
  if (step.outcome == status::success && login_ && step.session.user != login_->user) {
    step.outcome = status::failure;
    step.response = step.reason = "the principal changed during re-authentication";
  }
  user_ = step.session.user;
  wire::sasl_authenticate_response response;
  if (step.outcome == status::failure) {
    failure_ = std::string{method()} + ": " + step.reason;
    response.error_code = wire::number(wire::error_code::sasl_authentication_failed);
    response.error_message = step.response;
    context.wake_after(std::chrono::milliseconds{settings_.failure_delay_ms});
  } else {
    response.auth_bytes = bytes::copy_of(step.response);
  }
  if (step.outcome == status::success)
    response.session_lifetime_ms = begin_session(context, step.session);
  return std::make_unique<token_operation>(std::move(response), bare_tokens_, step.outcome == status::failure);
}

/// Returns the session's lifetime in milliseconds; 0 is unlimited.
std::int64_t authenticator::begin_session(const operation_context& context, const security::login& login) {
  const auto& node = context.environment;
  exchange_.reset();
  login_ = login;
  auto lifetime_ms = std::min(settings_.reauthenticate_ms, session_lifetime_max_ms);
  if (login.expires != no_timestamp)
    lifetime_ms = std::clamp<std::int64_t>(login.expires.value() - node.clock->wall().value(), 1,
                                           lifetime_ms > 0 ? lifetime_ms : session_lifetime_max_ms);
  expires_ns_ = lifetime_ms > 0 ? node.clock->monotonic_ns() + lifetime_ms * ns_per_ms : INT64_MAX;
  node.metrics->authentications.add();
  node.security->audit_login(security::principal::of_user(login.user, node.client_address), node.options->listener_name,
                             method());
  return lifetime_ms;
}

bool authenticator::is_still_valid(const metadata::metadata_image& image) {
  if (!login_ || !is_revoked(*login_, image.security()))
    return true;
  failure_ = "the user's credential was deleted";
  return false;
}

result<operation_ptr> handle_sasl_handshake(const operation_context& context, const wire::request_header& header,
                                            const bytes& body) {
  auto request = wire::decode<wire::sasl_handshake_request>(body, header.version);
  if (!request)
    return fail(std::move(request));
  auto* sasl = context.environment.sasl;
  return sasl ? sasl->handshake(context, header.version, request->mechanism) : illegal_handshake();
}

result<operation_ptr> handle_sasl_authenticate(const operation_context& context, const wire::request_header& header,
                                               const bytes& body) {
  auto request = wire::decode<wire::sasl_authenticate_request>(body, header.version);
  if (!request)
    return fail(std::move(request));
  auto* sasl = context.environment.sasl;
  return sasl ? sasl->authenticate(context, request->auth_bytes.view()) : illegal_token();
}

} // namespace troupe::kafka
