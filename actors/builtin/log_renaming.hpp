// Finds the stored logs after a change of the pattern. A wider pattern can turn app.log into shop/app.log.
#pragma once

#include "actors/builtin/log_listing.hpp"

namespace troupe::builtin {

/// For each log that has one of the `positions`, the name under which it is stored. May throw outdated_listing.
std::map<std::string, std::string> match_stored_logs(const log_listing& listing,
                                                     const std::map<std::string, std::string>& positions);

struct found_position {
  std::string file;
  std::int64_t offset = 0;
};

/// The newest of the position's files that is there with what was read of it, also if it has been rotated since.
std::optional<found_position> find_stored_file(const log_listing& listing, const std::string& log,
                                               const std::string& position);

} // namespace troupe::builtin
