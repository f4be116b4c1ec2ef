#define CAF_SUITE source_checks

#include "runtime/base/strings.hpp"
#include "runtime/postgres/slot_checks.hpp"
#include "runtime/postgres/table_checks.hpp"
#include "tests/support/check_contains.hpp"
#include "tests/unit/runtime/postgres/sample_table.hpp"

#include "caf/test/unit_test.hpp"

using namespace troupe;
using namespace troupe::postgres;

namespace {

struct shop {
  std::string problems() const { return strings::join(check_tables(catalog, known).messages, "\n"); }
  void copy() { known["orders"] = {table.id, table.key_signature(), table.membership, false, {{{lsn{100}}}}}; }

  source_catalog catalog{"troupe", {.name = "pub", .exists = true}, {test::sample_table()}};
  table_definition& table = catalog.tables.front();
  table_states known;
};

const source_state at_200{.slot = "s", .system_id = "7", .timeline = 1, .position = stream_position{lsn{0x200}}};

} // namespace

CAF_TEST(only a table that sends a column which TOAST can move needs the full identity) {
  shop one;
  CAF_CHECK_EQUAL(one.problems(), "");
  one.table.parts.push_back({"public.orders_1", replica_identity::primary_key});
  CHECK_CONTAINS(one.problems(), "run: ALTER TABLE public.orders_1 REPLICA IDENTITY FULL");
  one.table.wanted.dropped_columns = {"note"};
  CAF_CHECK_EQUAL(one.problems(), "");
  one.table.parts.back().identity = replica_identity::index;
  CHECK_CONTAINS(one.problems(), "run: ALTER TABLE public.orders_1 REPLICA IDENTITY DEFAULT");
}

CAF_TEST(no advice makes the updates of the application fail) {
  shop one;
  one.table.parts.front().identity = replica_identity::primary_key;
  one.table.columns.push_back({.name = "twice", .generated = generation::stored});
  one.catalog.publication.publishes_generated_columns = false;
  CAF_CHECK(one.problems().find("publish_generated_columns") < one.problems().find("IDENTITY FULL"));
  one.table.columns.back().generated = generation::on_read;
  CAF_CHECK(one.problems().find("IDENTITY FULL") == std::string::npos);
  one.table.key.clear();
  one.catalog.publication.exists = false;
  CAF_CHECK(one.problems().find("ADD PRIMARY KEY") < one.problems().find("CREATE PUBLICATION"));
}

CAF_TEST(privileges matter only until the table is copied) {
  shop one;
  one.table.columns.back().is_readable = false;
  CHECK_CONTAINS(one.problems(), R"(GRANT SELECT ON "public"."orders" TO "troupe")");
  CAF_CHECK(!check_tables(one.catalog, one.known).needs_operator);
  one.copy();
  CAF_CHECK_EQUAL(one.problems(), "");
}

CAF_TEST(a gap in the changes of a copied table is remembered but a mistyped publication is not ) {
  shop one;
  one.copy();
  one.catalog.publication.has_all_operations = false;
  CAF_CHECK_EQUAL(check_tables(one.catalog, one.known).gaps.size(), 1U);
  one.table.membership = "3:4";
  CAF_CHECK(check_tables(one.catalog, one.known).gaps.empty());
  shop fixed;
  fixed.copy();
  fixed.known.at("orders").has_gap = true;
  CHECK_CONTAINS(fixed.problems(), "reset the actor");
}

CAF_TEST(a server must have all the WAL that the source has read) {
  const auto problem = [](server_identity server, const source_state& state = at_200, const table_states& tables = {}) {
    return check_server(server, state, tables).value_or("");
  };
  const std::string history = "1\t0/200\tno recovery target\n\n2\t0/900\tpromoted\n";
  CAF_CHECK_EQUAL(problem({"7", 1, lsn{0x200}}), "");
  CAF_CHECK_EQUAL(problem({"7", 3, lsn{0x999}, history}), "");
  CHECK_CONTAINS(problem({"8", 1, lsn{0x999}}), "system id 8");
  CHECK_CONTAINS(problem({"7", 1, lsn{0x1FF}}), "has lost changes");
  CHECK_CONTAINS(problem({"7", 2, lsn{0x999}, "1\t0/1FF\tx\n"}), "has lost changes");
  CHECK_CONTAINS(problem({"7", 3, lsn{0x999}, "2\t0/900\tx\n"}), "does not descend");
  auto inside = at_200;
  inside.position->changes = 1;
  CHECK_CONTAINS(problem({"7", 3, lsn{0x999}, history}, inside), "has lost changes");
  const table_states copied_later{{"orders", {.id = {}, .copied = {{{lsn{0x300}}}}}}};
  CHECK_CONTAINS(problem({"7", 3, lsn{0x999}, history}, at_200, copied_later), "has lost changes");
}

CAF_TEST(a slot may be behind the position but not beyond it) {
  slot_description slot{.name = "s", .exists = true, .confirmed = lsn{0x200}};
  CAF_CHECK(!check_slot(slot, *at_200.position));
  ++slot.confirmed;
  CHECK_CONTAINS(check_slot(slot, *at_200.position).value(), "is at 0/201, beyond the source's position 0/200");
}

CAF_TEST(a slot that holds over a gibibyte or has no limit gets a warning) {
  const slot_description slot{.name = "s", .exists = true, .retained_from = lsn{1}};
  CAF_CHECK(slot_warnings(slot, lsn{1} + (1U << 30), true).empty());
  CHECK_CONTAINS(slot_warnings(slot, lsn{2} + (1U << 30), true).at(0), "more than 1 GiB");
  CHECK_CONTAINS(slot_warnings(slot, lsn{1}, false).at(0), "max_slot_wal_keep_size");
}

CAF_TEST(the stored state keeps its format) {
  const std::string source = R"({"claims":3,"former_slot":"","position":{"changes":2,"commit":"1/A",)"
                             R"("is_after_tombstone":true},"slot":"s","system_id":"7","timeline":1})";
  CAF_CHECK_EQUAL(encode_state(decode_source_state(source).value()), source);
  const std::string table = R"({"copied":[{"last_key":["é","2"],"snapshot":"0/10"},{"snapshot":"0/20"}],)"
                            R"("has_gap":false,"key":"k","membership":"1:2","oid":4000000000})";
  CAF_CHECK_EQUAL(encode_state(decode_table_state(table).value()), table);
  CAF_CHECK(!decode_source_state(table));
  CAF_CHECK(!decode_table_state("17"));
}
