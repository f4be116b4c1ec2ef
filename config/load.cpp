#include "config/load.hpp"

#include "config/topology.hpp"
#include "runtime/base/input_file.hpp"

#include <filesystem>

namespace troupe::config {

namespace {

/// Empty for a pipe or a file descriptor. Symbolic links are kept, because they often outlast their targets.
std::string lasting_path(const std::string& path) {
  std::error_code ignored;
  const auto absolute = std::filesystem::absolute(path, ignored).lexically_normal().string();
  const auto is_descriptor =
      absolute == "/dev/stdin" || absolute.starts_with("/dev/fd/") || absolute.starts_with("/proc/");
  return !is_descriptor && std::filesystem::is_regular_file(path, ignored) ? absolute : "";
}

} // namespace

checked<topology> load_topology(const std::string& path, const topology_request& request) {
  mistakes found;
  auto read = [&found](const std::string& file) {
    auto text = read_input_file(file);
    if (!text)
      found.push_back({place{}, "cannot read " + file, text.error().detail});
    return text.value_or("");
  };
  auto text = path.empty() ? std::string{} : read(path);
  auto loaded = request;
  for (auto& overlay : loaded.overlays)
    overlay.text = read(overlay.path);
  if (!found.empty())
    return std::unexpected(std::move(found));
  auto parsed = parse_topology(text, path, loaded);
  if (parsed)
    parsed->path = lasting_path(path);
  return parsed;
}

} // namespace troupe::config
