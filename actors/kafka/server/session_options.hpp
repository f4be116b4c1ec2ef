// What the Kafka side of a node is told by its configuration.
#pragma once

#include "runtime/base/limits.hpp"
#include "runtime/base/types.hpp"
#include "runtime/metadata/configs/topic_config.hpp"
#include "runtime/metadata/image.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

namespace troupe {
class directory_board;
}

namespace troupe::kafka {

struct session_options {
  node_id self;
  std::string listener_name = "PLAINTEXT"; ///< whose endpoints the clients of this listener are told
  bool auto_create_topics = true;
  std::string data_directory; ///< as DescribeLogDirs shows it
  std::int64_t request_max_bytes = limits::frame_max_bytes;
  std::int64_t fetch_max_bytes = limits::fetch_max_bytes;
  std::int64_t idle_max_ms = 10 * 60 * 1000;
  metadata::topic_defaults defaults; ///< what the node's configuration says, for whoever asks
  /// Where the nodes of the cluster's file listen for each other: who is only a controller does not register.
  std::map<node_id, metadata::endpoint> peers;
  std::shared_ptr<directory_board> directories = {}; ///< null: there is only data_directory
  std::string object_store = {};                     ///< its URL
  std::string schema_registry_url = {};              ///< as FindSchemaRegistry returns it
  bool has_schema_registry = false;                  ///< the URL is that of the built-in one
  /// The broker configs that depend on the machine or the cluster. May be null.
  std::function<metadata::config_overrides(const metadata::metadata_image&)> automatic_configs = {};
};

} // namespace troupe::kafka
