// TLS and SASL for a client's links.
#pragma once

#include "actors/remote/pipeline.hpp"
#include "runtime/net/tls.hpp"
#include "runtime/security/sasl_client.hpp"

namespace troupe::remote {

/// Shared by all links of a client, because loading certificates takes milliseconds.
struct link_security {
  explicit link_security(security::client_security given);

  security::client_security settings;
  result<net::tls_context_ptr> tls; ///< null without TLS
};

/// Authenticates a pipeline, and again before the session expires (KIP-368). Other calls wait meanwhile.
/// It must outlive the pipeline, whose calls refer to it.
class sasl_login {
public:
  sasl_login(pipeline& connection, security::client_security settings);

  /// True once for each exchange that is due. The caller then gets a token if needs_token(), and calls start().
  bool take_due(std::int64_t now_ns);
  bool needs_token() const noexcept { return settings_.mechanism == security::sasl_mechanism::oauthbearer; }
  void start(result<std::string> token, std::int64_t now_ns);

  bool has_succeeded() const noexcept { return has_succeeded_; }
  /// Once set, the connection must be closed. Only authentication_failed means that retrying is useless.
  const std::optional<error>& failure() const noexcept { return failure_; }

private:
  template <class Response, class Request, class Then>
  void ask(Request request, Then then);
  void send_token(const std::string& token);
  void reject(const std::string& why);

  pipeline& connection_;
  security::client_security settings_;
  std::optional<security::sasl_client> exchange_;
  std::int64_t started_ns_ = 0;
  std::int64_t due_ns_ = INT64_MIN;
  bool has_succeeded_ = false;
  std::optional<error> failure_;
};

} // namespace troupe::remote
