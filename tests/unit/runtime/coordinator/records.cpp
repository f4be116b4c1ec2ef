#define CAF_SUITE coordinator_records
#include "caf/test/unit_test.hpp"

#include "runtime/coordinator/group_records.hpp"

using namespace troupe;
using namespace troupe::coordinator;

namespace {

std::string hex(const std::vector<char>& bytes) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string text;
  for (auto c : bytes) {
    text += digits[static_cast<unsigned char>(c) >> 4];
    text += digits[static_cast<unsigned char>(c) & 15];
  }
  return text;
}

std::string_view view(const std::vector<char>& bytes) { return {bytes.data(), bytes.size()}; }

std::optional<group_record> read(const encoded_record& what) {
  auto found = decode(view(what.key), what.value ? std::optional{view(*what.value)} : std::nullopt);
  CAF_REQUIRE(found.has_value());
  return *found;
}

generation_record generation() {
  stored_generation what{"consumer", 7, "range", "m1", timestamp_ms{5}, {}};
  what.members.push_back({{"m1", {}}, "c", "/h", 60, 10, bytes::copy_of("sub"), bytes::copy_of("as")});
  what.members.push_back({{"m2", "i2"}, "c", "/h", 60, 10, bytes::copy_of(""), bytes::copy_of("")});
  return {"g", what};
}

} // namespace

CAF_TEST(an offset is stored as Kafka stores it) {
  stored_offset value{offset{9}, leader_epoch{2}, "m", timestamp_ms{5}, {}};
  value.topic.bytes[15] = 0xab;
  auto made = encode(offset_record{"g", {"t", 3}, value});
  CAF_CHECK_EQUAL(hex(made.key), "0001"
                                 "000167"
                                 "000174"
                                 "00000003");
  CAF_REQUIRE(made.value.has_value());
  CAF_CHECK_EQUAL(hex(*made.value), "0004"
                                    "0000000000000009"
                                    "00000002"
                                    "026d"
                                    "0000000000000005"
                                    "010010"
                                    "000000000000000000000000000000ab");
  CAF_CHECK(read(made) == (group_record{offset_record{"g", {"t", 3}, value}}));
}

CAF_TEST(a generation is stored as Kafka stores it) {
  auto made = encode(generation());
  CAF_CHECK_EQUAL(hex(made.key), "0002"
                                 "000167");
  CAF_REQUIRE(made.value.has_value());
  CAF_CHECK_EQUAL(hex(*made.value).substr(0, 90), "0003"
                                                  "0008636f6e73756d6572"
                                                  "00000007"
                                                  "000572616e6765"
                                                  "00026d31"
                                                  "0000000000000005"
                                                  "00000002"
                                                  "00026d31"
                                                  "ffff");
}

CAF_TEST(what is written is read back and a deletion stays one) {
  for (auto& what : {group_record{generation()}, group_record{generation_record{"g", {}}},
                     group_record{offset_record{"", {"t", 0}, {}}}}) {
    auto found = read(encode(what));
    CAF_REQUIRE(found.has_value());
    CAF_CHECK(*found == what);
  }
}

CAF_TEST(older versions are read and other kinds passed over) {
  auto key = encode(offset_record{"g", {"t", 3}, {}}).key;
  std::string_view v1{"\0\1"
                      "\0\0\0\0\0\0\0\7"
                      "\0\1m"
                      "\0\0\0\0\0\0\0\5"
                      "\0\0\0\0\0\0\0\6",
                      29};
  auto found = decode(view(key), v1);
  CAF_REQUIRE(found && *found);
  auto& value = std::get<offset_record>(**found).value;
  CAF_REQUIRE(value.has_value());
  CAF_CHECK_EQUAL(value->at.value(), 7);
  CAF_CHECK_EQUAL(value->epoch.value(), -1);
  std::string_view v3{"\0\3"
                      "\0\0\0\0\0\0\0\7"
                      "\0\0\0\2"
                      "\0\1m"
                      "\0\0\0\0\0\0\0\5",
                      25};
  found = decode(view(key), v3);
  CAF_REQUIRE(found && *found);
  CAF_CHECK(std::get<offset_record>(**found).value
            == (stored_offset{offset{7}, leader_epoch{2}, "m", timestamp_ms{5}, {}}));
  auto other = decode(std::string_view{"\0\13\0\1g", 5}, std::nullopt); // Kafka's share group
  CAF_CHECK(other && !*other);
}

CAF_TEST(what is cut off anywhere is refused) {
  auto whole = encode(generation());
  for (std::size_t size = 0; size < whole.value->size(); ++size)
    CAF_CHECK(!decode(view(whole.key), view(*whole.value).substr(0, size)));
  for (std::size_t size = 0; size < whole.key.size(); ++size)
    CAF_CHECK(!decode(view(whole.key).substr(0, size), std::nullopt));
  CAF_CHECK(decode(view(whole.key), std::string_view{"\0\4", 2}).error() == errc::unsupported_version);
}

CAF_TEST(a group lies in the partition where Kafka puts it) {
  CAF_CHECK_EQUAL(partition_of("", 50), 0);
  CAF_CHECK_EQUAL(partition_of("test", 50), 48);
  CAF_CHECK_EQUAL(partition_of("my-group", 50), 12);
  CAF_CHECK_EQUAL(partition_of("orders", 50), 31);
  CAF_CHECK_EQUAL(partition_of("gr\u00fcppe", 50), 12);
  CAF_CHECK_EQUAL(partition_of("\u7fa4", 50), 26);
  CAF_CHECK_EQUAL(partition_of("\U0001f600-team", 50), 1);
  CAF_CHECK_EQUAL(partition_of("polygenelubricants", 50), 0); // whose hash has no absolute value
  CAF_CHECK_EQUAL(partition_of("\xf0\x9f", 50) >= 0, true);   // no text at all
}

CAF_TEST(an expiry time is stored with or without a topic id) {
  for (auto id : {topic_id{}, topic_id{{7}}}) {
    offset_record what{
        "g", {"t", 3}, stored_offset{offset{1}, no_leader_epoch, "", timestamp_ms{5}, id, timestamp_ms{9}}};
    auto stored = encode(what);
    CAF_CHECK(decode(view(stored.key), view(*stored.value)).value() == group_record{what});
  }
}
