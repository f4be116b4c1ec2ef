#define CAF_SUITE sink

#include "runtime/base/random.hpp"
#include "runtime/postgres/sink_batch.hpp"
#include "runtime/postgres/sink_positions.hpp"
#include "runtime/postgres/sink_statements.hpp"
#include "tests/support/check_contains.hpp"

#include "caf/test/unit_test.hpp"

using namespace troupe;
using namespace troupe::postgres;

namespace {

schema::json::value parsed_json(std::string_view text) {
  return schema::json::parse(text, schema::json::input::record).value();
}

/// What a column of this type gets for the JSON.
std::string cell_for(target_type type, std::string_view json) {
  const target_table table{{"s", "t"}, {{.name = "a", .sql_type = "any", .type = type}}};
  sink_row_builder row{table, sink_mode::append};
  row.set(0, parsed_json(json));
  return row.finish(sink_row::action::write).members.substr(std::string_view{R"(,"c0":)"}.size());
}

/// The number of a row is in `key`. `members` is "bad" if the database refuses it.
std::vector<sink_row> random_rows(random_source& random) {
  std::vector<sink_row> rows;
  const auto count = random.one_in(10) ? 2 * sink_statement_rows_max + 7 : random.below(40);
  const auto rarity = 2 + random.below(count + 1);
  for (std::size_t number = 0; number < count; ++number) {
    sink_row row{sink_row::action::write, random.one_in(rarity) ? "10" : "11", std::to_string(number)};
    if (random.one_in(5))
      row.what = random.one_in(2) ? sink_row::action::erase : sink_row::action::none;
    if (random.one_in(rarity) && row.what != sink_row::action::none)
      row.members = "bad";
    if (random.one_in(2 * rarity))
      row = {.refusal = sink_refusal{"undecodable"}};
    rows.push_back(std::move(row));
  }
  return rows;
}

struct refusing_table {
  std::optional<sink_refusal> write(std::span<const sink_row> rows) {
    std::set<std::string> shapes;
    for (const auto& row : rows) {
      if (row.members == "bad")
        return sink_refusal{"bad"};
      if (row.what == sink_row::action::write)
        shapes.insert(row.shape);
    }
    CAF_REQUIRE(shapes.size() <= 1 && rows.size() <= sink_statement_rows_max);
    for (const auto& row : rows)
      if (row.what != sink_row::action::none)
        written.push_back(row.key);
    return std::nullopt;
  }

  std::vector<std::string> written;
};

} // namespace

CAF_TEST(a number fits an integer column only if it is whole) {
  for (const auto& [given, wanted] : std::map<std::string, std::string>{{"17", "17"},
                                                                        {"2.0", R"("2")"},
                                                                        {"-1.5e1", R"("-15")"},
                                                                        {"-0.0", R"("0")"},
                                                                        {"2.5", "2.5"},
                                                                        {"1e30", "1e30"}})
    CAF_CHECK_EQUAL(cell_for(target_type::integer, given), wanted);
  CAF_CHECK_EQUAL(cell_for(target_type::other, "2.0"), "2.0");
}

CAF_TEST(a number for a time column is milliseconds since 1970) {
  for (const auto& [given, wanted] :
       std::map<std::string, std::string>{{"0", R"("1970-01-01T00:00:00.000000+00")"},
                                          {"1e-9", R"("1970-01-01T00:00:00.000000+00")"},
                                          {"-0.25", R"("1969-12-31T23:59:59.999750+00")"},
                                          {"1.7698608001234567e12", R"("2026-01-31T12:00:00.123456+00")"},
                                          {"-62135596800000", R"("0001-01-01T00:00:00.000000+00")"},
                                          {"1769860800000000", "1769860800000000"},
                                          {R"("infinity")", R"("infinity")"}})
    CAF_CHECK_EQUAL(cell_for(target_type::time, given), wanted);
}

CAF_TEST(a key for a text column is taken as it is) {
  const target_table table{{"s", "t"}, {{.name = "name", .sql_type = "text", .key_position = 1}}};
  sink_row_builder row{table, sink_mode::upsert};
  for (const auto& [key, wanted] : std::map<std::string, std::string>{
           {"null", R"("null")"}, {"1.50", R"("1.50")"}, {R"("x")", R"("\"x\"")"}, {R"({"name":"x"})", R"("x")"}}) {
    row.begin();
    row.set_key(parsed_json(key), key);
    CAF_CHECK_EQUAL(row.finish(sink_row::action::erase).key, R"(,"c0":)" + wanted);
  }
}

CAF_TEST(a statement has only the last write of each key) {
  const target_table table{{"s", "t"}, {{"id", "integer", target_type::integer, 1}, {"a", "text"}}};
  const auto write = sink_row::action::write;
  const std::vector<sink_row> rows{{write, "11", R"(,"c0":"1")", R"(,"c1":"old")"},
                                   {write, "11", R"(,"c0":"2")", R"(,"c1":"other")"},
                                   {write, "11", R"(,"c0":"1")", R"(,"c1":"new")"}};
  const auto statements = sink_statements(table, sink_mode::upsert, rows);
  CAF_REQUIRE_EQUAL(statements.size(), 1U);
  CAF_CHECK_EQUAL(statements[0].parameters.at(0).value(), R"([{"c0":"2","c1":"other"},{"c0":"1","c1":"new"}])");
}

CAF_TEST(every row is written once and in order unless it is refused) {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    random_source random{seed};
    const auto rows = random_rows(random);
    const auto then = seed % 2 == 0 ? on_refusal::go_on : on_refusal::stop;
    std::vector<std::string> good;
    std::vector<std::size_t> bad;
    for (std::size_t index = 0; index < rows.size() && (bad.empty() || then == on_refusal::go_on); ++index)
      if (rows[index].refusal || rows[index].members == "bad")
        bad.push_back(index);
      else if (rows[index].what != sink_row::action::none)
        good.push_back(rows[index].key);
    refusing_table table;
    std::vector<std::size_t> refused;
    for (const auto& [index, why] : write_sink_rows(rows, then, [&](auto part) { return table.write(part); }))
      refused.push_back(index);
    CAF_REQUIRE(table.written == good && refused == bad);
  }
}

CAF_TEST(only an error about a row is blamed on it) {
  for (const auto* code : {"21000", "22P02", "23505", "44000", "54000", "P0001"})
    CAF_CHECK(refusal_for(code, "why"));
  for (const auto* code : {"", "08006", "25006", "40P01", "42501", "53100", "57014"})
    CAF_CHECK(!refusal_for(code, "why") && !may_quote_row(code));
  CAF_CHECK(!refusal_for("U0001", "why") && may_quote_row("U0001"));
}

CAF_TEST(a refusal stays in the position until Troupe has committed it) {
  sink_position position{.next = 9, .newest_ms = 5, .refused = {{3, "old"}, {7, "\"new\""}}};
  position.note_commit(7);
  const sink_positions positions{{{"in", 2}, position}};
  CAF_CHECK(decode_sink_positions(encode_sink_positions(positions)) == positions);
  CAF_CHECK(position.refused.size() == 1 && position.refused.contains(7));
  CAF_CHECK(!decode_sink_positions(R"([{"topic":"in"}])") && !decode_sink_positions("{}"));
}

CAF_TEST(the sink continues only if neither side has gone back) {
  const auto problem = [](sink_commit committed) {
    return sink_position_problem({{{"in", 0}, {.first = 10, .next = 20}}}, {{{"in", 0}, committed}}, "a").value_or("");
  };
  CAF_CHECK_EQUAL(problem({.offset = 10, .written = 10}), ""); // a crash between the two commits
  CAF_CHECK_EQUAL(problem({.offset = 23, .written = 20}), ""); // transaction markers
  CAF_CHECK_EQUAL(problem({.offset = 20, .written = 30}), ""); // rewound after a restore
  CHECK_CONTAINS(problem({.offset = 30, .written = 30}), "reset-offsets a --topic in --partition 0 --to 20");
  CHECK_CONTAINS(problem({.offset = 9, .written = 9}), "troupe actor reset a");
}
