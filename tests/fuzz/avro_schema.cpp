// Avro schemas, their comparison, and records as JSON and in binary.
#include "tests/fuzz/schema_checks.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  fuzz::check_schemas_and_record(troupe::schema::format::avro, {data, size});
  return 0;
}
