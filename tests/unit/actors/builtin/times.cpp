#define CAF_SUITE times

#include "actors/builtin/time_parser.hpp"
#include "runtime/base/time_text.hpp"

#include "caf/test/unit_test.hpp"

using namespace troupe;
using namespace std::chrono_literals;

namespace {

std::int64_t utc_ms(const std::string& text) { return rfc3339::parse_timestamp(text + 'Z', 3).value(); }

/// In UTC, or the error.
std::string parsed(std::string_view text, const std::string& format = "", const std::string& zone = "UTC",
                   const std::string& reference = "2026-02-01T06:00:00") {
  metadata::actor_configs options{{"time_zone", zone}};
  if (!format.empty())
    options["time_format"] = format;
  builtin::option_reader read{options};
  const auto time_ms = builtin::time_parser{read}.parse(text, utc_ms(reference));
  read.require_valid();
  if (!time_ms)
    return time_ms.error().detail;
  return cctz::format("%F %H:%M:%E*S", std::chrono::system_clock::time_point{*time_ms * 1ms}, cctz::utc_time_zone());
}

} // namespace

CAF_TEST(usual times need no format) {
  for (const auto* text : {"1769860859.5", "1769860859500", "1769860859500999", "1769860859500999999",
                           " 2026-01-31t12:00:59.5z\r", "2026-01-31T17:30:59.500123456+05:30",
                           "2026-01-31 12:00:59,500", "2026-01-31 04:00:59.5-08", "2026/01/31 12:00:59.50 UTC",
                           "31/JAN/2026:13:00:59.5 +0100", "Jan 31 12:00:59.5", "Sat Jan 31 12:00:59.500000 2026"})
    CAF_CHECK_EQUAL(parsed(text), "2026-01-31 12:00:59.5");
  for (const auto* text : {"1769860859", "Sat, 31 Jan 2026 12:00:59 GMT", "Sat Jan 31 12:00:59 UTC 2026"})
    CAF_CHECK_EQUAL(parsed(text), "2026-01-31 12:00:59");
  for (const std::string text : {"", "null", "nan", "-1", "1e99", "01/02/2026", "17/06/09 20:10:40", "2026-02-30",
                                 "2026-01-31 01:00:00 PM", "2026-01-31 12:00:59 PST", "1969-12-31"})
    CAF_CHECK_EQUAL(parsed(text).substr(1, text.size()), text);
}

CAF_TEST(RFC 3339 gives the same time with and without its format) {
  for (const std::string time :
       {"1970-01-02T00:00:00", "2024-02-29T23:59:59", "2016-12-31T23:59:60", "2300-01-01T00:00:00"})
    for (const auto* fraction : {"", ".1", ".9999", ".0123456789"})
      for (const auto* zone : {"", "Z", "+14:00", "-03:30"})
        CAF_CHECK_EQUAL(parsed(time + fraction + zone, "", "Asia/Tokyo"),
                        parsed(time + fraction + zone, "%FT%T%.f%Z", "Asia/Tokyo"));
}

CAF_TEST(a time does not depend on the one before it) {
  const std::array texts{"2026-01-31 12:00",
                         "2026-01-31 12:00:59",
                         "2026-01-31T12:00Z",
                         "2026-01-31T12:00:59",
                         "2026-01-31",
                         "2026/01/31 12:00:59",
                         "Jan 31 12:00:59",
                         "Sat Jan 31 12:00:59 2026",
                         "31 Jan 2026 12:00:59",
                         "31 Jan 2026",
                         "Sat Jan 31 12:00:59 UTC 2026"};
  builtin::option_reader read{metadata::actor_configs{}};
  const builtin::time_parser times{read};
  const auto reference_ms = utc_ms("2026-02-01T00:00:00");
  for (const auto* before : texts)
    for (const auto* text : texts) {
      CAF_CHECK(times.parse(before, reference_ms));
      CAF_CHECK_EQUAL(times.parse(text, reference_ms).value_or(0),
                      builtin::time_parser{read}.parse(text, reference_ms).value());
    }
}

CAF_TEST(an ISO week gives its date) {
  CAF_CHECK_EQUAL(parsed("2020-W05-6", "%G-W%V-%u"), "2020-02-01 00:00:00");
  CAF_CHECK_EQUAL(parsed("2020W537", "%GW%V%u"), "2021-01-03 00:00:00");
  CAF_CHECK_EQUAL(parsed("2020-W01", "%G-W%V"), "2019-12-30 00:00:00");
  CAF_CHECK_EQUAL(parsed("2021-W53", "%G-W%V"), "\"2021-W53\" is not a time in the format %G-W%V");
}

CAF_TEST(a Unix time is the same in each zone) {
  CAF_CHECK_EQUAL(parsed("1761082076+0230", "%s%z", "Asia/Tokyo"), "2025-10-21 21:27:56");
  CAF_CHECK_EQUAL(parsed("at 1761082076.25 PST", "at %s%.f %Z"), "2025-10-21 21:27:56.25");
  CAF_CHECK_EQUAL(parsed("1969-12-31"), "\"1969-12-31\" is before 1970");
}

CAF_TEST(a repeated time takes its year from each record) {
  builtin::option_reader read{metadata::actor_configs{}};
  const builtin::time_parser times{read};
  for (const std::string year : {"2025", "2025", "2026"}) {
    const auto reference_ms = utc_ms(year + "-02-01T00:00:00");
    CAF_CHECK(!times.parse("", reference_ms));
    CAF_CHECK_EQUAL(times.parse("Jan 31 12:00:59", reference_ms).value(), utc_ms(year + "-01-31T12:00:59"));
  }
}

CAF_TEST(a format that reads a field twice gets a warning) {
  for (const auto& [format, count] :
       {std::pair{"%Y-%M-%d %H:%M:%S", 1u}, {"%F %H:%-m", 1u}, {"%Y-%m-%D", 1u}, {"%a %F %T%.f %%M %Z", 0u}}) {
    builtin::option_reader read{metadata::actor_configs{{"time_format", format}}};
    const builtin::time_parser times{read};
    CAF_CHECK(read.problems().empty());
    CAF_CHECK_EQUAL(read.warnings().size(), count);
  }
}

CAF_TEST(a format may have fractions and leave parts out) {
  for (const auto& [text, format, time] : std::vector<std::array<std::string, 3>>{
           {"1769860859", "milliseconds", "1970-01-21 11:37:40.859"},
           {"1.001", "%s", "1970-01-01 00:00:01.001"},
           {"20260131120059123", "%Y%m%d%H%M%S%f", "2026-01-31 12:00:59.123"},
           {"20260131-1:2:3:4", "%Y%m%d-%T:%L", "2026-01-31 01:02:03.004"},
           {"1/31/26 01:00:59.25 PM", "%D %I:%M:%S.%f %p", "2026-01-31 13:00:59.25"},
           {"2026-01-31 04:00 -0800 PST", "%F %R %z %Z", "2026-01-31 12:00:00"},
           {"2026-03", "%Y-%m", "2026-03-01 00:00:00"},
           {"2026 032", "%Y %j", "2026-02-01 00:00:00"},
           {"Dec 31", "%b %d", "2025-12-31 00:00:00"},
           {"Feb 29", "%b %d", "2024-02-29 00:00:00"},
           {"23:59", "%R", "2026-01-31 23:59:00"}})
    CAF_CHECK_EQUAL(parsed(text, format), time);
}

CAF_TEST(a local time is read in its zone) {
  CAF_CHECK_EQUAL(parsed("Jan  1 08:00:00", "", "Asia/Tokyo", "2025-12-31T23:00:01"), "2025-12-31 23:00:00");
  CAF_CHECK_EQUAL(parsed("2025-11-02 01:30:00 PDT", "", "America/Los_Angeles"), "2025-11-02 08:30:00");
  CAF_CHECK_EQUAL(parsed("2025-11-02 01:30:00 PST", "", "America/Los_Angeles"), "2025-11-02 09:30:00");
  for (const std::string hour : {"00", "01"})
    CAF_CHECK_EQUAL(parsed("2025-10-26 02:30:00", "", "Europe/Berlin", "2025-10-26T" + hour + ":30:05"),
                    "2025-10-26 " + hour + ":30:00");
}

CAF_TEST(local windows cover a year without a gap or an overlap) {
  for (const auto* name :
       {"Europe/Berlin", "America/Havana", "America/Sao_Paulo", "America/St_Johns", "Asia/Kathmandu", "Pacific/Apia"})
    for (const auto size : {1h, 2h, 24h}) {
      const auto zone = builtin::time_zone::load(name).value();
      auto start_ms = zone.windows_at(utc_ms("2011-01-10T00:00:00"), size, size).at(0).first;
      for (const auto last_ms = utc_ms("2012-01-10T00:00:00"); start_ms < last_ms;) {
        const auto found = zone.windows_at(start_ms, size, size);
        if (found.size() != 1 || found[0].first != start_ms
            || zone.windows_at(found[0].second - 1, size, size) != found)
          CAF_FAIL(name << " at " << start_ms << " with " << size.count() << " h");
        start_ms = found[0].second;
      }
      CAF_CHECK_EQUAL(zone.windows_at(start_ms, 3 * size, size).size(), 3U);
    }
}

CAF_TEST(a format that ignored zone names still reads them and reports it) {
  builtin::option_reader read{metadata::actor_configs{{"time_format", "%F %T %Z"}}};
  builtin::time_parser parser{read};
  std::string problem;
  parser.tolerate_unknown_zones([&](const std::string& text) { problem = text; });
  CAF_CHECK_EQUAL(parser.parse("2026-01-31 12:00:00 UTC", 0).value_or(0), utc_ms("2026-01-31T12:00:00"));
  CAF_CHECK_EQUAL(problem, "");
  CAF_CHECK_EQUAL(parser.parse("2026-01-31 12:00:00 CET", 0).value_or(0), utc_ms("2026-01-31T12:00:00"));
  CAF_CHECK(problem.starts_with("a time has the unknown zone CET, and was read as UTC"));
}

CAF_TEST(a 12 hour clock is not taken for a zone) {
  CAF_CHECK(parsed("2026-01-31 1:00:59 PM").find("set options.time_format with %I and %p") != std::string::npos);
  CAF_CHECK_EQUAL(parsed("2026-01-31 1:00:59 PM", "%Y-%m-%d %I:%M:%S %p"), "2026-01-31 13:00:59");
}
