// No header that is accepted can end its line or name another header.
#include "actors/builtin/http_header_lines.hpp"
#include <troupe/check.hpp>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace troupe::builtin;
  for (const auto& header : parse_header_lines({reinterpret_cast<const char*>(data), size}).value_or(header_list{})) {
    const auto line = header.first + ": " + header.second;
    CHECK(line.find_first_of(std::string_view{"\r\n\0", 3}) == line.npos);
    CHECK(parse_header_line(line).value() == header);
  }
  return 0;
}
