#define CAF_SUITE controller
#include "caf/test/unit_test.hpp"

#include "runtime/metadata/controller/controller_core.hpp"
#include "runtime/metadata/security_image.hpp"

using namespace troupe;
using namespace troupe::metadata;

namespace {

const credential_record admin{"admin", scram_hash::sha_256, scram_credential{"salt", "stored", "server", 4096}};
const acl_binding acl{.name = "orders", .principal = "User:alice"};

struct secured_controller {
  static controller_config config() {
    controller_config made;
    made.bootstrap_credentials = {admin};
    return made;
  }

  reply commit(const command& what) {
    auto made = core.decide(what);
    if (!made.records.empty())
      CAF_REQUIRE(core.replay(decode(encode(made.records).view()).value(), ++version));
    return made.answer;
  }
  alter_security_reply alter(const alter_security& what) { return std::get<alter_security_reply>(commit(what)); }
  const security_image& state() const { return core.image()->security(); }
  void restart() { core.restore(decode_snapshot(encode_snapshot(*core.image()).view()).value()); }

  controller_core core{config()};
  metadata_version version{0};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(controller_tests, secured_controller)

CAF_TEST(the bootstrap users are created with the cluster) {
  commit(allocate_producer_ids{});
  CAF_CHECK(state().snapshot().empty());
  commit(form_cluster{});
  CAF_CHECK(state().find_credential("admin", scram_hash::sha_256));
}

CAF_TEST(a deleted bootstrap user stays deleted) {
  commit(form_cluster{});
  CAF_CHECK(alter({.credentials = {{"admin"}}}).users_not_found.empty());
  restart();
  commit(allocate_producer_ids{});
  CAF_CHECK(state().users().empty());
  CAF_CHECK_EQUAL(alter({.credentials = {{"admin"}}}).users_not_found.size(), 1u);
}

CAF_TEST(snapshots keep everything and older images do not change) {
  commit(form_cluster{});
  alter({.new_acls = {acl, acl}, .quotas = {{{""}, quota_type::request_percentage, 0.5}}});
  auto before = core.image();
  CAF_CHECK_EQUAL(state().acl_count(), 1u);
  CAF_CHECK(alter({.acl_deletions = {acl_filter{}}}).deleted_acls.at(0) == std::vector{acl});
  CAF_CHECK(state().acls().empty());
  core.restore(before);
  restart();
  CAF_CHECK(*core.image() == *before && state().snapshot().size() == 3);
}

CAF_TEST(an oversized request changes nothing) {
  commit(form_cluster{});
  CAF_CHECK(alter({.new_acls = std::vector(security_changes_max + 1, acl)}).what == errc::policy_violation);
  CAF_CHECK_EQUAL(state().acl_count(), 0u);
}

CAF_TEST_FIXTURE_SCOPE_END()
