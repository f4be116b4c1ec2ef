// The defaults of commands that run in Troupe's container image.
#pragma once

#include "config/topology.hpp"

namespace troupe::command {

/// The image's configuration file; empty outside the image.
std::string image_config_file();

/// Puts the data of the image's single node on the user's volume, and fits its journal to that.
void fit_to_volumes(config::topology& file);

/// Empty unless the node runs in the image, and its data would end with the container.
std::string volume_warning(const config::node_options& node);

} // namespace troupe::command
