#include "actors/builtin/node_positions.hpp"

#include "actors/builtin/log_renaming.hpp"

namespace troupe::builtin {

namespace {

using positions_by_log = std::map<std::string, std::string>;

/// The key is the name of a node, a line end, and the name of a log.
auto& left_positions(context& in) { return in.store<std::string, std::string>("left"); }
/// In that store, it has the node to which log_positions() belong.
constexpr auto current_node_key = "node";

positions_by_log entries_below(key_value_store<std::string, std::string>& store, const std::string& prefix) {
  positions_by_log found;
  store.for_each([&](const std::string& key, const std::string& text) {
    if (key.starts_with(prefix))
      found[key.substr(prefix.size())] = text;
  });
  return found;
}

void replace_entries(key_value_store<std::string, std::string>& store, const std::string& prefix,
                     const positions_by_log& wanted) {
  for (const auto& [log, text] : entries_below(store, prefix))
    store.erase(prefix + log);
  for (const auto& [log, text] : wanted)
    store.put(prefix + log, text);
}

} // namespace

key_value_store<std::string, std::string>& log_positions(context& in) {
  return in.store<std::string, std::string>("files");
}

positions_by_log take_positions(context& in, const std::string& node, log_listing listing) {
  auto current = entries_below(log_positions(in), "");
  const auto former_node = left_positions(in).get(current_node_key);
  if (former_node == node)
    return current;
  left_positions(in).put(current_node_key, node);
  if (!former_node)
    return current;
  auto own = entries_below(left_positions(in), node + '\n');
  replace_entries(left_positions(in), node + '\n', {});
  replace_entries(left_positions(in), *former_node + '\n', current);
  if (own.empty())
    return current;
  listing.refresh();
  for (const auto& [log, position] : own)
    listing.add_directories_beside(listing.file_of(log));
  for (const auto& [log, position] : own) {
    const auto left = find_stored_file(listing, log, position);
    const auto shared = current.contains(log) ? find_stored_file(listing, log, current.at(log)) : std::nullopt;
    // The logs of two nodes may begin with the same lines.
    if (left && (!shared || (shared->file == left->file && shared->offset < left->offset))) {
      current[log] = position;
      log_positions(in).put(log, position);
    }
  }
  return current;
}

} // namespace troupe::builtin
