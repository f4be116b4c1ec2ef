// The security services that all listeners of a node share: authentication, authorization, quotas and the audit log.
// Every member function is thread-safe.
#pragma once

#include "runtime/base/clock.hpp"
#include "runtime/net/subject.hpp"
#include "runtime/security/principal.hpp"
#include "runtime/security/sasl_server.hpp"

#include <memory>
#include <vector>

namespace troupe::config {
struct node_options;
}

namespace troupe::metadata {
class metadata_image;
}

namespace troupe::security {

class audit_log;
class authorizer;
class declared_acls;

using metadata::acl_operation;
using metadata::acl_resource;
using metadata::quota_type;

class node_security {
public:
  /// Opens the audit log and loads the JWKS, if configured. `clock` must outlive the result.
  static result<std::shared_ptr<node_security>> create(const config::node_options& options, const clock_port& clock);
  /// It also enforces `declared`, which may be null.
  static result<std::shared_ptr<node_security>> create(const config::node_options& options, const clock_port& clock,
                                                       std::shared_ptr<const declared_acls> declared);
  ~node_security();

  /// The credentials of bootstrap_user, if one is configured.
  const std::vector<metadata::credential_record>& bootstrap_credentials() const;

  /// The enabled mechanisms. PLAIN is left out unless the connection `is_private`: it uses TLS or loopback.
  std::vector<sasl_mechanism> mechanisms(bool is_private) const;
  sasl_server begin_sasl(sasl_mechanism mechanism) const;
  /// The principal of a client certificate. Error: authentication_failed if no mapping rule matches.
  result<principal> principal_of(const net::subject_names& subject, std::string host) const;
  /// Checks the value of an HTTP Authorization header, Basic or Bearer. As slow as sasl_server::is_slow() says.
  sasl_step authenticate_http(std::string_view authorization, const metadata::security_image& image) const;
  /// Audits a login. `method` is a SASL mechanism or "SSL"; `failure` is empty on success.
  void audit_login(const principal& client, std::string_view listener, std::string_view method,
                   std::string_view failure = {}) const;

  /// Loads the JWKS and its CA file again, if configured, and blocks meanwhile. A failure keeps the previous keys.
  result<void> reload_signing_keys(const config::node_options& options) const;

  /// Without authorizer_enable, takes the rules of the brokers that set it. It must see each image before any request
  /// does.
  void on_metadata(const metadata::metadata_image& image) const;

  /// Null if ACLs are disabled. The result stays valid, but a later call may return another.
  const authorizer* acls() const;
  /// Null if the node has no file.
  const declared_acls* declared() const;
  /// True without an authorizer. A denial is audited under `request` (an API or a route) unless that is empty, as when
  /// a listing is filtered. The name of the cluster resource may be left empty.
  bool authorize(const metadata::security_image& image, const principal& client, acl_operation operation,
                 acl_resource resource, std::string_view name, std::string_view request = {}) const;

  /// Records usage and returns the throttle time in milliseconds. `amount` is in bytes, nanoseconds of request
  /// handling, partitions or connections; 0 only reads the throttle time. Takes no lock where no quota applies.
  std::int32_t charge(const metadata::security_image& image, quota_type type, const principal& client,
                      std::string_view client_id, double amount) const;
  /// The quota that applies, per second.
  static std::optional<double> quota(const metadata::security_image& image, quota_type type, const principal& client,
                                     std::string_view client_id);

  /// Null if there is no audit log.
  audit_log* audit() const;

private:
  struct state;
  explicit node_security(std::unique_ptr<state> parts);

  std::unique_ptr<state> state_;
};

} // namespace troupe::security
