#include "config/load.hpp"

#include "config/topology.hpp"
#include "runtime/base/input_file.hpp"

namespace troupe::config {

namespace {

/// The one that was asked for; parse_topology has refused names that nobody has.
checked<node_options> chosen_node(checked<topology> all, const std::string& name, const std::string& source) {
  if (!all)
    return tl::unexpected(std::move(all.error()));
  if (auto* named = all->find(name))
    return *named;
  if (all->nodes.size() == 1)
    return std::move(all->nodes.front());
  mistake not_said;
  not_said.where.source = source;
  not_said.what = "the file defines several nodes";
  not_said.hint = "its nodes are " + all->names() + ": choose one with --name";
  return refuse(std::move(not_said));
}

topology_request request_for(const overrides& changes, const std::string& name) {
  topology_request request;
  request.changes = changes;
  request.name = name;
  return request;
}

} // namespace

checked<node_options> parse_node_options(std::string_view text, const std::string& source, const overrides& changes,
                                         const std::string& name) {
  return chosen_node(parse_topology(text, source, request_for(changes, name)), name, source);
}

checked<node_options> load_node_options(const std::string& path, const overrides& changes, const std::string& name) {
  return chosen_node(load_topology(path, request_for(changes, name)), name, path);
}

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
