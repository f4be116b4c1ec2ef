#define CAF_SUITE json_numbers

#include <troupe/json_codec.hpp>

#include "caf/test/unit_test.hpp"

#include <random>

using namespace troupe;

namespace {

template <class T>
std::string json_error(const std::string& text) {
  try {
    json_codec<T>::decode(text);
    return {};
  } catch (const decode_error& thrown) {
    return thrown.what();
  }
}

template <class T>
void check_integer(std::int64_t number) {
  const auto text = std::to_string(number);
  if (json_error<T>(text).empty() != std::in_range<T>(number))
    CAF_ERROR(text << " in " << sizeof(T) << " bytes");
  if (number / (1LL << 50) == 0
      && (json_error<T>(text + ".0").empty() != std::in_range<T>(number) || json_error<T>(text + ".5").empty()))
    CAF_ERROR(text << " with a fraction in " << sizeof(T) << " bytes");
}

struct basket {
  std::set<int> sizes;
  std::map<std::string, std::int64_t> cents;
  float weight = 0;
};
TROUPE_JSON_WITH_DEFAULTS(basket, sizes, cents, weight)

class stamp {
  friend void to_json(nlohmann::json&, const stamp&);
  friend void from_json(const nlohmann::json&, stamp&);
  int cents = 0;
};
TROUPE_JSON(stamp, cents)

struct parcel {
  std::string name;
  std::int8_t value = 0;
  stamp postage;
  basket content;
};
TROUPE_JSON_WITH_DEFAULTS(parcel, name, value, postage, content)

struct delivery {
  parcel first;
};
TROUPE_JSON(delivery, first)

/// Reads euros, writes cents, and ignores the id that it is given.
struct converted {
  long cents = 0;
};
void to_json(nlohmann::json& out, const converted& value) { out = {{"id", 0}, {"price", value.cents}}; }
void from_json(const nlohmann::json& in, converted& value) {
  value.cents = std::lround(in.at("price").get<double>() * 100);
}

struct rounded {
  long degrees = 0;
};
void to_json(nlohmann::json& out, const rounded& value) { out = value.degrees; }
void from_json(const nlohmann::json& in, rounded& value) { value.degrees = std::lround(in.get<double>()); }

struct forecast {
  rounded now;
  std::map<int, std::vector<rounded>> days;
  std::pair<int, rounded> peak;
};
TROUPE_JSON_WITH_DEFAULTS(forecast, now, days, peak)

} // namespace

CAF_TEST(an integer field takes exactly the numbers that it can hold) {
  std::mt19937_64 random{1};
  for (auto shift = 0; shift < 640; ++shift) {
    const auto number = static_cast<std::int64_t>(random()) >> (shift % 64);
    check_integer<std::int8_t>(number);
    check_integer<std::uint16_t>(number);
    check_integer<std::int32_t>(number);
    check_integer<std::uint32_t>(number);
    check_integer<std::int64_t>(number);
    check_integer<std::uint64_t>(number);
  }
  for (const auto* text : {"9223372036854775808", "18446744073709551616", "1e30", "-1e30", "1e-3"})
    CAF_CHECK(!json_error<std::int64_t>(text).empty());
}

CAF_TEST(nested numbers are checked and named) {
  CAF_CHECK(json_error<basket>(R"({"cents":{"tea":19.99}})").find("19.99 does not fit the type of value.cents.tea")
            != std::string::npos);
  CAF_CHECK(!json_error<basket>(R"({"sizes":[2.5,1]})").empty());
  CAF_CHECK(!json_error<basket>(R"({"weight":1e300})").empty());
}

CAF_TEST(each field of a declared struct is checked) {
  auto error_of = [](const std::string& fields) { return json_error<delivery>(R"({"first":{)" + fields + "}}"); };
  for (const auto* field : {R"("value":128)", R"("content":{"sizes":[0.5]})"})
    CAF_CHECK(error_of(field).find("does not fit the type of value.first.") != std::string::npos);
  CAF_CHECK_EQUAL(error_of(R"("name":"a","value":127,"postage":{"cents":1},"content":{"sizes":[2,1]})"), "");
}

CAF_TEST(reordering and rounding and handwritten conversions are no errors) {
  CAF_CHECK_EQUAL(json_error<basket>(R"({"sizes":[257,1,1,2e3],"weight":0.1,"unknown":0.5})"), "");
  CAF_CHECK_EQUAL(json_error<converted>(R"({"id":256,"price":19.99})"), "");
}

CAF_TEST(only the numbers that Troupe converts are checked) {
  CAF_CHECK_EQUAL(json_error<rounded>("19.2"), "");
  CAF_CHECK_EQUAL(json_error<forecast>(R"({"now":19.2,"days":[[1,[0.4,7.7]]],"peak":[3,30.1]})"), "");
  CAF_CHECK(!json_error<forecast>(R"({"days":[[1.5,[0]]]})").empty());
  CAF_CHECK(!json_error<forecast>(R"({"peak":[3.5,30]})").empty());
}
