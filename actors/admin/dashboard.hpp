// The console's page, web/index.html. It loads the other files of assets.hpp.
#pragma once

#include <string_view>

namespace troupe::admin {

extern const std::string_view dashboard_html;

} // namespace troupe::admin
