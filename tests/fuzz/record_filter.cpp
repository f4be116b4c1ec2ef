// A condition, a line break and a record. Of = and !=, exactly one holds. Choosing fields leaves valid JSON.
#include "runtime/schema_client/record_filter.hpp"
#include <troupe/check.hpp>

#include <algorithm>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using troupe::schema_client::field_comparison;
  const std::string_view input{reinterpret_cast<const char*>(data), size};
  const auto end = std::min(input.find('\n'), size);
  if (const auto joined = troupe::schema_client::field_condition::parse(input.substr(0, end))) {
    CHECK(!joined->fields().empty());
    troupe::schema_client::meets_all({*joined}, input.substr(end), input.substr(end));
  }
  auto condition = field_comparison::parse(input.substr(0, end));
  if (!condition)
    return 0;
  auto holds = [&](field_comparison::relation wanted) {
    condition->wanted = wanted;
    return troupe::schema_client::meets_all({troupe::schema_client::field_condition{*condition}}, input.substr(end),
                                            input.substr(end));
  };
  CHECK(holds(field_comparison::relation::equal) != holds(field_comparison::relation::unequal));
  namespace json = troupe::schema::json;
  for (const auto choice : {troupe::schema_client::field_choice::keep, troupe::schema_client::field_choice::drop})
    if (auto document = json::parse(input.substr(end), json::input::schemaless_record)) {
      choose_fields(*document, {condition->field.steps}, choice);
      CHECK(json::parse(to_text(*document), json::input::record).has_value());
    }
  return 0;
}
