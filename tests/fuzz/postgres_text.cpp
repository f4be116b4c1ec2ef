// The texts of PostgreSQL and of its users: URLs, names, values, rows of COPY, history files and stored state.
#include "runtime/base/text.hpp"
#include "runtime/postgres/copy_text.hpp"
#include "runtime/postgres/login_error.hpp"
#include "runtime/postgres/slot_checks.hpp"
#include <troupe/check.hpp>

#include <algorithm>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace troupe::postgres;
  const std::string text{reinterpret_cast<const char*>(data), size};
  if (const auto parsed = parse_address(text))
    CHECK(!parsed->user.empty() && !parsed->database.empty() && parsed->host.find_first_of(",/ ") == text.npos);
  if (const auto name = parse_table_name(text))
    CHECK(parse_table_name(name->quoted()).value() == *name);
  if (const auto at = parse_lsn(text))
    CHECK(parse_lsn(lsn_text(*at)) == at);
  CHECK(explain_login_error(text, {}, true).find('\n') == text.npos);

  for (const auto kind : {scalar_kind::text, scalar_kind::number, scalar_kind::json, scalar_kind::timestamp})
    for (const auto levels : {0, 1, 2}) {
      std::string out;
      CHECK(append_json(out, text, {kind, levels}) || !troupe::is_utf8(text));
    }
  auto line = text;
  CHECK(std::ssize(parse_copy_line(line)) == std::ranges::count(text, '\t') + 1);

  if (const auto state = decode_source_state(text))
    CHECK(decode_source_state(encode_state(*state)).value() == *state);
  if (const auto state = decode_table_state(text))
    CHECK(decode_table_state(encode_state(*state)).value() == *state);
  check_server({.system_id = "1", .timeline = 2, .history = text},
               {.system_id = "1", .timeline = 1, .position = stream_position{}}, {});
  return 0;
}
