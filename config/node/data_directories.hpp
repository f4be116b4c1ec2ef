// A node's data directories: data_directory, then extra_data_directories. Kafka's log.dirs sets both.
#pragma once

#include <troupe/node_options.hpp>

#include <functional>
#include <optional>
#include <string_view>

namespace troupe::config {

/// Never empty. A node that is no broker has no replicas, and so only the first.
std::vector<std::string> data_directories_of(const node_options& node);

/// Why the node cannot use its journal_directory.
std::optional<std::string> journal_directory_problem(const node_options& node);

/// From a list that is separated by commas.
void set_data_directories(node_options& node, std::string_view list);

void change_extra_directories(node_options& node, const std::function<void(std::string&)>& change);

} // namespace troupe::config
