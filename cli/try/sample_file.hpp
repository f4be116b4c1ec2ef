// Reads a sample with the code of file_source, so that it is divided into the same records.
#pragma once

#include "actors/builtin/log_records.hpp"

namespace troupe::command {

/// Gets a record, its place, such as "app.log:17", and the header if the file is CSV. Returns whether to go on.
using sample_visitor =
    std::function<bool(const std::string& text, const std::string& place, const std::string& csv_header)>;

/// "-" is standard input. Throws std::runtime_error.
void read_sample(const std::string& path, const builtin::record_start& starts_record, const sample_visitor& visit);

} // namespace troupe::command
