#include "config/node/data_directories.hpp"

#include "config/text/text.hpp"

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
