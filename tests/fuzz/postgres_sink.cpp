// Positions that are accepted survive a round trip, and any JSON becomes a valid parameter for each type of column.
#include "runtime/postgres/sink_positions.hpp"
#include "runtime/postgres/sink_statements.hpp"
#include <troupe/check.hpp>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace troupe::postgres;
  namespace json = troupe::schema::json;
  const std::string_view input{reinterpret_cast<const char*>(data), size};
  if (const auto positions = decode_sink_positions(input))
    CHECK(decode_sink_positions(encode_sink_positions(*positions)) == positions.value());
  const auto value = json::parse(input, json::input::schemaless_record);
  if (!value || value->type >= json::kind::array)
    return 0;
  for (const auto type : {target_type::other, target_type::integer, target_type::time, target_type::json}) {
    const target_table table{{"s", "t"}, {{.name = "a", .sql_type = "any", .type = type, .key_position = 1}}};
    sink_row_builder builder{table, sink_mode::upsert};
    builder.set(0, *value);
    const std::vector rows{builder.finish(sink_row::action::write)};
    const auto statements = sink_statements(table, sink_mode::upsert, rows);
    CHECK(json::parse(statements.at(0).parameters.at(0).value(), json::input::record).has_value());
  }
  return 0;
}
