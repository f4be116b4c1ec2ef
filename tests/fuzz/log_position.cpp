// A stored position of file_source is refused, or survives being written and read again.
#include "actors/builtin/log_position.hpp"
#include <troupe/check.hpp>

using troupe::builtin::log_position;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::string text;
  try {
    text = log_position::parse({reinterpret_cast<const char*>(data), size}).to_string();
  } catch (const std::runtime_error&) {
    return 0;
  }
  CHECK(log_position::parse(text).to_string() == text);
  return 0;
}
