// A URL, a line break and a record. Whatever the record is, the filled URL stays below the fixed part.
#include "actors/builtin/http_url.hpp"
#include "runtime/security/http_client.hpp"
#include <troupe/check.hpp>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace troupe;
  const std::string_view input{reinterpret_cast<const char*>(data), size};
  const auto end = std::min(input.find('\n'), size);
  const auto url = builtin::http_url::parse("https://a.test/" + std::string{input.substr(0, end)});
  const auto text = input.substr(std::min(end + 1, size));
  const auto filled = url.and_then([&](const auto& parsed) { return parsed.filled_from({{}, {}, {}, {text, text}}); });
  if (!filled)
    return 0;
  if (const auto fixed = security::comparable_url(url->fixed_part()))
    CHECK(security::comparable_url(*filled).value().starts_with(*fixed));
  return 0;
}
