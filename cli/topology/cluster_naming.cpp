#include "cli/topology/cluster_naming.hpp"

#include "runtime/base/input_file.hpp"
#include "runtime/base/text.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>

#include <unistd.h>

namespace troupe::command {

namespace {

/// That of the first line.
std::string line_ending_of(std::string_view text) {
  const auto line_feed = text.find('\n');
  if (line_feed == text.npos)
    return text.find('\r') == text.npos ? "\n" : "\r";
  return text.substr(0, line_feed).ends_with('\r') ? "\r\n" : "\n";
}

} // namespace

bool names_its_cluster(const config::topology& file) {
  return std::ranges::none_of(file.nodes, [](const auto& node) { return node.existing_cluster_id.empty(); });
}

result<std::string> text_with_cluster_id(const std::string& path, const config::topology& file,
                                         const config::topology_request& request, const std::string& cluster_id) {
  const auto line = "existing_cluster_id = \"" + printable(cluster_id) + '"';
  auto refuse = [&](const std::string& cause) {
    return fail(errc::invalid_argument, "cannot add " + line + " to " + path + ": " + cause);
  };
  if (!file.declares_nodes)
    return refuse("it declares no nodes; use the file that the nodes read");
  for (const auto& node : file.nodes)
    if (!cluster_id.starts_with(node.cluster_id_prefix))
      return refuse("its cluster_id_prefix is " + node.cluster_id_prefix + "; choose the right cluster with --server");
  if (std::error_code ignored; !std::filesystem::is_regular_file(path, ignored))
    return refuse("it is not a regular file");
  if (::access(path.c_str(), W_OK) != 0)
    return refuse(std::string{"it is not writable: "} + std::strerror(errno));
  auto text = read_input_file(path);
  if (!text)
    return refuse(text.error().detail);

  text->insert(text->size() - without_byte_order_mark(*text).size(), line + line_ending_of(*text));
  const auto changed = config::parse_topology(*text, path, request);
  auto has_the_id = [&](const config::node_options& node) { return node.existing_cluster_id == cluster_id; };
  if (!changed || !std::ranges::all_of(changed->nodes, has_the_id))
    return refuse("it is not TOML, or already sets that option; edit it yourself");
  return text;
}

result<void> overwrite_topology_file(const std::string& path, const std::string& longer_text) {
  std::fstream file{path, std::ios::in | std::ios::out | std::ios::binary | std::ios::ate};
  if (file) {
    // Trailing spaces reserve the blocks first, so that a full disk leaves a valid file.
    const auto old_size = std::min(static_cast<std::size_t>(file.tellp()), longer_text.size());
    file << std::string(longer_text.size() - old_size, ' ') << std::flush;
  }
  if (file) {
    file.seekp(0);
    file << longer_text << std::flush;
  }
  if (!file)
    return fail(errc::io_error, "cannot write " + path + ": " + std::strerror(errno));
  return {};
}

} // namespace troupe::command
