#include "runtime/metadata/declarations.hpp"

#include "runtime/base/strings.hpp"

namespace troupe::metadata {

std::optional<acl_binding> declared_acl(std::string_view entry) {
  const auto prefix = declared_entry("acl", "");
  if (!entry.starts_with(prefix))
    return std::nullopt;
  auto rest = entry.substr(prefix.size());
  auto next_field = [&rest] {
    const auto field = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(field.size() + 1, rest.size()));
    return field;
  };
  auto next_code = [&] { return strings::to_number<std::int8_t>(next_field()).value_or(0); };
  acl_binding acl;
  acl.resource = static_cast<acl_resource>(next_code());
  acl.pattern = static_cast<acl_pattern>(next_code());
  acl.operation = static_cast<acl_operation>(next_code());
  acl.permission = static_cast<acl_permission>(next_code());
  acl.principal = next_field();
  acl.host = next_field();
  acl.name = rest;
  if (declared_entry(acl) != entry)
    return std::nullopt;
  return acl;
}

void declaration_table::set_owners(const std::string& entry, owner_set owners) {
  static const owner_set none;
  const auto* known = find(entry);
  const auto& before = known != nullptr ? *known : none;
  decltype(grants_)::editor grants{grants_};
  for (const auto& owner : before)
    if (!owners.contains(owner))
      grants.erase({owner, entry});
  for (const auto& owner : owners)
    if (owner.starts_with(actor_owner_prefix) && !before.contains(owner))
      grants.set({owner, entry}, true);
  editor entries{*this};
  if (owners.empty())
    entries.erase(entry);
  else
    entries.set(entry, std::move(owners));
}

std::vector<std::string> declaration_table::grants_of(std::string_view actor) const {
  const auto owner = actor_owner(actor);
  std::vector<std::string> entries;
  grants_.for_each_from(std::pair{owner, std::string{}}, [&](const auto& grant, bool /*present*/) {
    if (grant.first == owner)
      entries.push_back(grant.second);
    return grant.first == owner;
  });
  return entries;
}

} // namespace troupe::metadata
