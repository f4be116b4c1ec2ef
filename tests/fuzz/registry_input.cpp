// What the schema registry parses: records of _schemas, requests, calls between nodes, and the ids in produced batches.
// An input is a series of lines, each of which starts with a letter for its kind.
#include "actors/registry/call.hpp"
#include "runtime/base/crc32c.hpp"
#include "runtime/base/cursor.hpp"
#include "runtime/record/batch_format.hpp"
#include "runtime/record/builder.hpp"
#include "runtime/record/validator.hpp"
#include "runtime/registry/id_validator.hpp"
#include "tests/fuzz/fuzz.hpp"
#include "tests/unit/runtime/registry/test_registry.hpp"

namespace {

using namespace troupe;

void request(test::test_registry& registry, std::string_view line, std::string_view body) {
  auto answer = registry.send(test::test_registry::request_of(line, std::string{body}));
  CHECK(answer.status == 200 || test::json::parse(answer.body).contains("error_code"));
}

void peer_message(std::string_view data) {
  if (auto call = registry::decode_call(data)) {
    auto again = registry::encode_call(*call);
    CHECK(registry::decode_call({again.data(), again.size()}) == call);
  }
  registry::decode_reply(data);
}

/// `damage` overwrites the start of the records. A warrant must never change the outcome of the validation.
void produce(test::test_registry& registry, std::string_view value, std::string_view damage) {
  record::batch_builder builder;
  const std::array headers{record::header_view{"__key_schema_id", value}};
  CHECK(builder.add(timestamp_ms{1}, "key", value, headers).has_value());
  std::string batch{builder.build().view()};
  damage.copy(&batch[record::position::records], batch.size() - record::position::records);
  store_be(&batch[record::position::crc], crc32c(std::string_view{batch}.substr(record::position::attributes)));
  metadata::topic_options topic;
  topic.key_schema_validation = topic.value_schema_validation = true;
  topic.value_subject_strategy = metadata::subject_strategy::record_name;
  registry::id_validator validator;
  auto verdict = validator.check(topic, batch, validator.next_arrival(), 0);
  for (const auto& claim : verdict.to_ask)
    validator.learn(claim, registry.send(registry::claim_request("a", claim)), 0);
  CHECK(!validator.check(topic, batch, 1, 0).must_wait);
  record::validation_rules rules;
  record::decompression_budget budget;
  auto is_valid = record::validate_batch(batch, rules, budget).has_value();
  rules.warrant = verdict.warrant;
  CHECK(record::validate_batch(batch, rules, budget).has_value() == is_valid);
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  test::test_registry registry;
  registry.rules.is_internal = true;
  for (fuzz::input in{data, size}; !in.empty(); in.text(1)) {
    auto kind = in.number<char>();
    auto line = in.text(in.rest().find('\n'));
    auto first = line.substr(0, line.find('\t'));
    auto second = line.substr(std::min(first.size() + 1, line.size()));
    if (kind == 'R')
      request(registry, first, second);
    else if (kind == 'S')
      static_cast<void>(registry.replay(first, second.empty() ? std::nullopt : std::optional{second}));
    else if (kind == 'P')
      produce(registry, first, second);
    else
      peer_message(line);
  }
  return 0;
}
