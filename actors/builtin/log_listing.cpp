#include "actors/builtin/log_listing.hpp"

#include "actors/builtin/log_names.hpp"
#include "runtime/base/file_format.hpp"

#include <algorithm>
#include <utility>

#include <fcntl.h>

namespace troupe::builtin {

file_stamp file_stamp::of(const struct stat& status) {
  return {status.st_dev, status.st_ino, status.st_size, status.st_mtim.tv_sec * 1'000'000'000 + status.st_mtim.tv_nsec,
          status.st_mode};
}

void log_listing::refresh(bool tolerates_changes) {
  if (base_.directory().status().st_nlink == 0)
    throw std::runtime_error{"the directory " + path_of("") + " was deleted"};
  tolerates_changes_ = tolerates_changes;
  previous_problems_ = std::exchange(problems_, {});
  directories_.clear();
  files_.clear();
  names_.clear();
  claimed_.clear();
  add_directory("");
}

void log_listing::add_directory(const std::string& name) {
  if (directories_.contains(name))
    return;
  auto& children = directories_.emplace(name, directory{stamp_now(name)}).first->second.children;
  std::error_code problem;
  for (const auto& entry : std::filesystem::directory_iterator{base_.directory().descriptor_path() / name, problem}) {
    auto child = name + entry.path().filename().string();
    if (auto stamp = stamp_now(child); S_ISDIR(stamp.mode)) {
      children.push_back(child + '/');
    } else if (stamp.mode != 0) {
      files_[child] = stamp;
      names_[stamp.inode].push_back(child);
    }
  }
  if (problem && problem != std::errc::no_such_file_or_directory && matches_pattern(pattern_, name)) {
    if (problem != std::errc::permission_denied) // its files must not count as deleted
      throw std::system_error{problem, "cannot list " + path_of(name)};
    report("cannot list " + path_of(name) + ": " + problem.message());
  }
  options_.on_progress();
  for (const auto& child : children)
    if (matches_pattern(pattern_, child))
      add_directory(child);
}

void log_listing::add_directories_beside(const std::string& log) {
  if (auto own = directories_.find(directory_of(log)); own != directories_.end())
    for (const auto& child : own->second.children)
      add_directory(child);
}

bool log_listing::is_current() const {
  return std::ranges::all_of(directories_, [&](const auto& one) { return stamp_now(one.first) == one.second.stamp; });
}

void log_listing::require_current() const {
  if (!tolerates_changes_ && !is_current())
    throw outdated_listing{};
}

std::vector<std::string> log_listing::names_of(std::uint64_t inode) const {
  return names_.contains(inode) ? names_.at(inode) : std::vector<std::string>{};
}

std::vector<std::string> log_listing::relatives_of(const std::string& log) const {
  const auto own = directory_of(log);
  auto prefixes = directories_.contains(own) ? directories_.at(own).children : std::vector<std::string>{};
  prefixes.push_back(own);
  std::vector<std::string> found;
  for (auto& prefix : prefixes) {
    prefix += stem_of(log);
    for (auto at = files_.lower_bound(prefix); at != files_.end() && at->first.starts_with(prefix); ++at)
      if (const auto& [name, stamp] = *at; S_ISREG(stamp.mode) && name.find('/', prefix.size()) == name.npos
                                           && std::isalnum(static_cast<unsigned char>(name[prefix.size()])) == 0
                                           && is_unclaimed(name))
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
  auto file = files_.contains(name) ? base_.open(name, O_RDONLY) : std::nullopt;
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

} // namespace troupe::builtin
