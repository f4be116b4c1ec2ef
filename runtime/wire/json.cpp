#include "runtime/wire/json.hpp"

#include <nlohmann/json.hpp>

namespace troupe::wire {

void append_json_string(std::string& out, std::string_view text) {
  constexpr bool ensure_ascii = true;
  out += nlohmann::json(text).dump(-1, ' ', ensure_ascii, nlohmann::json::error_handler_t::replace);
}

} // namespace troupe::wire
