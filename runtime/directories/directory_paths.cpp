#include "runtime/directories/directory_paths.hpp"

#include "runtime/base/text.hpp"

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
