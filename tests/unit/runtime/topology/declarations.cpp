#define CAF_SUITE declarations

#include "runtime/metadata/declarations.hpp"
#include "runtime/metadata/link_queries.hpp"
#include "tests/unit/runtime/metadata/helpers.hpp"

#include "caf/test/unit_test.hpp"

using namespace troupe;
using namespace troupe::metadata;

namespace {

struct fixture : controller_fixture {
  const acl_binding reads{.name = "orders", .principal = "User:app", .operation = acl_operation::read};
  const acl_binding writes{.name = "copies", .principal = "User:app", .operation = acl_operation::write};

  void finalize() {
    commit({feature_level_record{std::string{metadata_version_feature},
                                 static_cast<std::int16_t>(metadata_level::recorded_owners)}});
  }

  error alter(const altered_resource& resource) {
    return run<alter_configs_reply>(alter_configs{{resource}}).resources.at(0).what;
  }

  error declare(const std::string& entry, const std::string& owner) {
    return alter({resource_kind::declaration, entry, {{owner, config_operation::set, ""}}});
  }

  void define(const std::string& actor, const std::string& principal) {
    const std::vector<config_change> changes{{"type", config_operation::set, "copy"},
                                             {"principal", config_operation::set, principal}};
    CHECK(alter({resource_kind::actor, actor, changes}) == errc::none);
  }

  void remove(const std::string& actor) { CHECK(alter({resource_kind::actor, actor, {}, true}) == errc::none); }

  void grant(const acl_binding& acl, const std::string& owner) {
    CHECK(declare(declared_entry(acl), owner) == errc::none);
    run<alter_security_reply>(alter_security{.new_acls = {acl}});
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(owners, fixture)

CAF_TEST(nothing is recorded before the upgrade is finalized) {
  CAF_CHECK(declare("topic t", "file hr") == errc::invalid_request);
  CAF_CHECK(last.empty());
}

CAF_TEST(only files and the actors of ACLs are owners) {
  finalize();
  for (const auto* owner : {"", "hr", "link l", "actor a"})
    CAF_CHECK(declare("topic t", owner) == errc::invalid_request);
  CAF_CHECK(declare("", "file hr") == errc::invalid_request);
  CAF_CHECK(image().declarations().empty());
}

CAF_TEST(a snapshot keeps the owners) {
  finalize();
  grant(reads, "actor a");
  grant(reads, "file hr");
  const auto restored = decode_snapshot(encode_snapshot(image()).view()).value();
  CAF_REQUIRE(restored->declarations().find(declared_entry(reads)) != nullptr);
  CAF_CHECK((*restored->declarations().find(declared_entry(reads)) == owner_set{"actor a", "file hr"}));
  CAF_CHECK(*restored == image());
}

CAF_TEST(a grant ends with the last of its actors) {
  finalize();
  for (const std::string actor : {"a", "b"}) {
    grant(reads, actor_owner(actor));
    define(actor, "User:app");
  }
  grant(writes, "actor a");
  grant(writes, "file hr");
  remove("a");
  CAF_CHECK(has_acl(image(), reads));
  remove("b");
  CAF_CHECK(!has_acl(image(), reads));
  CAF_CHECK(has_acl(image(), writes));
  CAF_CHECK_EQUAL(image().declarations().size(), 1u);
}

CAF_TEST(a grant ends with its principal) {
  finalize();
  grant(reads, "actor a");
  define("a", "User:app");
  auto next = reads;
  next.principal = "User:next";
  grant(next, "actor a");
  define("a", "User:next");
  CAF_CHECK(!has_acl(image(), reads));
  CAF_CHECK(has_acl(image(), next));
}

CAF_TEST(an ACL that a link maintains outlasts a grant until the link is promoted) {
  finalize();
  for (const auto is_promoted : {false, true}) {
    commit({link_record{{.name = "l", .is_promoted = is_promoted, .acls = {reads}}}});
    grant(reads, "actor a");
    define("a", "User:app");
    remove("a");
    CAF_CHECK_EQUAL(has_acl(image(), reads), !is_promoted);
  }
}

CAF_TEST(a quota keeps its owner until its last value is deleted) {
  finalize();
  const quota_entity entity{.user = "ada"};
  const auto entry = declared_entry("quota", deletion_name(entity));
  CAF_CHECK(declare(entry, "file hr") == errc::none);
  run<alter_security_reply>(alter_security{.quotas = {{entity, quota_type::producer_byte_rate, 1.0}}});
  run<alter_security_reply>(alter_security{
      .quotas = {{entity, quota_type::producer_byte_rate}, {entity, quota_type::consumer_byte_rate, 1.0}}});
  CAF_CHECK(image().declarations().find(entry) != nullptr);
  run<alter_security_reply>(alter_security{.quotas = {{entity, quota_type::consumer_byte_rate}}});
  CAF_CHECK(image().declarations().empty());
}

CAF_TEST(the grants of one actor are found without the others) {
  finalize();
  grant(reads, "actor a");
  grant(writes, "actor a");
  grant(writes, "actor a2");
  CAF_CHECK_EQUAL(image().declarations().grants_of("a").size(), 2U);
  CAF_CHECK(declared_acl(image().declarations().grants_of("a2").at(0)) == writes);
  commit({acl_record{writes, false}});
  CAF_CHECK(image().declarations().grants_of("a") == std::vector{declared_entry(reads)});
  CAF_CHECK(image().declarations().grants_of("a2").empty());
}

CAF_TEST_FIXTURE_SCOPE_END()
