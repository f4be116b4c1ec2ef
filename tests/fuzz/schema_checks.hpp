// What must hold for a schema of any format, and for any record read or written with it.
#pragma once

#include "runtime/base/text.hpp"
#include "runtime/schema/schema.hpp"
#include "tests/fuzz/fuzz.hpp"

namespace fuzz {

template <class T>
bool succeeded(const troupe::result<T>& outcome) {
  CHECK(outcome
        || (!outcome.error().detail.empty() && troupe::printable(outcome.error().detail) == outcome.error().detail));
  return outcome.has_value();
}

/// Null if the text is invalid.
inline troupe::schema::schema_ptr checked_schema(troupe::schema::format type, std::string_view text,
                                                 const troupe::schema::resolved_references& references) {
  auto parsed = parse(type, text, references);
  if (!succeeded(parsed))
    return nullptr;
  const auto& schema = **parsed;
  succeeded(schema.check_strictly());
  auto again = parse(type, schema.text(), references);
  CHECK(again && (*again)->text() == schema.text());
  auto normal = parse(type, schema.normalized(), references);
  CHECK(normal && (*normal)->normalized() == schema.normalized() && (*normal)->identity() == schema.identity());
  can_read(**again, schema);
  return *parsed;
}

/// The input is a writer's schema, a reader's that may refer to it as "w", and a record, on a line each.
inline void check_schemas_and_record(troupe::schema::format type, input in) {
  using troupe::schema::json_style;
  auto next_line = [&] {
    auto line = in.text(in.rest().find('\n'));
    in.text(1);
    return line;
  };
  auto writer = checked_schema(type, next_line(), {});
  if (!writer)
    return;
  auto reader = checked_schema(type, next_line(), {{"w", writer}});
  if (reader)
    for (const auto& problem : can_read(*reader, *writer))
      CHECK(!problem.kind.empty() && troupe::printable(problem.describe()) == problem.describe());
  auto encoded = writer->encode(in.rest());
  auto payload = succeeded(encoded) ? std::string_view{*encoded} : in.rest();
  auto decoded = writer->decode(payload, {.style = json_style::exact});
  CHECK(succeeded(decoded) || !encoded || decoded.error() == troupe::errc::too_large);
  if (decoded)
    succeeded(writer->encode(*decoded));
  succeeded(writer->decode(payload, {reader.get(), json_style::plain}));
  writer->record_name(payload);
}

} // namespace fuzz
