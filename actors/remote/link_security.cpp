#include "actors/remote/link_security.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/net/key_store.hpp"
#include "runtime/wire/error_code.hpp"
#include "runtime/wire/sasl.hpp"

namespace troupe::remote {

namespace {

constexpr std::int64_t reauthenticate_at_percent = 80;
/// Prevents a busy loop with a token that is about to expire.
constexpr std::int64_t session_lifetime_min_ms = 100;

} // namespace

link_security::link_security(security::client_security given) : settings(std::move(given)) {
  if (!uses_tls(settings.protocol))
    return;
  net::tls_settings wanted{settings.certificate_pem, settings.key_pem.reveal(), settings.ca_pem};
  wanted.verify_host = settings.verify_hostname;
  if (!wanted.key.empty() && !net::is_pem_text(wanted.key)) // it would be taken for a path, which errors show
    tls = fail(errc::invalid_argument, "the client's private key is not PEM text");
  else
    tls = net::tls_context::load(std::move(wanted));
}

sasl_login::sasl_login(pipeline& connection, security::client_security settings)
    : connection_(connection), settings_(std::move(settings)) {}

bool sasl_login::take_due(std::int64_t now_ns) {
  if (now_ns < due_ns_)
    return false;
  due_ns_ = INT64_MAX;
  connection_.hold_calls(true);
  return true;
}

template <class Response, class Request, class Then>
void sasl_login::ask(Request request, Then then) {
  connection_.submit_login(make_call<Response>(std::move(request), {}, [this, then](result<Response> response) {
    if (response)
      then(*response);
    else if (response.error() == errc::unsupported_version)
      reject("the broker does not support SASL");
  }));
}

void sasl_login::start(result<std::string> token, std::int64_t now_ns) {
  auto settings = settings_;
  settings.token = [token = std::move(token)] { return token; };
  started_ns_ = now_ns;
  auto first = exchange_.emplace(std::move(settings)).start();
  if (!first) {
    failure_ = first.error();
    return;
  }
  const std::string mechanism{name(settings_.mechanism)};
  ask<wire::sasl_handshake_response>(
      wire::sasl_handshake_request{mechanism}, [this, mechanism, first = *first](const auto& response) {
        auto enabled = strings::join(response.mechanisms, ", ");
        if (response.error_code == 0)
          send_token(first);
        else if (response.error_code == wire::number(wire::error_code::illegal_sasl_state))
          reject("the listener does not use SASL: check security.protocol");
        else
          reject("the broker has not enabled " + mechanism + "; it offers: " + enabled);
      });
}

void sasl_login::send_token(const std::string& token) {
  ask<wire::sasl_authenticate_response>(
      wire::sasl_authenticate_request{bytes::copy_of(token)}, [this](const auto& response) {
        if (response.error_code != 0) {
          reject(response.error_message.value_or(wire::name(wire::error_code{response.error_code})));
        } else if (auto next = exchange_->step(response.auth_bytes.view()); !next) {
          reject(next.error().detail);
        } else if (*next) {
          send_token(**next);
        } else {
          auto lifetime_ms = std::clamp<std::int64_t>(response.session_lifetime_ms, session_lifetime_min_ms, INT32_MAX);
          if (response.session_lifetime_ms > 0)
            due_ns_ = started_ns_ + lifetime_ms * ns_per_ms / 100 * reauthenticate_at_percent;
          has_succeeded_ = true;
          connection_.hold_calls(false);
        }
      });
}

void sasl_login::reject(const std::string& why) {
  failure_ = error{errc::authentication_failed, "SASL authentication failed: " + printable(why)};
}

} // namespace troupe::remote
