// Which topology files declare a resource, and which actors an ACL is granted to. Since metadata.version 16.
//
// An entry is a kind of resource and a name: "topic orders". ACLs and quotas are named as in deleted_names.hpp.
// An owner is "file NAME" or "actor NAME". An entry may be recorded before its resource exists, and loses all its
// owners when the resource is deleted. A resource without an entry was created by hand.
#pragma once

#include "runtime/metadata/deleted_names.hpp"
#include "runtime/metadata/persistent_map.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::metadata {

constexpr std::size_t declared_entries_max = 2'000'000;
/// Of one entry. An ACL may be granted to every actor of a cluster.
constexpr std::size_t entry_owners_max = 2'000;
/// Of an entry or an owner.
constexpr std::size_t declaration_text_max_bytes = 8'192;

constexpr std::string_view file_owner_prefix = "file ";
constexpr std::string_view actor_owner_prefix = "actor ";
/// Never recorded here: DescribeConfigs adds such an owner to the ACLs that a cluster link maintains.
constexpr std::string_view link_owner_prefix = "link ";

inline std::string declared_entry(std::string_view kind, std::string_view name) {
  return std::string{kind}.append(" ").append(name);
}
inline std::string declared_entry(const acl_binding& acl) { return declared_entry("acl", deletion_name(acl)); }
/// The inverse. Nothing for any other entry.
std::optional<acl_binding> declared_acl(std::string_view entry);
/// Recorded for each ACL that a link has created, once the link is promoted or deleted. Its owner is "cluster ID", the
/// source. Such an ACL was not created by hand, so a failback to that cluster or an actor's grant takes it over.
inline std::string copied_acl_entry(const acl_binding& acl) { return declared_entry("copied-acl", deletion_name(acl)); }
inline std::string cluster_owner(std::string_view id) { return std::string{"cluster "}.append(id); }
inline std::string file_owner(std::string_view name) { return std::string{file_owner_prefix}.append(name); }
inline std::string actor_owner(std::string_view name) { return std::string{actor_owner_prefix}.append(name); }

using owner_set = std::set<std::string>;
using owners_by_entry = std::map<std::string, owner_set>;

/// Copies share their storage. No set of owners is empty.
class declaration_table : public persistent_map<std::string, owner_set> {
public:
  /// Without owners, it removes the entry.
  void set_owners(const std::string& entry, owner_set owners);
  /// The entries that an actor owns, in order. The cost follows their number.
  std::vector<std::string> grants_of(std::string_view actor) const;

private:
  persistent_map<std::pair<std::string, std::string>, bool> grants_; ///< by the actor's owner and the entry
};

} // namespace troupe::metadata
