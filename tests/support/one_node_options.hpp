// The options of one node, from the text or the file of a topology.
#pragma once

#include "config/topology.hpp"

namespace troupe::config {

inline topology_request request_for_node(const overrides& changes, const std::string& name) {
  topology_request request;
  request.changes = changes;
  request.name = name;
  return request;
}

/// The named node, or the only one. parse_topology() has refused an unknown name.
inline checked<node_options> named_or_only_node(checked<topology> all, const std::string& name,
                                                const std::string& source) {
  if (!all)
    return std::unexpected(std::move(all.error()));
  if (auto* named = all->find(name))
    return *named;
  if (all->nodes.size() == 1)
    return std::move(all->nodes.front());
  return refuse({{source}, "the file defines several nodes", "name one"});
}

/// `source` is the file's name for the messages. In the file of a cluster, `name` chooses the node.
inline checked<node_options> parse_node_options(std::string_view text, const std::string& source,
                                                const overrides& changes = {}, const std::string& name = {}) {
  return named_or_only_node(parse_topology(text, source, request_for_node(changes, name)), name, source);
}

/// With an empty `path`, every option has its default.
inline checked<node_options> load_node_options(const std::string& path) {
  return named_or_only_node(load_topology(path, {}), {}, path);
}

} // namespace troupe::config
