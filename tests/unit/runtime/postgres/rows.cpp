#define CAF_SUITE rows

#include "runtime/postgres/copy_text.hpp"
#include "tests/support/check_contains.hpp"
#include "tests/unit/runtime/postgres/sample_table.hpp"

#include "caf/test/unit_test.hpp"

using namespace troupe::postgres;
using namespace troupe::test;

namespace {

std::string json_of(std::string_view text, scalar_kind kind, int array_levels = 0, char delimiter = ',') {
  std::string out;
  CAF_CHECK(append_json(out, text, {kind, array_levels, delimiter}));
  return out;
}

source_record record_of(const row_format& format, const tuple& row) {
  source_record record;
  format.write_value(row, record);
  return record;
}

} // namespace

CAF_TEST(numbers keep their digits and what is no number is a string) {
  for (const auto* number : {"12.50", "-0", "1e+30", "123456789012345678901234567890"})
    CAF_CHECK_EQUAL(json_of(number, scalar_kind::number), number);
  for (const std::string other : {"NaN", "Infinity", "-Infinity"})
    CAF_CHECK_EQUAL(json_of(other, scalar_kind::number), '"' + other + '"');
}

CAF_TEST(timestamps are ISO 8601 where that can say them) {
  CAF_CHECK_EQUAL(json_of("2026-01-31 12:00:00.5+00", scalar_kind::timestamp), R"("2026-01-31T12:00:00.5+00:00")");
  CAF_CHECK_EQUAL(json_of("2026-01-31 12:00:00", scalar_kind::timestamp), R"("2026-01-31T12:00:00")");
  for (const std::string other : {"-infinity", "0044-03-15 12:00:00+00 BC"})
    CAF_CHECK_EQUAL(json_of(other, scalar_kind::timestamp), '"' + other + '"');
}

CAF_TEST(JSON is embedded on one line) {
  CAF_CHECK_EQUAL(json_of("{ \"a b\\\\\" :\n [1.50, \"\\\" x\"] }", scalar_kind::json), R"({"a b\\":[1.50,"\" x"]})");
}

CAF_TEST(arrays become arrays) {
  CAF_CHECK_EQUAL(json_of("{}", scalar_kind::text, 1), "[]");
  CAF_CHECK_EQUAL(json_of("[0:1][1:2]={{1,NULL},{NaN,4.0}}", scalar_kind::number, 1), R"([[1,null],["NaN",4.0]])");
  CAF_CHECK_EQUAL(json_of(R"({a,"NULL",NULL,"","{\"\\,}"})", scalar_kind::text, 1),
                  R"(["a","NULL",null,"","{\"\\,}"])");
  CAF_CHECK_EQUAL(json_of("{(1,1),(0,0);(2,2),(1,1)}", scalar_kind::text, 1, ';'),
                  R"x(["(1,1),(0,0)","(2,2),(1,1)"])x");
  CAF_CHECK_EQUAL(json_of(R"({"{t,f}","{}"})", scalar_kind::boolean, 2), "[[true,false],[]]");
  CAF_CHECK_EQUAL(json_of("{1,2", scalar_kind::integer, 1), R"("{1,2")");
}

CAF_TEST(a line of COPY tells null from text that looks like it) {
  std::string line = "\\N\t\\\\N\t\ta\\tb\\nc\\\\\n";
  const auto cells = parse_copy_line(line);
  CAF_REQUIRE_EQUAL(cells.size(), 4U);
  CAF_CHECK(cells[0].is == cell::kind::null);
  CAF_CHECK(cells[1].text == "\\N");
  CAF_CHECK(cells[2].is == cell::kind::text && cells[2].text.empty());
  CAF_CHECK(cells[3].text == "a\tb\nc\\");
}

CAF_TEST(a key is written as the actor copy writes it) {
  auto table = sample_table();
  const type_map decimals{{oid{23}, {scalar_kind::number}}};
  const tuple row{text_cell("17.50"), text_cell("a\"b")};
  const auto key = [&] { return row_format{table, sample_relation().columns, decimals}.key_of(row); };
  CAF_CHECK_EQUAL(key(), "17.5");
  table.key = {table.columns[1]};
  CAF_CHECK_EQUAL(key(), "a\"b");
  table.key.push_back(table.columns[0]);
  CAF_CHECK_EQUAL(key(), R"(["a\"b",17.5])");
}

CAF_TEST(a dropped column is not sent under its former name either) {
  auto table = sample_table();
  const tuple row{text_cell("1"), text_cell("secret")};
  const auto value = [&] { return *record_of({table, sample_relation().columns, sample_types()}, row).value; };
  table.columns[1].name = "card";
  CAF_CHECK_EQUAL(value(), R"({"id":1,"note":"secret"})");
  table.wanted.dropped_columns = {"card"};
  CAF_CHECK_EQUAL(value(), R"({"id":1})");
}

CAF_TEST(a row that lacks a value has a defect) {
  const row_format format{sample_table(), sample_relation().columns, sample_types()};
  CHECK_CONTAINS(record_of(format, {text_cell("1"), {cell::kind::unchanged}}).defect, "TOAST value of column \"note\"");
  const auto binary = record_of(format, {text_cell("1"), text_cell("\xFF")});
  CHECK_CONTAINS(binary.defect, "not UTF-8");
  CAF_CHECK_EQUAL(*binary.value, R"({"id":1})");
}
