#define CAF_SUITE batch_warrant
#include "caf/test/unit_test.hpp"

#include "runtime/record/validator.hpp"
#include "tests/unit/runtime/record/support.hpp"

using namespace record_test;

namespace {

struct vouched_batch {
  std::string data;
  batch_warrant warrant;
};

vouched_batch build(batch_builder& builder) {
  vouched_batch made;
  made.data = builder.build(&made.warrant).view();
  return made;
}

vouched_batch batch_of(std::string_view value) {
  batch_builder builder;
  static_cast<void>(builder.add(timestamp_ms{now_ms}, "key", value));
  return build(builder);
}

vouched_batch random_batch(random_source& random) {
  batch_options options;
  options.compression = all_codecs[random.below(5)];
  options.is_control = random.one_in(20);
  options.timestamps = random.one_in(20) ? timestamp_type::log_append_time : timestamp_type::create_time;
  batch_builder builder{options};
  auto may_lack_keys = random.one_in(2);
  for (auto left = 1 + random.below(5); left > 0; --left) {
    auto time = random.one_in(30) ? -1 - static_cast<std::int64_t>(random.below(2))
                                  : now_ms - 10 + static_cast<std::int64_t>(random.below(21));
    auto key = may_lack_keys && random.one_in(3) ? std::nullopt : std::optional<std::string_view>{"key"};
    static_cast<void>(builder.add(timestamp_ms{time}, key, random_text(random, 100)));
  }
  return build(builder);
}

validation_rules random_rules(random_source& random) {
  validation_rules rules;
  rules.now = timestamp_ms{now_ms};
  rules.max_message_bytes = random.one_in(5) ? 200 : 10'000;
  rules.timestamps = random.one_in(4) ? timestamp_type::log_append_time : timestamp_type::create_time;
  rules.timestamp_before_max_ms = static_cast<std::int64_t>(random.below(15));
  rules.timestamp_after_max_ms = static_cast<std::int64_t>(random.below(15));
  rules.compacted = random.one_in(3);
  rules.zstd_allowed = !random.one_in(4);
  return rules;
}

/// All that comes of a check, as a text.
std::string verdict(const std::string& batch, const validation_rules& rules, std::size_t unpacked_max_bytes) {
  decompression_budget budget{unpacked_max_bytes};
  std::vector<record_error> refused;
  auto info = validate_batch(batch, rules, budget, &refused);
  auto said = info ? std::to_string(info->max_timestamp.value()) + " of "
                         + std::to_string(info->max_timestamp_offset_delta)
                         + (info->needs_timestamp ? ", to be set" : "")
                   : info.error().message();
  for (auto& one : refused)
    said.append("; ").append(std::to_string(one.index)).append(" ").append(name(one.code));
  return said;
}

bool finds_damage(const std::string& batch, const validation_rules& rules) {
  decompression_budget budget;
  return code_of(validate_batch(batch, rules, budget)) == "checksum_mismatch";
}

} // namespace

CAF_TEST(what the builder vouches for is not gone over again) {
  auto batch = batch_of("value");
  batch.data.back() = static_cast<char>(batch.data.back() ^ 1);
  validation_rules rules;
  CAF_CHECK(finds_damage(batch.data, rules));
  rules.warrant = batch.warrant;
  CAF_CHECK(!finds_damage(batch.data, rules));
}

CAF_TEST(a warrant counts for no other batch) {
  validation_rules rules;
  rules.warrant = batch_of("one").warrant;
  auto other = batch_of("two").data;
  other.back() = static_cast<char>(other.back() ^ 1);
  CAF_CHECK(finds_damage(other, rules));
}

CAF_TEST(with a warrant the same batches are refused for the same reasons) {
  random_source random{5};
  std::size_t good = 0, refused = 0;
  for (int i = 0; i < 20'000; ++i) {
    auto batch = random_batch(random);
    auto rules = random_rules(random);
    auto unpacked_max_bytes = random.one_in(5) ? 100u : 10'000u;
    auto without = verdict(batch.data, rules, unpacked_max_bytes);
    rules.warrant = batch.warrant;
    CAF_REQUIRE_EQUAL(verdict(batch.data, rules, unpacked_max_bytes), without);
    ++(without.find(" of ") < 15 ? good : refused);
  }
  CAF_CHECK(good > 1000 && refused > 1000);
}
