#define CAF_SUITE partition_features
#include "caf/test/dsl.hpp"

#include "actors/partition/features/schemas/schema_verifier.hpp"
#include "runtime/schema/framing.hpp"
#include "tests/unit/actors/partition/partition_workshop.hpp"
#include "tests/unit/runtime/registry/test_registry.hpp"

using namespace troupe;

namespace {

/// Starts as a plain topic. The registry answers only when it is told to.
struct plain_partition : partition_workshop {
  plain_partition() {
    schemas.rules.is_internal = true;
    schemas.add("-value", test::avro_record({"a"})); // the workshop's topic has no name
    environment.schemas = std::make_shared<schema_id_source>();
    environment.schemas->ask = [this](const registry::request& what, auto done) {
      answers.emplace_back([done, answer = schemas.send(what)] { done(answer); });
    };
    start();
  }

  void tell(auto message) {
    caf::anon_send(one, std::move(message));
    run();
  }

  void set_validation(bool is_on) {
    options.value_schema_validation = is_on;
    tell(options_changed{options});
  }

  void produce(const std::string& value) {
    record::batch_builder builder{{}};
    CAF_REQUIRE(builder.add(clock.now, "key", value, {}));
    append(builder.build());
  }

  void answer() {
    for (const auto& deliver : std::exchange(answers, {}))
      deliver();
    run();
  }

  test::test_registry schemas;
  std::vector<std::function<void()>> answers;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(partition_features_tests, plain_partition)

CAF_TEST(appends keep their order when schema validation starts and ends) {
  produce("before");
  set_validation(true);
  produce(schema::frame(1, "held"));
  produce(schema::frame(1, "behind"));
  CAF_CHECK_EQUAL(box.appends.size(), 1U);
  set_validation(false);
  produce("after");
  CAF_CHECK_EQUAL(box.appends.size(), 1U);
  answer();
  const std::vector<std::string> wanted{"before", "held", "behind", "after"};
  CAF_REQUIRE_EQUAL(box.appends.size(), wanted.size());
  for (std::size_t i = 0; i < wanted.size(); ++i)
    CAF_CHECK(box.appends[i].batch.view().find(wanted[i]) != std::string_view::npos);
}

CAF_TEST(an unknown schema is refused and the batch behind it is appended) {
  set_validation(true);
  produce(schema::frame(7, "unknown"));
  produce(schema::frame(1, "known"));
  answer();
  CAF_REQUIRE_EQUAL(box.appended.size(), 1U);
  CAF_CHECK(box.appended.back().code == errc::invalid_record);
  answer();
  CAF_CHECK_EQUAL(box.appends.size(), 1U);
}

CAF_TEST(a held append ends with its leadership) {
  set_validation(true);
  produce(schema::frame(1, "held"));
  tell(role(4));
  CAF_REQUIRE_EQUAL(box.appended.size(), 1U);
  CAF_CHECK(box.appended.back().code == errc::not_leader);
  answer();
  produce(schema::frame(1, "again"));
  CAF_CHECK(box.appends.empty());
  answer();
  CAF_CHECK_EQUAL(box.appends.size(), 1U);
}

CAF_TEST(a partition is read only while it is a mirror) {
  write({});
  options.mirror_link = "source";
  tell(options_changed{options});
  append(batch({}));
  remove_before(1);
  CAF_CHECK(box.appended.back().code != errc::none);
  CAF_REQUIRE_EQUAL(box.deleted.size(), 1U);
  CAF_CHECK(box.deleted.back().code == errc::policy_violation);
  options.mirror_link.clear();
  tell(options_changed{options});
  write({});
  CAF_CHECK(box.appended.back().code == errc::none);
  CAF_CHECK_EQUAL(box.appended.back().base_offset.value(), 1);
}

CAF_TEST_FIXTURE_SCOPE_END()
