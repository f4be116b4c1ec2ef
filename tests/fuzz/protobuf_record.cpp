// Protobuf payloads and their JSON. Whatever encodes must decode, and then survive another round.
#include "runtime/base/text.hpp"
#include "tests/fuzz/fuzz.hpp"
#include "tests/unit/runtime/schema_protobuf/protobuf_helpers.hpp"

using namespace schema_tests;

namespace {

/// A limit on the depth of JSON can end it early.
void check_json(const parsed_schema& parsed, std::string_view json, std::string_view message) {
  const decode_options exactly{.style = json_style::exact};
  auto decode = [&](const std::string& payload) { return parsed.decode(payload, exactly); };
  auto payload = parsed.encode(json, message);
  CHECK(payload || printable(payload.error().detail) == payload.error().detail);
  auto once = payload.and_then(decode);
  // The bytes of an Any are not checked.
  CHECK(!payload || once || once.error() == errc::too_large || json.find("bytes") != std::string_view::npos);
  auto twice = once.and_then([&](const std::string& text) { return parsed.encode(text, message); }).and_then(decode);
  CHECK(!once || twice || twice.error() == errc::too_large);
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const schema_ptr schemas[] = {protobuf_of(all_types), protobuf_of(proto2 + R"(
    message A { required int32 id = 1; repeated group G = 2 { optional A a = 1; } extensions 3 to 9; message B {} }
    extend A { repeated double more = 3 [packed = true]; optional A other = 4; })")};
  const auto input = fuzz::input{data, size}.rest();
  for (const auto& parsed : schemas) {
    check_json(*parsed, input, "");
    auto json = parsed->decode(input);
    CHECK(json || printable(json.error().detail) == json.error().detail);
    if (json)
      check_json(*parsed, *json, parsed->record_name(input));
  }
  return 0;
}
