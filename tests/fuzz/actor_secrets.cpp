// A secret that is planted in a URL or a header of any text is masked, and a changed value is known to be masked.
#include "runtime/metadata/actor_secrets.hpp"
#include <troupe/check.hpp>

#include <cstdint>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace troupe::metadata;
  const std::string text{reinterpret_cast<const char*>(data), size};
  for (const auto* key : {"options.url", "options.headers", "options.headers.A"}) {
    const auto shown = masked_value(key, text);
    CHECK(shown == text || is_masked(key, shown));
  }
  if (text.find("sesame") == text.npos) {
    CHECK(masked_value("options.url", text + " https://ada:sesame@host/?key=sesame").find("sesame") == text.npos);
    CHECK(masked_value("options.headers", text + "A: sesame").find("sesame") == text.npos);
  }
  return 0;
}
