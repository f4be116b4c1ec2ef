// The state that _schemas holds. A copy costs nothing and never changes, so any thread may read one while the shard
// moves on. Replaying parses no schema.
#pragma once

#include "runtime/metadata/persistent_map.hpp"
#include "runtime/registry/records.hpp"

#include <functional>
#include <set>
#include <tuple>

namespace troupe::registry {

/// Pointers and references that it returns are valid as long as it is not edited.
class registry_state {
public:
  /// Returns false to stop.
  using visitor = std::function<bool(const stored_version&)>;

  // These include soft-deleted versions.
  const stored_version* find(std::string_view subject, std::int32_t version) const;
  /// Oldest first.
  std::vector<const stored_version*> versions_of(std::string_view subject) const;
  /// A version with that id, a live one if there is any.
  const stored_version* find_id(std::int32_t id) const;
  const stored_version* find_guid(const digest& guid) const;
  /// Each is in the order of subject and version.
  void for_each_with_prefix(std::string_view subject_prefix, const visitor& visit) const;
  void for_each_with_id(std::int32_t id, const visitor& visit) const;
  void for_each_with_search_key(const digest& key, const visitor& visit) const;
  void for_each_referrer(const stored_version& target, const visitor& visit) const;

  /// The latest version, or null.
  const stored_version* latest(std::string_view subject, bool with_deleted = false) const;

  /// What is set for exactly this subject or for global_scope; null if nothing is.
  const stored_config* config_of(std::string_view scope) const { return configs_.find(scope); }
  const std::string* mode_of(std::string_view scope) const { return modes_.find(scope); }
  /// With the global values and the defaults filled in.
  stored_config effective_config(std::string_view scope) const;
  std::string_view effective_mode(std::string_view scope) const;

  /// Every spelling of the key that the log may still hold. Deleting a record takes a tombstone for each.
  std::set<std::string> spellings_of(const record_key& key) const;
  /// Also of versions that were deleted permanently.
  std::int32_t highest_id() const { return highest_id_; }
  std::size_t version_count() const { return versions_.size(); }
  /// Grows whenever an id may have stopped resolving as it did.
  std::uint64_t removals() const { return removals_; }

private:
  friend class state_editor;

  /// The views in a key point into its value.
  template <class... Prefix>
  using index = metadata::persistent_map<std::tuple<Prefix..., std::string_view, std::int32_t>,
                                         std::shared_ptr<const stored_version>>;

  index<> versions_;
  index<std::int32_t> by_id_;
  index<digest> by_guid_;
  index<digest> by_search_key_;
  index<std::string_view, std::int32_t> by_reference_;
  metadata::persistent_map<std::string, stored_config> configs_;
  metadata::persistent_map<std::string, std::string> modes_;
  metadata::persistent_map<std::string, std::set<std::string>> other_spellings_;
  std::int32_t highest_id_ = 0;
  std::uint64_t removals_ = 0;
};

/// The only way to change a state, which must not be copied while its editor exists.
class state_editor {
public:
  explicit state_editor(registry_state& state) : state_(state) {}

  /// A record without a value is a tombstone. The errors are those of the decoders, and name the key.
  result<void> replay(std::string_view key, std::optional<std::string_view> value);

private:
  result<void> put(const record_key& key, std::string_view value);
  void remove(const record_key& key);
  void note_spelling(const record_key& key, std::string_view spelling, bool is_tombstone);
  void put_version(stored_version version);
  void remove_version(std::string_view subject, std::int32_t version);
  void delete_subject(const std::string& subject, std::int32_t last_version);

  registry_state& state_;
  decltype(state_.versions_)::editor versions_{state_.versions_};
  decltype(state_.by_id_)::editor by_id_{state_.by_id_};
  decltype(state_.by_guid_)::editor by_guid_{state_.by_guid_};
  decltype(state_.by_search_key_)::editor by_search_key_{state_.by_search_key_};
  decltype(state_.by_reference_)::editor by_reference_{state_.by_reference_};
  decltype(state_.configs_)::editor configs_{state_.configs_};
  decltype(state_.modes_)::editor modes_{state_.modes_};
  decltype(state_.other_spellings_)::editor other_spellings_{state_.other_spellings_};
};

} // namespace troupe::registry
