// DescribeUserScramCredentials and AlterUserScramCredentials (KIP-554), and the refusal of delegation tokens.
#include "actors/kafka/handlers/security_operation.hpp"
#include "actors/kafka/server/authenticator.hpp"
#include "actors/kafka/server/handlers.hpp"
#include "runtime/security/authorizer.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/wire/delegation_tokens.hpp"
#include "runtime/wire/scram_credentials.hpp"

namespace troupe::kafka {

namespace {

using metadata::scram_hash;

/// The changes to one user are made together or not at all.
struct user_alteration {
  wire::scram_alteration_result outcome;
  std::vector<metadata::credential_record> records;

  void reject(wire::error_code code, std::string message) { outcome = {{}, wire::number(code), std::move(message)}; }

  /// Adds the removal of a credential. False once the user has been rejected.
  bool add(const std::string& user, scram_hash hash) {
    if (user.empty() || user.size() > metadata::security_name_max_bytes)
      reject(wire::error_code::unacceptable_credential,
             "a user name must have 1 to " + std::to_string(metadata::security_name_max_bytes) + " bytes");
    else if (hash != scram_hash::sha_256 && hash != scram_hash::sha_512)
      reject(wire::error_code::unsupported_sasl_mechanism, "unknown SCRAM mechanism");
    else if (std::any_of(records.begin(), records.end(), [&](auto& other) { return other.hash == hash; }))
      reject(wire::error_code::duplicate_resource, "a credential cannot be altered twice in one request");
    else
      records.push_back({user, hash});
    return outcome.error_code == 0;
  }

  void upsert(const wire::scram_upsertion& given) {
    scram_hash hash{given.mechanism};
    if (!add(given.name, hash))
      return;
    const auto digest_bytes = security::digest_bytes(hash);
    const auto is_verifier = given.salted_password.empty() && given.stored_key.size() == digest_bytes
                             && given.server_key.size() == digest_bytes;
    if (given.iterations < security::scram_iterations_min || given.iterations > security::scram_iterations_max)
      reject(wire::error_code::unacceptable_credential, "iterations must be from "
                                                            + std::to_string(security::scram_iterations_min) + " to "
                                                            + std::to_string(security::scram_iterations_max));
    else if (given.salt.empty() || given.salt.size() > metadata::security_name_max_bytes
             || (!is_verifier && given.salted_password.size() != digest_bytes))
      reject(wire::error_code::unacceptable_credential, "the salt or the salted password has an invalid length");
    else if (is_verifier)
      records.back().credential = {std::string{given.salt.view()}, std::string{given.stored_key.view()},
                                   std::string{given.server_key.view()}, given.iterations};
    else
      records.back().credential =
          security::make_verifier(hash, given.salted_password.view(), std::string{given.salt.view()}, given.iterations);
  }
};

/// Nothing unless the caller has logged in with the user's password. The console checks passwords as PLAIN does.
std::optional<security::sasl_mechanism> password_login_of(const session_environment& caller, const std::string& user) {
  using enum security::sasl_mechanism;
  if (caller.principal.name != security::principal::of_user(user).name)
    return std::nullopt;
  for (auto mechanism : {plain, scram_sha_256, scram_sha_512})
    if (caller.sasl ? caller.sasl->method() == security::name(mechanism) : caller.principal.is_console)
      return mechanism;
  return std::nullopt;
}

/// Whether a user with a password, other than `user`, may alter the cluster from the caller's host.
bool has_other_administrator(const session_environment& caller, const metadata::security_image& image,
                             const std::string& user) {
  const auto* acls = caller.security ? caller.security->acls() : nullptr;
  auto is_found = false;
  image.users().for_each([&](const std::string& name, const auto&) {
    auto other = security::principal::of_user(name);
    other.host = caller.principal.host;
    is_found =
        is_found
        || (name != user
            && (!acls
                || acls->allows(image, other, metadata::acl_operation::alter, metadata::acl_resource::cluster, {})));
  });
  return is_found;
}

/// The caller is an administrator, so the last one can only be deleted by itself.
bool revokes_last_administrator(const operation_context& context, const std::string& user,
                                const std::map<std::string, user_alteration>& changes) {
  const auto mechanism = password_login_of(context.environment, user);
  auto image = context.view.image->security();
  if (!mechanism || !image.users().find(user))
    return false;
  for (const auto& [name, change] : changes)
    if (change.outcome.error_code == 0)
      for (const auto& record : change.records)
        image.replay(record);
  return security::is_revoked({user, *mechanism}, image) && !has_other_administrator(context.environment, image, user);
}

class alter_credentials_operation final
    : public security_operation<wire::alter_user_scram_credentials_response,
                                &wire::alter_user_scram_credentials_response::results> {
public:
  void start(const operation_context& context, const wire::alter_user_scram_credentials_request& request) {
    std::map<std::string, user_alteration> users;
    for (const auto& deletion : request.deletions)
      users[deletion.name].add(deletion.name, scram_hash{deletion.mechanism});
    for (const auto& upsertion : request.upsertions)
      users[upsertion.name].upsert(upsertion);
    metadata::alter_security change;
    for (auto& [name, user] : users) {
      if (user.outcome.error_code == 0 && revokes_last_administrator(context, name, users))
        user.reject(wire::error_code::policy_violation,
                    "this would delete the credential that you are logged in with: first create another administrator");
      results().emplace_back(user.outcome).user = name;
      if (user.outcome.error_code == 0)
        change.credentials.insert(change.credentials.end(), user.records.begin(), user.records.end());
    }
    submit(context, std::move(change));
  }

private:
  void on_applied(const metadata::alter_security_reply& reply) override {
    for (auto& outcome : results())
      if (std::binary_search(reply.users_not_found.begin(), reply.users_not_found.end(), outcome.user))
        outcome = {outcome.user, wire::number(wire::error_code::resource_not_found), "the credential does not exist"};
  }
};

bool is_essential_user(const session_environment& environment, const std::string& name) {
  auto user = security::principal::of_user(name);
  auto* acls = environment.security ? environment.security->acls() : nullptr;
  return user.name == environment.principal.name || (acls && acls->is_super_user(user));
}

wire::scram_user_description describe_scram_user(const operation_context& context,
                                                 const std::vector<wire::scram_user_name>& mentions,
                                                 bool with_details) {
  const auto& [name, keys] = mentions.front();
  if (mentions.size() > 1)
    return {name, wire::number(wire::error_code::duplicate_resource), "the user appears twice in the request"};
  auto* credentials = context.view.image->security().users().find(name);
  if (!credentials)
    return {name, wire::number(wire::error_code::resource_not_found), "the user does not exist"};
  wire::scram_user_description user{name};
  for (const auto& [hash, credential] : *credentials)
    user.credential_infos.push_back({static_cast<std::int8_t>(hash), credential.iterations,
                                     with_details ? bytes::copy_of(credential.salt) : bytes{}});
  user.is_essential = with_details && is_essential_user(context.environment, name);
  if (auto mechanism = password_login_of(context.environment, name); mechanism && with_details)
    user.login_mechanism = security::name(*mechanism);
  user.keys_match = std::equal(keys.begin(), keys.end(), credentials->begin(), credentials->end(),
                               [](const bytes& key, const auto& stored) {
                                 return security::equal_in_constant_time(key.view(), stored.second.stored_key);
                               });
  return user;
}

} // namespace

result<operation_ptr> handle_describe_user_scram_credentials(const operation_context& context,
                                                             const wire::request_header& header, const bytes& body) {
  auto request = wire::decode<wire::describe_user_scram_credentials_request>(body, header.version);
  if (!request)
    return fail(std::move(request));
  const auto& image = context.view.image->security();
  std::map<std::string, std::vector<wire::scram_user_name>> mentions;
  if (request->users)
    for (const auto& user : *request->users)
      mentions[user.name].push_back(user);
  if (mentions.empty())
    image.users().for_each([&](const std::string& name, const auto&) { mentions[name].push_back({name}); });
  wire::describe_user_scram_credentials_response response;
  for (const auto& [name, named] : mentions)
    response.results.push_back(describe_scram_user(context, named, request->include_details));
  return answer(std::move(response));
}

result<operation_ptr> handle_alter_user_scram_credentials(const operation_context& context,
                                                          const wire::request_header& header, const bytes& body) {
  return begin<alter_credentials_operation, wire::alter_user_scram_credentials_request>(context, header, body);
}

result<operation_ptr> refuse_delegation_tokens(const operation_context& context, const wire::request_header& header,
                                               const bytes&) {
  auto is_anonymous = context.environment.principal.name == security::principal{}.name;
  auto code = wire::number(is_anonymous ? wire::error_code::delegation_token_request_not_allowed
                                        : wire::error_code::delegation_token_auth_disabled);
  switch (header.key) {
  case wire::api_key::create_delegation_token:
    return answer(wire::create_delegation_token_response{code});
  case wire::api_key::renew_delegation_token:
    return answer(wire::renew_delegation_token_response{{code, -1}});
  case wire::api_key::expire_delegation_token:
    return answer(wire::expire_delegation_token_response{{code, -1}});
  default:
    return answer(wire::describe_delegation_token_response{code});
  }
}

} // namespace troupe::kafka
