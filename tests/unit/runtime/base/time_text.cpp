#define CAF_SUITE time_text

#include "caf/test/unit_test.hpp"

#include "runtime/base/time_text.hpp"

using namespace troupe;

CAF_TEST(times are formatted in UTC) {
  const std::string format = "%Y-%m-%dT%H:%M:%E3SZ";
  CAF_CHECK_EQUAL(format_utc(format, timestamp_ms{1'769'860'800'050}), "2026-01-31T12:00:00.050Z");
  CAF_CHECK_EQUAL(format_utc(format, timestamp_ms{-1}), "1969-12-31T23:59:59.999Z");
}

CAF_TEST(a timestamp needs a time zone and must fit its ticks) {
  CAF_CHECK_EQUAL(rfc3339::parse_timestamp("2026-01-31T13:00:00.05+01:00", 3).value(), 1'769'860'800'050);
  CAF_CHECK_EQUAL(rfc3339::parse_local_timestamp("2026-01-31 12:00", 0).value(), 1'769'860'800);
  for (const auto* text : {"2026-01-31T12:00:00", "2026-02-30T12:00:00Z", "2026-01-31T12:00:00.0001Z"})
    CAF_CHECK(!rfc3339::parse_timestamp(text, 3));
  CAF_CHECK(!rfc3339::parse_timestamp("2263-01-01T00:00:00Z", 9));
}
