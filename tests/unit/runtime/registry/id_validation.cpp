#define CAF_SUITE id_validation
#include "caf/test/unit_test.hpp"

#include "runtime/record/builder.hpp"
#include "runtime/record/validator.hpp"
#include "runtime/registry/id_validator.hpp"
#include "runtime/schema/framing.hpp"
#include "tests/unit/runtime/registry/test_registry.hpp"

using namespace troupe;
using namespace troupe::test;
using registry::id_validator;
using schema::frame;

namespace {

using values = std::vector<std::optional<std::string>>;

bytes batch_of(const values& all, std::vector<record::header_view> headers = {},
               record::compression codec = record::compression::none) {
  record::batch_builder builder{{.compression = codec, .compression_level = {}}};
  for (const auto& value : all)
    CAF_REQUIRE(builder.add(timestamp_ms{1'000 + builder.record_count() % 2}, "key", value, headers).has_value());
  return builder.build();
}

struct validated_topic : test_registry {
  validated_topic() {
    rules.is_internal = true;
    topic.value_schema_validation = true;
    add("orders-value", avro_record({"a"}));
    add("Invoice", avro_record({"a"}, "Invoice"));
  }

  id_validator::verdict settle(const bytes& batch) {
    for (auto arrival = validator.next_arrival();;) {
      auto verdict = validator.check(topic, batch.view(), arrival, now_ms);
      for (const auto& claim : verdict.to_ask) {
        ++requests;
        validator.learn(claim,
                        is_down ? registry::error_response(registry::api_code::no_leader, "down")
                                : send(registry::claim_request("orders", claim)),
                        now_ms);
      }
      if (!verdict.must_wait)
        return verdict;
    }
  }
  errc code_of(const values& all) { return settle(batch_of(all)).refusal.code; }

  metadata::topic_options topic;
  id_validator validator;
  std::int64_t now_ms = 0;
  int requests = 0;
  bool is_down = false;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(id_validation_tests, validated_topic)

CAF_TEST(a refusal names the records at fault and null values pass) {
  auto verdict = settle(batch_of({frame(1, "x"), std::nullopt, frame(2, "x"), frame(1, ""), frame(3, "x")}));
  CAF_CHECK(verdict.refusal == errc::invalid_record);
  const decltype(verdict.records) wanted{
      {2, "the value's schema id 2 is not registered under the subject 'orders-value'"},
      {4, "the value's schema id 3 is not in the schema registry"}};
  CAF_CHECK(verdict.records == wanted);
  for (const auto& bare : {std::string{}, std::string{"{}"}, frame(1, "").substr(0, 4), std::string(17, '\1')})
    CAF_CHECK(code_of({frame(1, "x"), bare}) == errc::invalid_record);
  CAF_CHECK_EQUAL(requests, 3);
  topic.key_schema_validation = true;
  CAF_CHECK(code_of({frame(1, "x")}) == errc::invalid_record);
}

CAF_TEST(a compressed batch is checked and then needs no second pass) {
  for (auto codec : {record::compression::none, record::compression::zstd}) {
    CAF_CHECK(settle(batch_of({frame(1, "x"), "bare"}, {}, codec)).refusal == errc::invalid_record);
    auto batch = batch_of(values(3, frame(1, "x")), {}, codec);
    record::validation_rules checks;
    checks.warrant = settle(batch).warrant;
    CAF_CHECK(checks.warrant.records_of(record::batch_view::parse(batch.view()).value()) != nullptr);
    record::decompression_budget budget;
    CAF_CHECK_EQUAL(record::validate_batch(batch.view(), checks, budget).value().max_timestamp_offset_delta, 1);
    batch.mutable_data()[batch.size() - 1] ^= 1;
    CAF_CHECK(settle(batch).refusal == errc::checksum_mismatch);
  }
}

CAF_TEST(a header takes precedence and may hold a GUID) {
  auto header = [&](int id) { return '\1' + std::string{state.find_id(id)->content->guid.data(), 16}; };
  auto code = [&](const std::string& value, const std::string& id, std::string_view name = "__value_schema_id") {
    return settle(batch_of({value, value}, {{"other", "x"}, {name, id}})).refusal.code;
  };
  CAF_CHECK(code("bare", header(1)) == errc::none);
  CAF_CHECK(code("bare", frame(1, "")) == errc::none);
  CAF_CHECK(code(frame(1, "x"), header(2)) == errc::invalid_record);
  CAF_CHECK(code("bare", header(1), "__key_schema_id") == errc::invalid_record);
}

CAF_TEST(the strategy names the subject) {
  topic.value_subject_strategy = metadata::subject_strategy::record_name;
  CAF_CHECK(code_of({frame(2, "a"), frame(2, "bb")}) == errc::none);
  CAF_CHECK(code_of({frame(1, "a")}) == errc::invalid_record);
  topic.value_subject_strategy = metadata::subject_strategy::topic_record_name;
  CAF_CHECK(code_of({frame(2, "a")}) == errc::invalid_record);
  CAF_CHECK(settle(batch_of({frame(2, "a")})).records.at(0).second.find("Invoice") == std::string::npos);
  add("orders-Invoice", avro_record({"a"}, "Invoice"));
  CAF_CHECK(code_of({frame(2, "a")}) == errc::none);
  auto id = add("orders-shop.Second", "syntax = \"proto3\"; package shop; message First {} message Second {}",
                {{"schemaType", "PROTOBUF"}});
  CAF_CHECK(code_of({frame(id, "\2\2")}) == errc::none);
  CAF_CHECK(code_of({frame(id, "\2\2"), frame(id, std::string(1, '\0'))}) == errc::invalid_record);
}

CAF_TEST(a rejection that was asked for before a batch arrived does not count for it) {
  auto batch = batch_of({frame(3, "x")});
  auto first = validator.next_arrival();
  auto claim = validator.check(topic, batch.view(), first, 0).to_ask.at(0);
  auto answer = send(registry::claim_request("orders", claim));
  add("orders-value", avro_record({"a", "b?"}));
  auto second = validator.next_arrival();
  CAF_CHECK(validator.check(topic, batch.view(), second, 0).to_ask.empty());
  validator.learn(claim, answer, 0);
  CAF_CHECK(validator.check(topic, batch.view(), first, 0).refusal == errc::invalid_record);
  CAF_CHECK_EQUAL(validator.check(topic, batch.view(), second, 0).to_ask.size(), 1u);
}

CAF_TEST(known ids outlast an outage but not a delete) {
  CAF_CHECK(code_of({frame(1, "x")}) == errc::none && code_of({frame(1, "y")}) == errc::none && requests == 1);
  is_down = true;
  now_ms += id_validator::expiry_ms;
  CAF_CHECK(code_of({frame(1, "x")}) == errc::none);
  CAF_CHECK(code_of({frame(2, "x")}) == errc::not_enough_replicas);
  is_down = false;
  call("DELETE /subjects/orders-value");
  now_ms += id_validator::refresh_ms;
  CAF_CHECK(code_of({frame(1, "x")}) == errc::none);
  CAF_CHECK(code_of({frame(1, "x")}) == errc::invalid_record);
}

CAF_TEST_FIXTURE_SCOPE_END()
