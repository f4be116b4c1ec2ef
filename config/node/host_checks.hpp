// Checks of a node's options against the files of this machine.
#pragma once

#include "config/text/mistake.hpp"
#include <troupe/node_options.hpp>

#include <optional>

namespace troupe::config {

/// An error if the data directory belongs to Apache Kafka.
std::optional<mistake> check_foreign_data(const node_options& node);
/// Of the first data directory, without which a node cannot start.
std::optional<mistake> check_data_permission(const node_options& node);

/// A warning if the node starts without data, while the directory above its own or one below it holds a node's data.
/// That happens on a switch between a single node and a cluster, whose nodes each have a subdirectory.
std::optional<mistake> check_unused_data(const node_options& node);

/// What would keep the node from starting here: unreadable files and an unusable data directory.
mistakes check_local_files(const node_options& node);
/// The certificates, keys and secrets that this user cannot open.
mistakes unreadable_files(const node_options& node);

/// Whether bootstrap_password_file is gone, and the node has run before or joins a cluster. It starts without it then.
bool is_bootstrap_password_spent(const node_options& node);

} // namespace troupe::config
