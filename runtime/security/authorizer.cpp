#include "runtime/security/authorizer.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/metadata/configs/config_option.hpp"
#include "runtime/net/ip_range.hpp"
#include "runtime/security/text.hpp"

namespace troupe::security {

namespace {

using metadata::security_image;

bool covers_operation(const acl_binding& acl, acl_operation wanted) {
  if (acl.operation == wanted || acl.operation == acl_operation::all)
    return true;
  if (acl.permission != acl_permission::allow) // a DENY implies nothing
    return false;
  using enum acl_operation;
  if (wanted == describe)
    return acl.operation == read || acl.operation == write || acl.operation == remove || acl.operation == alter;
  return wanted == describe_configs && acl.operation == alter_configs;
}

/// What the ACLs of the patterns seen so far say about one request.
struct acl_verdict {
  const principal& client;
  acl_operation operation;
  bool has_acls = false;
  bool allowed = false;
  bool denied = false;

  void add(const security_image::acls_by_principal* acls) {
    if (!acls)
      return;
    has_acls = true;
    add(*acls, client.name, true);
    add(*acls, "User:*", true);
    if (!client.alias.empty())
      add(*acls, client.alias, client.alias_grants);
  }

  void add(const security_image::acls_by_principal& acls, std::string_view name, bool grants) {
    if (auto* bindings = acls.find(name))
      for (const auto& acl : *bindings)
        if (covers_operation(acl, operation) && (acl.host == "*" || net::is_in_range(client.host, acl.host))) {
          allowed |= grants && acl.permission == acl_permission::allow;
          denied |= acl.permission != acl_permission::allow;
        }
  }
};

// The greatest pattern up to `name` either is a prefix of it, or shares with it every shorter prefix that can match.
void add_prefixed_acls(const security_image& image, acl_resource resource, std::string_view name,
                       acl_verdict& verdict) {
  while (!name.empty()) {
    auto [key, acls] = image.acls().floor(std::tuple{resource, acl_pattern::prefixed, name});
    if (!key || std::get<0>(*key) != resource || std::get<1>(*key) != acl_pattern::prefixed)
      return;
    const auto& prefix = std::get<2>(*key);
    auto shared = std::mismatch(name.begin(), name.end(), prefix.begin(), prefix.end()).first - name.begin();
    name = name.substr(0, static_cast<std::size_t>(shared));
    if (!name.empty() && name.size() == prefix.size()) {
      verdict.add(acls);
      name.remove_suffix(1);
    }
  }
}

} // namespace

result<std::set<std::string>> parse_super_users(std::string text) {
  for (std::size_t i = 0; i < text.size(); ++i)
    if (text[i] == ',' && strings::trim(std::string_view{text}.substr(i + 1)).starts_with(user_prefix))
      text[i] = ';';
  std::set<std::string> users;
  for (auto field : strings::split(text, ';')) {
    auto user = strings::trim(field);
    if (user.starts_with(user_prefix) && user != user_prefix)
      users.emplace(user);
    else if (!user.empty())
      return fail(errc::invalid_config, "'" + std::string{user} + "' must have the form User:NAME");
  }
  return users;
}

bool authorizer::allows(const security_image& image, const principal& client, acl_operation operation,
                        acl_resource resource, std::string_view name) const {
  if (is_super_user(client))
    return true;
  if (resource == acl_resource::cluster)
    name = cluster_resource_name;
  acl_verdict verdict{client, operation};
  for (auto literal : {name, std::string_view{"*"}})
    verdict.add(image.acls().find(std::tuple{resource, acl_pattern::literal, literal}));
  add_prefixed_acls(image, resource, name, verdict);
  return verdict.has_acls ? verdict.allowed && !verdict.denied : allow_if_no_acl_;
}

bool authorizer::allows_by_name(const security_image& image, const principal& client, acl_operation operation,
                                acl_resource resource, std::string_view name) {
  acl_verdict verdict{client, operation};
  verdict.add(image.acls().find(std::tuple{resource, acl_pattern::literal, name}));
  return verdict.allowed && !verdict.denied;
}

bool authorizer::has_administrator(const security_image& image) const {
  auto may_alter = [&](const principal& client) {
    return allows(image, client, acl_operation::alter, acl_resource::cluster, {});
  };
  return has_super_users() || may_alter({})
         || std::ranges::any_of(image.find_acls({acl_resource::cluster}), [&](const acl_binding& acl) {
              return may_alter({acl.principal, acl.host.substr(0, acl.host.find('/'))});
            });
}

// The suffix turns a prefix into a name that only this and shorter prefixes match.
bool authorizer::allows_some(const security_image& image, const principal& client, acl_operation operation,
                             acl_resource resource) const {
  const std::string suffix = "\xff";
  auto found = allows(image, client, operation, resource, suffix);
  if (!found)
    image.acls().for_each([&](const security_image::acl_key& key, const security_image::acls_by_principal& acls) {
      const auto& [type, pattern, name] = key;
      if (found || type != resource)
        return;
      acl_verdict own{client, operation};
      own.add(&acls);
      found =
          own.allowed && allows(image, client, operation, type, pattern == acl_pattern::literal ? name : name + suffix);
    });
  return found;
}

} // namespace troupe::security
