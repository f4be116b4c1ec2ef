#include "config/load.hpp"

#include "config/topology.hpp"
#include "runtime/base/input_file.hpp"

namespace troupe::config {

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
    return tl::unexpected(std::move(found));
  return parse_topology(text, path, loaded);
}

} // namespace troupe::config
