// The positions of a file_source that moves between nodes. Those may share their files, or each have their own.
#pragma once

#include "actors/builtin/log_listing.hpp"

#include <troupe/context.hpp>

namespace troupe::builtin {

/// By the log's name and not by its path, which has many spellings; a position also has a checksum.
key_value_store<std::string, std::string>& log_positions(context& in);

/// Returns log_positions() for a start on `node`. After a move, it keeps those of the former node. Each log
/// continues where this node has left it, if `listing` has a file of that position, and the former node has not read as
/// far.
std::map<std::string, std::string> take_positions(context& in, const std::string& node, log_listing listing);

} // namespace troupe::builtin
