#define CAF_SUITE admin_shown_record

#include "caf/test/unit_test.hpp"

#include "actors/admin/console/record_search.hpp"
#include "actors/admin/shown_record.hpp"
#include "runtime/record/batch_view.hpp"
#include "runtime/record/builder.hpp"

#include <nlohmann/json.hpp>

using namespace troupe;
using namespace troupe::admin;

namespace {

/// With the limits of a search.
nlohmann::json shown(std::string_view key, std::optional<std::string_view> value,
                     const std::vector<record::header_view>& headers = {}) {
  record::batch_builder builder;
  CAF_REQUIRE(builder.add(timestamp_ms{1}, key, value, headers).has_value());
  const auto batch = builder.build();
  record::decompression_budget budget;
  auto records = record::batch_records::open(record::batch_view::parse(batch.view()).value(), budget).value();
  const record_query query{};
  return record_json(
      show_record(0, offset{0}, timestamp_ms{1}, records.next().value(), query.shown_max_bytes, query.headers_max));
}

} // namespace

CAF_TEST(an empty key differs from a missing value) {
  auto json = shown("", std::nullopt);
  CAF_CHECK(json["value"].is_null());
  CAF_CHECK_EQUAL(json["key"]["text"].get<std::string>(), "");
}

CAF_TEST(text is not cut within a character) {
  auto json = shown("\xc3\xa4", std::string(1'023, 'z') + "\xc3\xa4");
  CAF_CHECK_EQUAL(json["key"]["text"].get<std::string>(), "\xc3\xa4");
  CAF_CHECK_EQUAL(json["value"]["text"].get<std::string>(), std::string(1'023, 'z'));
  CAF_CHECK_EQUAL(json["value"]["size_bytes"].get<int>(), 1'025);
}

CAF_TEST(what is not text or too long is shown in part) {
  auto json = shown("\x01\xff", std::string(5'000, 'y'), std::vector<record::header_view>(20, {"name", std::nullopt}));
  CAF_CHECK_EQUAL(json["key"]["hex"].get<std::string>(), "01ff");
  CAF_CHECK_EQUAL(json["value"]["text"].get<std::string>().size(), 1'024u);
  CAF_CHECK_EQUAL(json["headers"].size(), 16u);
  CAF_CHECK(json["headers"][0]["value"].is_null());
}

CAF_TEST(surrogates and overlong forms are not text) {
  auto json = shown("\xed\xa0\xbd", "\xe0\x80\x80");
  CAF_CHECK_EQUAL(json["key"].dump(), R"({"hex":"eda0bd","size_bytes":3})");
  CAF_CHECK_EQUAL(json["value"].dump(), R"({"hex":"e08080","size_bytes":3})");
}
