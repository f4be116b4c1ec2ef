#include "runtime/topology/file_ownership.hpp"

#include <algorithm>

namespace troupe::topology {

namespace {

metadata::owners_by_entry owners_missing_from(const metadata::owners_by_entry& other,
                                              const metadata::owners_by_entry& table) {
  metadata::owners_by_entry missing;
  for (const auto& [entry, owners] : table) {
    const auto found = other.find(entry);
    for (const auto& owner : owners)
      if (found == other.end() || !found->second.contains(owner))
        missing[entry].insert(owner);
  }
  return missing;
}

/// False for a file with a name, which cannot have a slash.
bool has_base_name_of(const std::string& absolute_path, const std::string& owner) {
  return owner.ends_with(absolute_path.substr(absolute_path.rfind('/')));
}

} // namespace

const std::string& file_identity::recorded_name() const {
  if (!name.empty())
    return name;
  return repository_path.empty() ? path : repository_path;
}

file_ownership::file_ownership(metadata::owners_by_entry recorded, const file_identity& file,
                               std::set<std::string> declared)
    : is_recorded_(true), declared_(std::move(declared)), recorded_(std::move(recorded)), planned_(recorded_) {
  if (!file.recorded_name().empty())
    owner_ = metadata::file_owner(file.recorded_name());
  own_paths_ = {metadata::file_owner(file.path), metadata::file_owner(file.repository_path)};
  is_new_ = entries_of(owner_).empty();
}

file_ownership file_ownership::for_apply(metadata::owners_by_entry recorded, const file_identity& file,
                                         std::set<std::string> declared) {
  file_ownership made{std::move(recorded), file, std::move(declared)};
  if (made.owner_.empty())
    return made;
  for (const auto& name : {file.former_name, file.path, file.repository_path})
    made.take_over(name);
  if (file.name.empty())
    made.find_namesakes(file.path);
  for (const auto& entry : made.declared_)
    made.add(entry, made.owner_);
  return made;
}

file_ownership file_ownership::for_startup(metadata::owners_by_entry recorded, const file_identity& file,
                                           std::set<std::string> declared) {
  file_ownership made{std::move(recorded), file, std::move(declared)};
  for (const auto& entry : made.declared_)
    if (!made.owner_.empty())
      made.add(entry, made.owner_);
  return made;
}

void file_ownership::take_over(const std::string& name) {
  const auto former = metadata::file_owner(name);
  const auto entries = entries_of(former);
  if (former == owner_ || entries.empty())
    return;
  for (const auto& entry : entries) {
    release(entry, former);
    add(entry, owner_);
  }
  predecessors_.push_back(name);
  is_new_ = false;
}

void file_ownership::find_namesakes(const std::string& path) {
  std::set<std::string> paths;
  for (const auto& entry : declared_)
    for (const auto& other : owners_of(entry))
      if (other != owner_ && has_base_name_of(path, other))
        paths.insert(other.substr(metadata::file_owner_prefix.size()));
  namesakes_.assign(paths.begin(), paths.end());
}

bool file_ownership::lacks_entry_of(const std::string& other) const {
  return !std::ranges::includes(declared_, entries_of(metadata::file_owner(other)));
}

const metadata::owner_set& file_ownership::owners_of(const std::string& entry) const {
  static const metadata::owner_set none;
  const auto found = planned_.find(entry);
  return found == planned_.end() ? none : found->second;
}

std::vector<std::string> file_ownership::other_files(const std::string& entry) const {
  std::vector<std::string> names;
  for (const auto& other : owners_of(entry))
    if (other != owner_ && !own_paths_.contains(other) && other.starts_with(metadata::file_owner_prefix))
      names.push_back(other.substr(metadata::file_owner_prefix.size()));
  return names;
}

std::set<std::string> file_ownership::declared_by_others(std::string_view kind) const {
  const auto prefix = metadata::declared_entry(kind, "");
  std::set<std::string> names;
  for (const auto& [entry, owners] : planned_)
    if (entry.starts_with(prefix) && has_other_file(entry))
      names.insert(entry.substr(prefix.size()));
  return names;
}

std::set<std::string> file_ownership::entries_of(const std::string& owner) const {
  std::set<std::string> entries;
  for (const auto& [entry, owners] : planned_)
    if (owners.contains(owner))
      entries.insert(entry);
  return entries;
}

bool file_ownership::has_dropped(const std::string& entry) const {
  return !declared_.contains(entry) && owners_of(entry).contains(owner_);
}

std::set<std::string> file_ownership::dropped(std::string_view kind) const {
  const auto prefix = metadata::declared_entry(kind, "");
  std::set<std::string> names;
  for (const auto& [entry, owners] : planned_)
    if (entry.starts_with(prefix) && owners.size() == 1 && has_dropped(entry))
      names.insert(entry.substr(prefix.size()));
  return names;
}

void file_ownership::add(const std::string& entry, const std::string& owner) {
  if (is_recorded_)
    planned_[entry].insert(owner);
}

void file_ownership::release(const std::string& entry, const std::string& owner) {
  if (const auto found = planned_.find(entry); found != planned_.end())
    found->second.erase(owner);
}

std::set<std::string> file_ownership::release_shared() {
  std::set<std::string> released;
  for (auto& [entry, owners] : planned_)
    if (owners.size() > 1 && has_dropped(entry)) {
      owners.erase(owner_);
      released.insert(entry);
    }
  return released;
}

metadata::owners_by_entry file_ownership::additions() const { return owners_missing_from(recorded_, planned_); }

metadata::owners_by_entry file_ownership::removals() const { return owners_missing_from(planned_, recorded_); }

} // namespace troupe::topology
