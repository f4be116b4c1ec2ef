// A row in the text format of COPY TO.
#pragma once

#include "runtime/postgres/pgoutput.hpp"

namespace troupe::postgres {

/// Removes the escapes within `line`, to which the cells then refer. The line may end with its line feed.
tuple parse_copy_line(std::string& line);

} // namespace troupe::postgres
