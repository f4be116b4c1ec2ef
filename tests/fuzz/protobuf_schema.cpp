// Protobuf schemas as text and as descriptors. Whatever parses must print, and keep its identity in every form.
#include "runtime/base/text.hpp"
#include "runtime/schema/schema.hpp"
#include "tests/fuzz/fuzz.hpp"

#include <google/protobuf/stubs/strutil.h>

using namespace troupe;
using namespace troupe::schema;

namespace {

void check_schema(std::string_view text) {
  auto parsed = parse(format::protobuf, text);
  if (!parsed) {
    CHECK(printable(parsed.error().detail) == parsed.error().detail);
    return;
  }
  const auto& first = **parsed;
  CHECK(can_read(first, first).empty());
  CHECK(parse(format::protobuf, first.text()).value()->text() == first.text());
  CHECK(parse(format::protobuf, first.identity()).value()->identity() == first.identity());
  CHECK(parse(format::protobuf, first.serialized()).value()->identity() == first.identity());
  auto normalized = parse(format::protobuf, first.normalized()).value();
  CHECK(normalized->normalized() == first.normalized());
  CHECK(can_read(*normalized, first).empty());
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string text{fuzz::input{data, size}.rest()};
  std::string base64;
  google::protobuf::Base64Escape(text, &base64);
  check_schema(text);
  check_schema(base64);
  return 0;
}
