// A condition, a line break and a record. Of = and !=, exactly one holds.
#include "runtime/schema_client/record_filter.hpp"
#include "runtime/base/check.hpp"

#include <algorithm>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using troupe::schema_client::field_condition;
  const std::string_view input{reinterpret_cast<const char*>(data), size};
  const auto end = std::min(input.find('\n'), size);
  auto condition = field_condition::parse(input.substr(0, end));
  if (!condition)
    return 0;
  auto holds = [&](field_condition::relation wanted) {
    condition->wanted = wanted;
    return troupe::schema_client::meets_all({*condition}, input.substr(end), input.substr(end));
  };
  CHECK(holds(field_condition::relation::equal) != holds(field_condition::relation::unequal));
  return 0;
}
