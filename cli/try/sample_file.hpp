// Reads a sample with the code of file_source, so that it is divided into the same records.
#pragma once

#include "actors/builtin/log_records.hpp"

namespace troupe::command {

/// Gets a record and its place, such as "app.log:17", and returns whether to go on.
using sample_visitor = std::function<bool(const std::string& text, const std::string& place)>;

/// "-" is standard input. Throws std::runtime_error.
void read_sample(const std::string& path, const builtin::record_start& starts_record, const sample_visitor& visit);

} // namespace troupe::command
