#include "actors/security/node_security.hpp"

#include "actors/security/audit_log.hpp"
#include "actors/security/declared_acls.hpp"
#include "actors/security/jwks_source.hpp"
#include "config/node/admin_listener.hpp"
#include "config/node/host_checks.hpp"
#include "config/node/security_checks.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/metadata/configs/config_option.hpp"
#include "runtime/security/authorizer.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/security/principal_mapper.hpp"
#include "runtime/security/quota_tracker.hpp"
#include "runtime/security/text.hpp"

#include <spdlog/spdlog.h>

#include <atomic>
#include <deque>

namespace troupe::security {

using metadata::security_image;

struct node_security::state {
  const clock_port* clock = nullptr;
  std::vector<sasl_mechanism> mechanisms;
  principal_mapper mapper;
  std::atomic<const authorizer*> acls{nullptr};
  std::mutex rules_mutex;
  std::deque<authorizer> authorizers; ///< all that `acls` has pointed to, since a request may still use an earlier one
  std::optional<metadata::acl_rules> own_rules; ///< only without authorizer_enable
  std::optional<metadata::acl_rules> inherited_rules;
  std::shared_ptr<const declared_acls> declared;
  std::vector<metadata::credential_record> bootstrap;
  std::optional<jwks_source> jwks;
  std::unique_ptr<audit_log> audit;
  std::mutex quotas_mutex;
  quota_tracker quotas;

  void enforce(const metadata::acl_rules& rules) {
    auto super_users = parse_super_users(rules.super_users).value_or(std::set<std::string>{});
    acls = &authorizers.emplace_back(std::move(super_users), rules.allows_if_no_acl);
  }

  result<void> load_jwks(const config::node_options& options) {
    if (options.sasl_oauthbearer_jwks_endpoint_url.empty())
      return {};
    http_request location{.url = options.sasl_oauthbearer_jwks_endpoint_url,
                          .timeout_ms = 5'000,
                          .response_max_bytes = limits::mib,
                          .redirects_max = 5};
    if (!options.sasl_oauthbearer_jwks_ca_file.empty()) {
      auto pem = read_small_file(options.sasl_oauthbearer_jwks_ca_file);
      if (!pem)
        return fail(errc::invalid_config, "sasl_oauthbearer_jwks_ca_file: " + pem.error().detail);
      location.security.ca_pem = std::move(*pem);
    }
    if (jwks)
      return jwks->reload(&location).transform_error([](const error& why) {
        return error{why.code, "JWKS: " + why.detail};
      });
    auto audiences = metadata::split_list(options.sasl_oauthbearer_expected_audience);
    token_policy policy{
        options.sasl_oauthbearer_expected_issuer, std::vector<std::string>(audiences.begin(), audiences.end()),
        options.sasl_oauthbearer_sub_claim_name, options.sasl_oauthbearer_clock_skew_seconds * std::int64_t{1000}};
    std::chrono::milliseconds interval{options.sasl_oauthbearer_jwks_endpoint_refresh_ms};
    return jwks.emplace(std::move(location), std::move(policy), interval).start();
  }

  result<void> load_bootstrap_user(const config::node_options& options) {
    if (!options.bootstrap_users.empty())
      spdlog::info("node: a controller creates the users of its configuration only in a cluster that never had any; "
                   "change them with `troupe user`");
    for (const auto& [user, password] : options.bootstrap_users)
      for (auto hash : {scram_hash::sha_256, scram_hash::sha_512})
        bootstrap.push_back({user, hash, make_credential(hash, password)});
    if (options.bootstrap_user.empty() || !options.is_controller() || config::is_bootstrap_password_spent(options))
      return {};
    auto password = read_secret_file(options.bootstrap_password_file);
    if (!password)
      return fail(errc::invalid_config,
                  "bootstrap_password_file: " + password.error().detail
                      + "; if the cluster has users already, remove this option and bootstrap_user");
    for (auto hash : {scram_hash::sha_256, scram_hash::sha_512})
      bootstrap.push_back({options.bootstrap_user, hash, make_credential(hash, password->reveal())});
    return {};
  }

  result<void> open_audit_log(const config::node_options& options) {
    if (options.audit_log_file.empty())
      return {};
    auto opened =
        audit_log::open(options.audit_log_file, static_cast<std::size_t>(options.audit_log_file_bytes), *clock);
    if (!opened)
      return fail(std::move(opened));
    audit = std::move(*opened);
    return {};
  }
};

result<std::shared_ptr<node_security>> node_security::create(const config::node_options& options,
                                                             const clock_port& clock) {
  return create(options, clock, nullptr);
}

result<std::shared_ptr<node_security>> node_security::create(const config::node_options& options,
                                                             const clock_port& clock,
                                                             std::shared_ptr<const declared_acls> declared) {
  if (auto problems = config::check_security_options(options); !problems.empty())
    return fail(errc::invalid_config, std::string{problems.front().option} + ": " + problems.front().message);
  auto parts = std::make_unique<state>();
  parts->clock = &clock;
  for (auto mechanism : metadata::split_list(options.sasl_enabled_mechanisms))
    parts->mechanisms.push_back(*parse_mechanism(mechanism));
  parts->mapper = *principal_mapper::parse(options.ssl_principal_mapping_rules);
  parts->declared = std::move(declared);
  if (options.authorizer_enable)
    parts->enforce({options.super_users, options.allow_everyone_if_no_acl_found});
  parts->own_rules = config::rules_of_follower(options);
  for (auto load : {&state::load_bootstrap_user, &state::load_jwks, &state::open_audit_log})
    if (auto loaded = (*parts.*load)(options); !loaded)
      return fail(std::move(loaded));
  return std::shared_ptr<node_security>{new node_security{std::move(parts)}};
}

node_security::node_security(std::unique_ptr<state> parts) : state_(std::move(parts)) {}

node_security::~node_security() = default;

const std::vector<metadata::credential_record>& node_security::bootstrap_credentials() const {
  return state_->bootstrap;
}

std::vector<sasl_mechanism> node_security::mechanisms(bool is_private) const {
  auto enabled = state_->mechanisms;
  if (!is_private)
    std::erase(enabled, sasl_mechanism::plain);
  return enabled;
}

sasl_server node_security::begin_sasl(sasl_mechanism mechanism) const {
  return {mechanism, state_->jwks ? state_->jwks->validator() : nullptr};
}

result<principal> node_security::principal_of(const net::subject_names& subject, std::string host) const {
  return state_->mapper.principal_of(subject, std::move(host));
}

sasl_step node_security::authenticate_http(std::string_view authorization, const security_image& image) const {
  auto scheme = authorization.substr(0, authorization.find(' '));
  auto now = state_->clock->wall();
  auto mechanism = is_same_name(scheme, "Bearer") ? sasl_mechanism::oauthbearer : sasl_mechanism::plain;
  if (std::ranges::count(state_->mechanisms, mechanism) == 0) {
    auto why = "this HTTP login needs " + std::string{name(mechanism)} + " in sasl_enabled_mechanisms";
    return {sasl_step::status::failure, "Authentication failed: " + why, {}, why};
  }
  if (mechanism == sasl_mechanism::oauthbearer) {
    auto exchange = begin_sasl(sasl_mechanism::oauthbearer);
    auto first = exchange.step("n,,\1auth=" + std::string{authorization} + "\1\1", image, now);
    return first.outcome == sasl_step::status::challenge ? exchange.step("\1", image, now) : first;
  }
  auto credentials = from_base64(strings::trim(authorization.substr(scheme.size()))).value_or("");
  auto colon = credentials.find(':');
  if (!is_same_name(scheme, "Basic") || colon == std::string::npos)
    return {sasl_step::status::failure, "Authentication failed", {}, "malformed Authorization header"};
  credentials[colon] = '\0';
  return begin_sasl(sasl_mechanism::plain).step('\0' + credentials, image, now);
}

void node_security::audit_login(const principal& client, std::string_view listener, std::string_view method,
                                std::string_view failure) const {
  if (!state_->audit)
    return;
  std::vector<audit_log::field> fields{{"listener", std::string{listener}}, {"method", std::string{method}}};
  if (!failure.empty())
    fields.push_back({"reason", std::string{failure}});
  state_->audit->record(failure.empty() ? "login" : "login_failed", client, std::move(fields));
}

result<void> node_security::reload_signing_keys(const config::node_options& options) const {
  return state_->jwks ? state_->load_jwks(options) : result<void>{};
}

void node_security::on_metadata(const metadata::metadata_image& image) const {
  if (!state_->own_rules)
    return;
  const auto rules = metadata::inherited_acl_rules(image, *state_->own_rules);
  const std::lock_guard lock{state_->rules_mutex};
  if (rules == state_->inherited_rules)
    return;
  state_->inherited_rules = rules;
  if (rules) {
    state_->enforce(*rules);
    spdlog::info("node: enforcing ACLs with super_users '{}', because a broker has set authorizer_enable",
                 rules->super_users);
  } else {
    state_->acls = nullptr;
    spdlog::info("node: no longer enforcing ACLs, because the brokers have set authorizer_enable = false");
  }
}

const authorizer* node_security::acls() const { return state_->acls; }

const declared_acls* node_security::declared() const { return state_->declared.get(); }

bool node_security::authorize(const security_image& image, const principal& client, acl_operation operation,
                              acl_resource resource, std::string_view name, std::string_view request) const {
  const auto* rules = acls();
  if (rules == nullptr)
    return true;
  auto allows = [&](const security_image& acls) { return rules->allows(acls, client, operation, resource, name); };
  const auto restrictions = state_->declared ? state_->declared->restrictions(resource) : nullptr;
  if (allows(image) && (!restrictions || allows(*restrictions)))
    return true;
  if (state_->audit && !request.empty())
    state_->audit->record("denied", client,
                          {{"api", std::string{request}},
                           {"operation", std::string{acl_name(operation)}},
                           {"resource", std::string{acl_name(resource)}},
                           {"name", std::string{name.substr(0, metadata::security_name_max_bytes)}}});
  return false;
}

std::int32_t node_security::charge(const security_image& image, quota_type type, const principal& client,
                                   std::string_view client_id, double amount) const {
  auto found = find_quota(image, type, client, client_id);
  if (!found)
    return 0;
  std::lock_guard lock{state_->quotas_mutex};
  return state_->quotas.charge(*found, amount, state_->clock->monotonic_ns());
}

std::optional<double> node_security::quota(const security_image& image, quota_type type, const principal& client,
                                           std::string_view client_id) {
  auto found = find_quota(image, type, client, client_id);
  return found ? std::optional{found->per_second} : std::nullopt;
}

audit_log* node_security::audit() const { return state_->audit.get(); }

} // namespace troupe::security
