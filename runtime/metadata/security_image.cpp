#include "runtime/metadata/security_image.hpp"

#include "runtime/metadata/records.hpp"

namespace troupe::metadata {

namespace {

/// Changes a copy of the collection under `key`, and drops the key when the collection is empty.
template <class Key, class Collection, class Change>
void edit_collection(persistent_map<Key, Collection>& map, const Key& key, Change change) {
  auto* known = map.find(key);
  auto collection = known ? *known : Collection{};
  change(collection);
  typename persistent_map<Key, Collection>::editor editor{map};
  if (collection.empty())
    editor.erase(key);
  else
    editor.set(key, std::move(collection));
}

template <class Map, class Key, class Value>
void assign_or_erase(Map& map, Key key, const std::optional<Value>& value) {
  if (value)
    map[key] = *value;
  else
    map.erase(key);
}

bool selects_pattern(const acl_filter& filter, const security_image::acl_key& key) {
  const auto& [resource, pattern, name] = key;
  if (filter.resource != acl_resource::any && filter.resource != resource)
    return false;
  if (filter.pattern != acl_pattern::match)
    return (filter.pattern == acl_pattern::any || filter.pattern == pattern) && (!filter.name || filter.name == name);
  if (!filter.name)
    return true;
  return pattern == acl_pattern::prefixed ? filter.name->starts_with(name) : name == "*" || filter.name == name;
}

bool selects_entry(const acl_filter& filter, const acl_binding& acl) {
  return (!filter.principal || filter.principal == acl.principal) && (!filter.host || filter.host == acl.host)
         && (filter.operation == acl_operation::any || filter.operation == acl.operation)
         && (filter.permission == acl_permission::any || filter.permission == acl.permission);
}

} // namespace

std::vector<acl_binding> security_image::find_acls(const acl_filter& filter) const {
  std::vector<acl_binding> found;
  auto collect = [&](const std::string&, const std::vector<acl_binding>& bindings) {
    for (const auto& acl : bindings)
      if (selects_entry(filter, acl))
        found.push_back(acl);
  };
  if (filter.name && filter.resource > acl_resource::any && filter.pattern > acl_pattern::match) {
    if (auto* exact = acls_.find(acl_key{filter.resource, filter.pattern, *filter.name}))
      exact->for_each(collect);
    return found;
  }
  acls_.for_each([&](const acl_key& key, const acls_by_principal& principals) {
    if (selects_pattern(filter, key))
      principals.for_each(collect);
  });
  return found;
}

const scram_credential* security_image::find_credential(std::string_view user, scram_hash hash) const {
  auto* credentials = users_.find(user);
  return credentials && credentials->contains(hash) ? &credentials->at(hash) : nullptr;
}

void security_image::replay(const acl_record& change) {
  const auto& acl = change.binding;
  edit_collection(acls_, acl_key{acl.resource, acl.pattern, acl.name}, [&](acls_by_principal& principals) {
    edit_collection(principals, acl.principal, [&](std::vector<acl_binding>& bindings) {
      acl_count_ -= std::erase(bindings, acl);
      if (!change.present)
        return;
      bindings.insert(std::lower_bound(bindings.begin(), bindings.end(), acl), acl);
      ++acl_count_;
    });
  });
}

void security_image::replay(const credential_record& change) {
  had_users_ = true;
  edit_collection(users_, change.user, [&](auto& known) { assign_or_erase(known, change.hash, change.credential); });
}

void security_image::replay(const quota_record& change) {
  edit_collection(quotas_, change.entity, [&](auto& known) { assign_or_erase(known, change.type, change.value); });
}

std::vector<record> security_image::snapshot() const {
  std::vector<record> records;
  for (auto& acl : find_acls({}))
    records.emplace_back(acl_record{std::move(acl)});
  if (had_users_ && users_.empty())
    records.emplace_back(credential_record{}); // removes nothing, but preserves had_users()
  users_.for_each([&](const std::string& user, const user_credentials& credentials) {
    for (const auto& [hash, credential] : credentials)
      records.emplace_back(credential_record{user, hash, credential});
  });
  quotas_.for_each([&](const quota_entity& entity, const quota_values& values) {
    for (const auto& [type, value] : values)
      records.emplace_back(quota_record{entity, type, value});
  });
  return records;
}

} // namespace troupe::metadata
