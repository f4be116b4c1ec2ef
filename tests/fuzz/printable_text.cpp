// Escaped text is well-formed UTF-8 without control characters, and escaping it again changes nothing.
#include "runtime/base/text.hpp"
#include <troupe/check.hpp>

#include <cstdint>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  auto shown = troupe::printable({reinterpret_cast<const char*>(data), size});
  CHECK(troupe::printable(shown) == shown);
  for (std::string_view rest = shown; !rest.empty();) {
    auto character = troupe::first_character(rest);
    CHECK(character && !troupe::is_control(character->code_point));
    rest.remove_prefix(character->size_bytes);
  }
  return 0;
}
