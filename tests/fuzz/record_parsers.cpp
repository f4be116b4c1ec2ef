// A time format or CSV header, a line break and a record. Every line format gives valid JSON or an error, and the fast
// JSON reader agrees with the general one.
#include "actors/builtin/line_parser.hpp"
#include "actors/builtin/time_parser.hpp"
#include <troupe/check.hpp>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace troupe::builtin;
  using options = troupe::metadata::actor_configs;
  const std::string_view input{reinterpret_cast<const char*>(data), size};
  const auto first = input.substr(0, input.find('\n'));
  const auto record = input.substr(std::min(first.size() + 1, size));
  json::value object;
  for (const auto* format : {"access", "syslog", "logfmt", "csv", "json", "docker", "cri", R"(["cri","logfmt"])"}) {
    option_reader read{options{{"format", format}, {"columns", R"(["a","b"])"}}};
    if (line_parser{read}.parse(record, object).value_or(false))
      CHECK(json::parse(to_text(object), json::input::record).has_value());
  }
  for (const auto& chosen : {options{{"format", "csv"}}, options{{"format", "csv"}, {"columns", R"(["a","b"])"}}}) {
    option_reader read{chosen};
    if (line_parser{read}.parse(record, object, first).value_or(false))
      CHECK(json::parse(to_text(object), json::input::record).has_value());
  }
  for (json_reader reader; const auto text : {first, record}) {
    reader.read(text, object);
    CHECK(to_text(object) == to_text(troupe::schema_client::document_of(text)));
  }
  for (auto chosen : {options{}, options{{"time_format", std::string{first}}}}) {
    chosen["time_zone"] = "Europe/Berlin";
    option_reader read{chosen};
    const time_parser times{read};
    write_time(-1, first, times.zone());
    if (const auto time_ms = read.problems().empty() ? times.parse(record, 1'800'000'000'000).value_or(-1) : -1;
        time_ms >= 0)
      CHECK(times.zone().windows_at(time_ms, std::chrono::days{1}, std::chrono::days{1}).size() == 1);
  }
  return 0;
}
