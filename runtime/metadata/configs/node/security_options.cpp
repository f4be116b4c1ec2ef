// The options for TLS, authentication and authorization.
#include "runtime/metadata/configs/node/option_rows.hpp"

namespace troupe::metadata::rows {

namespace {

constexpr node_row security_rows[] = {
    node_row{"authorizer_enable", boolean, &node_options::authorizer_enable, 0, 0, "",
             "Check every request against the ACLs. A node without this option does so once a broker has enabled it."},
    node_row{"super_users", option_kind::list, &node_options::super_users, 0, 0, "",
             "Principals that ACLs do not restrict, such as User:admin, as a list or separated by semicolons."},
    node_row{"allow_everyone_if_no_acl_found", boolean, &node_options::allow_everyone_if_no_acl_found, 0, 0, "",
             "Allow access to resources that no ACL applies to."},
    node_row{"native_principal", text, &node_options::native_principal, 0, 0, "",
             "The principal of C++ clients inside the node's process."},
    node_row{"bootstrap_user", text, &node_options::bootstrap_user, 0, 0, "",
             "A SCRAM user that the controller creates if the cluster has never had a user."},
    node_row{"bootstrap_password_file", text, &node_options::bootstrap_password_file, 0, 0, "",
             "File with the password of bootstrap_user. It can be deleted after the first start."},
    node_row{"ssl_principal_mapping_rules", option_kind::list, &node_options::ssl_principal_mapping_rules, 0, 0, "",
             "Rules that map a client certificate's subject to a user name: RULE:pattern/replacement/, or DEFAULT for "
             "the whole subject."},
    node_row{"sasl_enabled_mechanisms", option_kind::list, &node_options::sasl_enabled_mechanisms, 0, 0, "",
             "Any of SCRAM-SHA-256, SCRAM-SHA-512, PLAIN and OAUTHBEARER. Without TLS, other machines get PLAIN only "
             "if this option is set."},
    node_row{"sasl_oauthbearer_jwks_endpoint_url", text, &node_options::sasl_oauthbearer_jwks_endpoint_url, 0, 0, "",
             "Path, file: URL or https: URL of the keys that sign OAuth tokens."},
    node_row{"sasl_oauthbearer_jwks_ca_file", text, &node_options::sasl_oauthbearer_jwks_ca_file, 0, 0, "",
             "PEM file of the CA that the JWKS endpoint is verified against; by default the system's CAs."},
    node_row{"sasl_oauthbearer_jwks_endpoint_refresh_ms", duration,
             &node_options::sasl_oauthbearer_jwks_endpoint_refresh_ms, 100, int32_max, "",
             "The time between reloads of the JWKS."},
    node_row{"sasl_oauthbearer_expected_issuer", text, &node_options::sasl_oauthbearer_expected_issuer, 0, 0, "",
             "The required value of a token's iss claim."},
    node_row{"sasl_oauthbearer_expected_audience", option_kind::list, &node_options::sasl_oauthbearer_expected_audience,
             0, 0, "",
             "A token's aud claim must contain one of these. If empty, only tokens without that claim are accepted."},
    node_row{"sasl_oauthbearer_sub_claim_name", text, &node_options::sasl_oauthbearer_sub_claim_name, 0, 0, "",
             "The claim that holds the user name."},
    node_row{"sasl_oauthbearer_clock_skew_seconds", integer, &node_options::sasl_oauthbearer_clock_skew_seconds, 0,
             3'600, "", "The tolerance for a token's exp and nbf claims."},
    node_row{"audit_log_file", text, &node_options::audit_log_file, 0, 0, "",
             "File for logins, denials and administrative changes; {name} and {id} expand to the node's name and id."},
    node_row{"audit_log_file_bytes", size, &node_options::audit_log_file_bytes, 4 * kib, gib, "",
             "The audit log is rotated at this size; nine older files are kept."},
    node_row{"tls_ca_file", text, &node_options::tls_ca_file, 0, 0, "",
             "PEM file of the certificate authority that signs the nodes' certificates."},
    node_row{"tls_certificate_file", text, &node_options::tls_certificate_file, 0, 0, "",
             "PEM file of this node's certificate; {name} and {id} expand to the node's name and id."},
    node_row{"tls_key_file", text, &node_options::tls_key_file, 0, 0, "",
             "PEM file of this node's private key; {name} and {id} expand to the node's name and id."},
    node_row{"security_protocol", text, &node_options::security_protocol, 0, 0, "",
             "Security protocol of the listeners that set none: PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL."},
    node_row{
        "ssl_certificate_file", text, &node_options::ssl_certificate_file, 0, 0, "",
        "PEM, PKCS #12 or JKS file of the certificate chain presented to clients; defaults to tls_certificate_file."},
    node_row{"ssl_key_file", text, &node_options::ssl_key_file, 0, 0, "",
             "PEM file of the private key, unless ssl_certificate_file contains it."},
    node_row{"ssl_ca_file", text, &node_options::ssl_ca_file, 0, 0, "",
             "PEM, PKCS #12 or JKS file of the authorities that sign client certificates; defaults to tls_ca_file."},
    node_row{"ssl_client_auth", text, &node_options::ssl_client_auth, 0, 0, "",
             "Whether TLS clients present a certificate: none, requested or required."},
    node_row{"ssl_keystore_password", text, &node_options::ssl_keystore_password, 0, 0, "",
             "Password of ssl_certificate_file, if that is a PKCS #12 or JKS store."},
    node_row{"ssl_key_password", text, &node_options::ssl_key_password, 0, 0, "",
             "Password of an encrypted private key; defaults to ssl_keystore_password."},
    node_row{"ssl_truststore_password", text, &node_options::ssl_truststore_password, 0, 0, "",
             "Password of ssl_ca_file, if that is a PKCS #12 or JKS store."},
    node_row{"connections_max_reauth_ms", duration, &node_options::connections_max_reauth_ms, 0, int32_max, "",
             "SASL clients must re-authenticate within this time; with 0, only when their token expires.",
             broker_view{.access = read_only, .type = option_type::int64}},
    node_row{
        "connection_authentication_timeout_ms", duration, &node_options::connection_authentication_timeout_ms, 100,
        60 * 60 * 1000, "",
        "Time limit for a client's TLS handshake and SASL exchange together. Waiting for the node does not count."},
    node_row{"connection_failed_authentication_delay_ms", duration,
             &node_options::connection_failed_authentication_delay_ms, 0, 60 * 1000, "",
             "Delay before a failed SASL authentication is reported to the client."},
    node_row{"sasl_server_max_receive_size", size, &node_options::sasl_server_max_receive_size, kib, 1024 * kib, "",
             "Maximum size of a request before SASL authentication, which limits the size of a token."},
    node_row{"allow_insecure_listeners", boolean, &node_options::allow_insecure_listeners, 0, 0, "",
             "Mark every Kafka listener insecure: allow non-loopback addresses without TLS and client "
             "authentication."},
    node_row{"allow_insecure_peers", boolean, &node_options::allow_insecure_peers, 0, 0, "",
             "For development: connect nodes without TLS. Any host that reaches a peer listener controls the cluster."},
    node_row{"allow_insecure_console", boolean, &node_options::allow_insecure_console, 0, 0, "",
             "For development: let the console change the cluster without a login, from any address."},
};

} // namespace

std::span<const node_row> security_options() noexcept { return security_rows; }

} // namespace troupe::metadata::rows
