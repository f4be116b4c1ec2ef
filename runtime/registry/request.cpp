#include "runtime/registry/request.hpp"

#include "runtime/registry/json.hpp"

namespace troupe::registry {

std::string request::title() const {
  auto text = method + ' ';
  for (const auto& segment : path)
    text += '/' + segment;
  return text;
}

response error_response(unsigned code, std::string_view message) {
  return {code < 1000 ? code : code / 100, to_text({{"error_code", code}, {"message", message}})};
}

} // namespace troupe::registry
