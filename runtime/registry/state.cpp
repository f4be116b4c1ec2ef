#include "runtime/registry/state.hpp"

#include "runtime/base/text.hpp"

#include <algorithm>

namespace troupe::registry {

namespace {

/// Visits the entries of an index whose key starts with `first`.
template <class Index, class First>
void visit_equal(const Index& index, const First& first, const registry_state::visitor& visit) {
  index.for_each_from(std::tuple{first, std::string_view{}, 0}, [&](const auto& key, const auto& version) {
    return std::get<0>(key) == first && visit(*version);
  });
}

/// Confluent's registry lets an import reuse the id of a soft-deleted schema, so a live version takes precedence.
template <class Index, class First>
const stored_version* preferably_live(const Index& index, const First& first) {
  const stored_version* found = nullptr;
  visit_equal(index, first, [&](const stored_version& version) {
    found = &version;
    return version.is_deleted;
  });
  return found;
}

} // namespace

const stored_version* registry_state::find(std::string_view subject, std::int32_t version) const {
  const auto* found = versions_.find(std::tuple{subject, version});
  return found ? found->get() : nullptr;
}

std::vector<const stored_version*> registry_state::versions_of(std::string_view subject) const {
  std::vector<const stored_version*> all;
  for_each_with_prefix(subject, [&](const stored_version& version) {
    if (version.subject == subject)
      all.push_back(&version);
    return version.subject == subject;
  });
  return all;
}

const stored_version* registry_state::latest(std::string_view subject, bool with_deleted) const {
  for (std::int32_t up_to = INT32_MAX;;) {
    const auto* found = versions_.floor(std::tuple{subject, up_to}).second;
    if (!found || (*found)->subject != subject)
      return nullptr;
    if (with_deleted || !(*found)->is_deleted)
      return found->get();
    up_to = (*found)->version - 1;
  }
}

const stored_version* registry_state::find_id(std::int32_t id) const { return preferably_live(by_id_, id); }

const stored_version* registry_state::find_guid(const digest& guid) const { return preferably_live(by_guid_, guid); }

void registry_state::for_each_with_prefix(std::string_view subject_prefix, const visitor& visit) const {
  versions_.for_each_from(std::tuple{subject_prefix, 0}, [&](const auto&, const auto& version) {
    return version->subject.starts_with(subject_prefix) && visit(*version);
  });
}

void registry_state::for_each_with_id(std::int32_t id, const visitor& visit) const { visit_equal(by_id_, id, visit); }

void registry_state::for_each_with_search_key(const digest& key, const visitor& visit) const {
  visit_equal(by_search_key_, key, visit);
}

void registry_state::for_each_referrer(const stored_version& target, const visitor& visit) const {
  const std::tuple first{std::string_view{target.subject}, target.version, std::string_view{}, 0};
  by_reference_.for_each_from(first, [&](const auto& key, const auto& version) {
    return std::get<0>(key) == target.subject && std::get<1>(key) == target.version && visit(*version);
  });
}

stored_config registry_state::effective_config(std::string_view scope) const {
  stored_config config{schema::compatibility::backward, {}, false, {}};
  for (const auto* set : {config_of(global_scope), config_of(scope)})
    if (set)
      config = {set->level ? set->level : config.level, set->normalize ? set->normalize : config.normalize,
                set->has_rules || config.has_rules, set->unknown_fields};
  return config;
}

std::string_view registry_state::effective_mode(std::string_view scope) const {
  const auto* global = mode_of(global_scope);
  if (const auto* own = mode_of(scope); own && !(global && *global == read_only_override_mode))
    return *own;
  return global ? *global : read_write_mode;
}

std::set<std::string> registry_state::spellings_of(const record_key& key) const {
  auto usual = encode_key(key);
  const auto* others = other_spellings_.find(usual);
  auto all = others ? *others : std::set<std::string>{};
  all.insert(std::move(usual));
  return all;
}

result<void> state_editor::replay(std::string_view key, std::optional<std::string_view> value) {
  auto apply = [&](const record_key& decoded) -> result<void> {
    note_spelling(decoded, key, !value);
    if (value)
      return put(decoded, *value);
    remove(decoded);
    return {};
  };
  return decode_key(key).and_then(apply).transform_error([&](const error& why) {
    return error{why.code, printable(key.substr(0, 200)) + ": " + why.detail};
  });
}

void state_editor::note_spelling(const record_key& key, std::string_view spelling, bool is_tombstone) {
  auto usual = encode_key(key);
  if (spelling == usual)
    return;
  const auto* known = state_.other_spellings_.find(usual);
  auto others = known ? *known : std::set<std::string>{};
  if (is_tombstone)
    others.erase(std::string{spelling});
  else
    others.emplace(spelling);
  if (others.empty())
    other_spellings_.erase(usual);
  else
    other_spellings_.set(usual, std::move(others));
}

result<void> state_editor::put(const record_key& key, std::string_view value) {
  switch (key.type) {
  case record_type::schema:
    return decode_version(key, value).transform([&](stored_version version) { put_version(std::move(version)); });
  case record_type::config:
    return decode_config(value).transform([&](stored_config config) { configs_.set(key.subject, std::move(config)); });
  case record_type::mode:
    return decode_mode(value).transform([&](std::string mode) { modes_.set(key.subject, std::move(mode)); });
  case record_type::delete_subject:
    return decode_subject_deletion(value).transform([&](std::int32_t last) { delete_subject(key.subject, last); });
  case record_type::noop:
    if (key.subject == highest_id_subject)
      return decode_highest_id(value).transform(
          [&](auto id) { state_.highest_id_ = std::max(state_.highest_id_, id); });
    break;
  case record_type::clear_subject: // see preferably_live()
    break;
  }
  return {};
}

void state_editor::remove(const record_key& key) {
  if (key.type == record_type::schema)
    remove_version(key.subject, key.version);
  else if (key.type == record_type::config)
    configs_.erase(key.subject);
  else if (key.type == record_type::mode)
    modes_.erase(key.subject);
}

void state_editor::put_version(stored_version version) {
  remove_version(version.subject, version.version);
  if (version.id > state_.highest_id_)
    state_.highest_id_ = version.id;
  else if (const auto* before = state_.find_id(version.id); before && before->content->guid != version.content->guid)
    ++state_.removals_;
  auto one = std::make_shared<const stored_version>(std::move(version));
  versions_.set({one->subject, one->version}, one);
  by_id_.set({one->id, one->subject, one->version}, one);
  by_guid_.set({one->content->guid, one->subject, one->version}, one);
  by_search_key_.set({one->content->search_key, one->subject, one->version}, one);
  for (const auto& reference : one->content->references)
    by_reference_.set({reference.subject, reference.version, one->subject, one->version}, one);
}

void state_editor::remove_version(std::string_view subject, std::int32_t version) {
  const auto* found = state_.versions_.find(std::tuple{subject, version});
  if (!found)
    return;
  auto one = *found; // keeps the keys valid
  ++state_.removals_;
  versions_.erase({one->subject, one->version});
  by_id_.erase({one->id, one->subject, one->version});
  by_guid_.erase({one->content->guid, one->subject, one->version});
  by_search_key_.erase({one->content->search_key, one->subject, one->version});
  for (const auto& reference : one->content->references)
    by_reference_.erase({reference.subject, reference.version, one->subject, one->version});
}

void state_editor::delete_subject(const std::string& subject, std::int32_t last_version) {
  for (const auto* version : state_.versions_of(subject))
    if (version->version <= last_version && !version->is_deleted)
      put_version({subject, version->version, version->id, true, version->content});
}

} // namespace troupe::registry
