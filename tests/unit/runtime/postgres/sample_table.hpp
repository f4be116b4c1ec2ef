// The table orders(id int PRIMARY KEY, note text), as a source needs it.
#pragma once

#include "runtime/postgres/row_format.hpp"

namespace troupe::test {

inline postgres::table_definition sample_table() {
  using namespace postgres;
  const column_definition id{.name = "id", .number = 1, .type = oid{23}, .cast = "integer"};
  const column_definition note{.name = "note", .number = 2, .type = oid{25}, .cast = "text", .can_be_toasted = true};
  return {.wanted = {"orders", {"public", "orders"}},
          .kind = table_kind::plain,
          .id = oid{500},
          .columns = {id, note},
          .key = {id},
          .key_operator_schemas = "pg_catalog",
          .parts = {{"public.orders", replica_identity::full, true}},
          .membership = "1:2"};
}

inline postgres::relation sample_relation() {
  using namespace postgres;
  return {oid{500}, replica_identity::full, {{"id", oid{23}, true}, {"note", oid{25}, true}}};
}

inline postgres::type_map sample_types() { return {{postgres::oid{23}, {postgres::scalar_kind::integer}}}; }

inline postgres::cell text_cell(std::string_view text) { return {postgres::cell::kind::text, text}; }

} // namespace troupe::test
