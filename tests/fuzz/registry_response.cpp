// What a schema registry's client reads: URLs, and the bodies of responses.
#include "runtime/base/text.hpp"
#include "runtime/schema_client/documents.hpp"
#include "tests/fuzz/fuzz.hpp"

using namespace troupe;
using namespace troupe::schema_client;

namespace {

template <class... Outcomes>
void check_printable(const Outcomes&... outcomes) {
  CHECK(((outcomes || printable(outcomes.error().detail) == outcomes.error().detail) && ...));
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string text{fuzz::input{data, size}.rest()};
  check_printable(http_endpoints({.urls = text}), read_names(text), read_numbers(text), read_number(text),
                  read_id(text), read_schema(text), read_schemas(text), read_subject_versions(text), read_verdict(text),
                  read_level(text));
  for (auto status : {401, 404, 422, 500})
    check_printable(reply<void>{std::unexpected{read_refusal("server", {status, text})}});
  return 0;
}
