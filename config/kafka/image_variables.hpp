// The variables that the start scripts of Apache's, Confluent's and Bitnami's images read, which are no broker configs.
#pragma once

#include "config/node/environment.hpp"

namespace troupe::config {

/// Replaces those among `settings.kafka` with what they stand for, and reads the files that they and KAFKA_OPTS name.
mistakes translate_image_variables(environment_settings& settings, std::string_view kafka_opts);

} // namespace troupe::config
