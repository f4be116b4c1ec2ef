#include "config/node/data_directories.hpp"

#include "config/text/text.hpp"
#include "runtime/directories/directory_paths.hpp"

namespace troupe::config {

namespace {

std::vector<std::string> extra_directories_of(const node_options& node) {
  std::vector<std::string> paths;
  for (auto path : split_trimmed(node.extra_data_directories, ','))
    if (!path.empty())
      paths.emplace_back(path);
  return paths;
}

} // namespace

std::vector<std::string> data_directories_of(const node_options& node) {
  auto paths = node.is_broker() ? extra_directories_of(node) : std::vector<std::string>{};
  paths.insert(paths.begin(), node.data_directory);
  return paths;
}

std::optional<std::string> journal_directory_problem(const node_options& node) {
  const auto& path = node.journal_directory;
  if (path.empty())
    return std::nullopt;
  if (!path.starts_with('/') && !path.starts_with("~/"))
    return "'journal_directory' is " + quoted_value(path) + ", which is no absolute path";
  for (const auto& data : data_directories_of(node))
    if ((directories::normal_path(path) + '/').starts_with(directories::normal_path(data) + '/'))
      return "'journal_directory' lies inside the data directory " + quoted_value(data);
  return std::nullopt;
}

void set_data_directories(node_options& node, std::string_view list) {
  auto comma = list.find(',');
  node.data_directory = comma == list.npos ? list : trim(list.substr(0, comma));
  node.extra_data_directories = comma == list.npos ? "" : trim(list.substr(comma + 1));
}

void change_extra_directories(node_options& node, const std::function<void(std::string&)>& change) {
  std::string list;
  for (auto& path : extra_directories_of(node)) {
    change(path);
    list += (list.empty() ? "" : ",") + path;
  }
  node.extra_data_directories = std::move(list);
}

} // namespace troupe::config
