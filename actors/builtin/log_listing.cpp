#include "actors/builtin/log_listing.hpp"

#include "actors/builtin/log_names.hpp"
#include "runtime/base/file_format.hpp"

#include <algorithm>
#include <utility>

#include <fcntl.h>

namespace troupe::builtin {

namespace {

/// Unlike canonical(), it also resolves a link whose target is missing, as it is during a rotation.
std::filesystem::path final_link_target(std::filesystem::path path) {
  constexpr auto links_max = 40;
  for (auto links = 0; links < links_max && is_symlink(path); ++links)
    path = weakly_canonical(path.parent_path() / read_symlink(path));
  return path;
}

/// Whether the name goes on after the stem with something other than a letter or a digit, in the same directory.
bool continues_stem(const std::string& name, const std::string& stem) {
  return name.find('/', stem.size()) == name.npos && std::isalnum(static_cast<unsigned char>(name[stem.size()])) == 0;
}

} // namespace

file_stamp file_stamp::of(const struct stat& status) {
  return {status.st_dev, status.st_ino, status.st_size, status.st_mtim.tv_sec * 1'000'000'000 + status.st_mtim.tv_nsec,
          status.st_mode};
}

void log_listing::follow_base() try {
  if (base_.is_current())
    return;
  const auto former = std::exchange(base_, base_.reopened());
  former_base_ = read_symlink(former.directory().descriptor_path());
} catch (const std::runtime_error& cause) {
  report("the directory " + base_.written_directory().string() + " can no longer be followed: " + cause.what());
}

void log_listing::refresh() {
  look_again();
  previous_problems_ = std::exchange(problems_, {});
  follow_base();
  directories_.clear();
  files_.clear();
  names_.clear();
  claimed_.clear();
  matches_.clear();
  targets_.clear();
  matched_directories_.clear();
  match_directory("", "");
  while (!unfollowed_links_.empty()) // last, so that a file which also matches without a link keeps that name
    follow_link(unfollowed_links_.extract(unfollowed_links_.begin()).value());
}

const log_listing::directory& log_listing::add_directory(const std::string& name) {
  if (directories_.contains(name))
    return directories_.at(name);
  auto& added = directories_.emplace(name, directory{stamp_now(name)}).first->second;
  for (const auto& entry :
       std::filesystem::directory_iterator{base_.directory().descriptor_path() / name, added.error}) {
    options_.on_progress();
    auto child = name + entry.path().filename().string();
    if (auto stamp = stamp_now(child); S_ISDIR(stamp.mode)) {
      added.children.push_back(child + '/');
    } else if (S_ISLNK(stamp.mode)) {
      added.links.push_back(child);
    } else if (stamp.mode != 0) {
      files_[child] = stamp;
      names_[stamp.inode].push_back(child);
    }
  }
  options_.on_progress();
  return added;
}

const log_listing::directory& log_listing::add_required_directory(const std::string& name) {
  const auto& added = add_directory(name);
  if (added.error == std::errc::permission_denied)
    report("cannot list " + path_of(name) + ": " + added.error.message());
  else if (added.error && added.error != std::errc::no_such_file_or_directory) // its files must not count as deleted
    throw std::system_error{added.error, "cannot list " + path_of(name)};
  return added;
}

void log_listing::match_directory(const std::string& path, const std::string& name) {
  if (!matched_directories_.insert(name).second && pattern_.find("**") != pattern_.npos)
    return; // links can form a cycle
  targets_[path] = name;
  const auto& listed = add_required_directory(name);
  auto path_to = [&](const std::string& child) { return path + child.substr(name.size()); };
  for (auto file = files_.lower_bound(name); file != files_.end() && file->first.starts_with(name); ++file)
    if (directory_of(file->first) == name && includes(path_to(file->first)))
      matches_.emplace(file->first, path_to(file->first));
  for (const auto& link : listed.links)
    unfollowed_links_.insert(path_to(link));
  for (const auto& child : listed.children)
    if (includes_directory(path_to(child)))
      match_directory(path_to(child), child);
}

void log_listing::follow_link(const std::string& path) {
  std::error_code ignored;
  std::filesystem::path target = path_of(file_of(path));
  const auto leads_to_directory = is_directory(target, ignored);
  if (leads_to_directory ? !includes_directory(path + '/') : !includes(path))
    return;
  try {
    target = final_link_target(target);
    if (leads_to_directory)
      target /= "*";
    locate(target);
  } catch (const std::runtime_error& cause) {
    return report(path_of(path) + " is a symbolic link that cannot be followed: " + cause.what());
  }
  const auto name = target.lexically_relative(base_.directory().path()).string();
  if (leads_to_directory)
    return match_directory(path + '/', directory_of(name));
  targets_[path] = name;
  add_required_directory(directory_of(name));
  if (files_.contains(name))
    matches_.emplace(name, path);
}

file_location log_listing::locate(const std::filesystem::path& file) const {
  return {options_.allowed.empty() ? std::vector{base_.directory().path()} : options_.allowed, file};
}

bool log_listing::is_excluded_by(const std::string& exclusion, const std::string& log) const {
  return matches_exclusion(exclusion, (base_.written_directory() / log).lexically_normal().string());
}

bool log_listing::includes(const std::string& log) const {
  return matches_pattern(pattern_, log)
         && std::ranges::none_of(options_.exclusions, [&](const std::string& one) { return is_excluded_by(one, log); });
}

bool log_listing::includes_directory(const std::string& path) const {
  return matches_pattern(pattern_, path) && std::ranges::none_of(options_.exclusions, [&](const std::string& one) {
           return one.ends_with("/**") && is_excluded_by(one, path + '*');
         });
}

std::optional<std::int64_t> log_listing::skip_before_ns(const std::string& log) const {
  const auto& former = options_.former_exclusions;
  const auto is_new =
      !former || std::ranges::any_of(*former, [&](const std::string& one) { return is_excluded_by(one, log); });
  return is_new ? options_.skip_before_ns : std::nullopt;
}

std::string log_listing::linked_path_of(const std::string& log, const std::string& file) const {
  const auto is_linked = (base_.written_directory() / log).lexically_normal() != path_of(file_of(log));
  const auto is_moved = file != log && file_name_of(file) == file_name_of(log);
  return is_linked || is_moved ? path_of(file) : "";
}

std::string log_listing::file_of(const std::string& log) const {
  for (const auto& start : {log, directory_of(log)})
    if (const auto target = targets_.find(start); target != targets_.end())
      return target->second + log.substr(start.size());
  return log;
}

std::string log_listing::path_of(const std::string& name) const {
  return (std::filesystem::path{base_.directory().path()} / name).lexically_normal();
}

void log_listing::add_directories_beside(const std::string& log) {
  if (auto own = directories_.find(directory_of(log)); own != directories_.end())
    for (const auto& child : own->second.children)
      add_directory(child);
}

void log_listing::add_former_directories(const std::string& log, const std::string& linked_path) {
  for (const auto& file : {std::filesystem::path{linked_path}, former_base_ / log}) {
    try {
      if (!file.is_absolute())
        continue;
      const auto found = std::filesystem::path{locate(file).directory().path()} / "*";
      add_directory(directory_of(found.lexically_relative(base_.directory().path()).string()));
    } catch (const std::runtime_error&) {
      continue; // the directory is gone or no longer allowed, so the file counts as deleted
    }
  }
}

bool log_listing::is_current() const {
  // While the path names no directory that may be read, each check looks for one.
  return base_.is_current() && std::ranges::all_of(directories_, [&](const auto& one) {
           return stamp_now(one.first) == one.second.stamp;
         });
}

const std::set<std::string>& log_listing::later_names_in(const std::string& name) {
  const auto [names, is_new] = later_names_.try_emplace(name);
  if (std::error_code ignored; is_new)
    for (const auto& entry : std::filesystem::directory_iterator{base_.directory().descriptor_path() / name, ignored})
      names->second.insert(name + entry.path().filename().string());
  return names->second;
}

bool log_listing::have_relatives_changed(const std::string& log) {
  for (const auto& directory : directories_of(log)) {
    const auto stem = directory + std::string{stem_of(log)};
    const auto& later = later_names_in(directory);
    for (auto name = later.lower_bound(stem); name != later.end() && name->starts_with(stem); ++name)
      if (continues_stem(*name, stem) && !files_.contains(*name))
        if (const auto mode = stamp_now(*name).mode; mode == 0 || S_ISREG(mode))
          return true;
    for (auto file = files_.lower_bound(stem); file != files_.end() && file->first.starts_with(stem); ++file)
      if (const auto inode = file->second.inode; continues_stem(file->first, stem))
        for (const auto& name : names_.at(inode)) // another log may have claimed the inode's previous file
          if (stamp_now(name).inode != inode)
            return true;
  }
  return false;
}

std::vector<std::string> log_listing::names_of(std::uint64_t inode) const {
  return names_.contains(inode) ? names_.at(inode) : std::vector<std::string>{};
}

std::vector<std::string> log_listing::directories_of(const std::string& log) const {
  const auto own = directory_of(log);
  auto names = directories_.contains(own) ? directories_.at(own).children : std::vector<std::string>{};
  names.push_back(own);
  std::erase_if(names, [&](const std::string& name) { return !directories_.contains(name); });
  return names;
}

std::vector<std::string> log_listing::relatives_of(const std::string& log) const {
  std::vector<std::string> found;
  for (auto& prefix : directories_of(log)) {
    prefix += stem_of(log);
    for (auto at = files_.lower_bound(prefix); at != files_.end() && at->first.starts_with(prefix); ++at)
      if (const auto& [name, stamp] = *at; S_ISREG(stamp.mode) && continues_stem(name, prefix) && is_unclaimed(name))
        found.push_back(name);
  }
  return found;
}

bool log_listing::is_unclaimed(const std::string& name) const {
  auto found = files_.find(name);
  return found != files_.end() && !claimed_.contains({found->second.device, found->second.inode});
}

file_stamp log_listing::stamp_now(const std::string& name) const {
  struct stat status {};
  const auto is_found =
      ::fstatat(base_.directory().descriptor(), name.c_str(), &status, AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH) == 0;
  return is_found ? file_stamp::of(status) : file_stamp{};
}

user_file log_listing::open(const std::string& name) const {
  auto file = !files_.contains(name)    ? std::nullopt
              : name.starts_with("../") ? locate(path_of(name)).open(std::string{file_name_of(name)}, O_RDONLY)
                                        : base_.open(name, O_RDONLY);
  if (!file || file->status().st_ino != files_.at(name).inode)
    throw outdated_listing{};
  if (compressor_of(file->read(0, 3)) == "gzip")
    file->unpack(options_.on_progress);
  options_.on_progress();
  return std::move(*file);
}

void log_listing::report(const std::string& problem) {
  if (problems_.insert(problem).second && !previous_problems_.contains(problem))
    options_.warn(problem);
}

void log_listing::report_gap(const std::string& file, const std::string& cause) {
  last_gap_ = "lines of " + path_of(file) + " may be missing: " + cause;
  options_.warn(last_gap_);
}

} // namespace troupe::builtin
