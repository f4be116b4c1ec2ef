#include "runtime/directories/directory_paths.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"

#include <algorithm>
#include <filesystem>

namespace troupe::directories {

namespace {

/// Both are normal, so `..` can only lead.
bool lies_inside(const std::string& inner, const std::string& outer) {
  if (outer == ".")
    return !inner.starts_with('/') && !inner.starts_with("..");
  auto prefix = outer == "/" ? outer : outer + '/';
  return inner.starts_with(prefix) && !inner.substr(prefix.size()).starts_with("..");
}

} // namespace

std::string normal_path(const std::string& path) {
  auto normal = std::filesystem::path{path}.lexically_normal().string();
  if (normal.size() > 1 && normal.back() == '/')
    normal.pop_back();
  return normal;
}

bool is_same_path(const std::string& a, const std::string& b) {
  auto full = [](const std::string& path) {
    std::error_code failed;
    auto absolute = std::filesystem::absolute(path, failed);
    return normal_path(failed ? path : absolute.string());
  };
  return full(a) == full(b);
}

bool is_cordoned(std::string_view list, const std::string& path) {
  return std::ranges::any_of(strings::split(list, ','), [&](std::string_view entry) {
    entry = strings::trim(entry);
    return entry == "*" || (!entry.empty() && is_same_path(std::string{entry}, path));
  });
}

std::optional<std::string> cordon_problem(std::string_view list, const std::vector<std::string>& paths) {
  auto entries = strings::split(list, ',');
  for (auto entry : entries) {
    entry = strings::trim(entry);
    if (entry == "*" && entries.size() > 1)
      return "cordoned.log.dirs cannot have other entries besides *";
    if (entry.empty() || std::ranges::any_of(paths, [&](const auto& path) { return is_cordoned(entry, path); }))
      continue;
    return "cordoned.log.dirs names " + printable(entry)
           + ", which is not one of the data directories: " + strings::join(paths, ", ", printable);
  }
  return std::nullopt;
}

std::optional<std::string> path_conflict(const std::vector<std::string>& paths) {
  if (paths.size() > directories_max)
    return "there are " + std::to_string(paths.size()) + " data directories, and the limit is "
           + std::to_string(directories_max);
  for (std::size_t i = 0; i < paths.size(); ++i)
    for (std::size_t j = 0; j < paths.size(); ++j) {
      if (i == j)
        continue;
      auto subject = "the data directory " + printable(paths[i]);
      if (paths[i].find('\n') != std::string::npos)
        return subject + " has a line break in its name";
      if (normal_path(paths[i]) == normal_path(paths[j]))
        return subject + " is listed twice";
      if (lies_inside(normal_path(paths[i]), normal_path(paths[j])))
        return subject + " lies inside the data directory " + printable(paths[j]);
    }
  return std::nullopt;
}

} // namespace troupe::directories
