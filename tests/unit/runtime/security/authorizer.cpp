#define CAF_SUITE authorizer
#include "caf/test/unit_test.hpp"

#include "runtime/base/random.hpp"
#include "runtime/security/authorizer.hpp"
#include "runtime/security/principal_mapper.hpp"

using namespace troupe;
using namespace troupe::security;

namespace {

using op = acl_operation;
constexpr auto allow = acl_permission::allow;
constexpr auto deny = acl_permission::deny;
constexpr auto prefixed = acl_pattern::prefixed;

/// "NAME", "NAME and ALIAS", "NAME, denied as ALIAS" or "refused".
std::string mapped(const std::string& rules, const std::string& java, const std::string& openssl = {}) {
  auto client = principal_mapper::parse(rules).value().principal_of({java, openssl.empty() ? java : openssl}, "::1");
  if (!client)
    return "refused";
  return client->name + (client->alias.empty() ? "" : client->alias_grants ? " and " : ", denied as ") + client->alias;
}

struct topic_acls {
  void add(acl_permission permission, op operation, std::string name, acl_pattern pattern = acl_pattern::literal,
           std::string user = "User:alice", std::string host = "*") {
    image.replay(metadata::acl_record{{acl_resource::topic, name, pattern, user, host, operation, permission}});
  }
  bool may(op operation, std::string_view topic) const {
    return checker.allows(image, client, operation, acl_resource::topic, topic);
  }
  bool may_write_some() const { return checker.allows_some(image, client, op::write, acl_resource::topic); }

  metadata::security_image image;
  authorizer checker{{"User:root"}, false};
  principal client = principal::of_user("alice", "10.1.2.3");
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(acl_tests, topic_acls)

CAF_TEST(a DENY wins except against a super user) {
  CAF_CHECK(!may(op::read, "orders"));
  add(allow, op::all, "orders");
  add(deny, op::read, "ord", prefixed, "User:*");
  CAF_CHECK(!may(op::read, "orders") && may(op::write, "orders"));
  CAF_CHECK(!checker.allows(image, client, op::describe, acl_resource::group, "orders"));
  client = principal::of_user("root");
  CAF_CHECK(may(op::read, "orders"));
}

CAF_TEST(an alias is always denied and allowed only if it grants) {
  for (auto grants : {false, true}) {
    image = {};
    client.alias = "User:other";
    client.alias_grants = grants;
    add(allow, op::read, "a", acl_pattern::literal, client.alias);
    CAF_CHECK_EQUAL(may(op::read, "a"), grants);
    add(deny, op::read, "a");
    add(allow, op::read, "b");
    add(deny, op::read, "b", acl_pattern::literal, client.alias);
    CAF_CHECK(!may(op::read, "a") && !may(op::read, "b"));
    client.alias = "User:root";
    CAF_CHECK_EQUAL(may(op::read, "a"), grants);
  }
}

CAF_TEST(only an ALLOW implies other operations) {
  for (auto operation : operations_of(acl_resource::topic)) {
    image = {};
    add(allow, operation, "t");
    auto is_about_configs = operation == op::alter_configs || operation == op::describe_configs;
    CAF_CHECK_EQUAL(may(op::describe, "t"), !is_about_configs && operation != op::create);
    CAF_CHECK_EQUAL(may(op::describe_configs, "t"), is_about_configs);
    add(allow, op::all, "*");
    add(deny, operation, "t");
    CAF_CHECK_EQUAL(may(op::describe, "t"), operation != op::describe);
  }
}

CAF_TEST(any ACL on a resource ends the open default) {
  checker = authorizer{{}, true};
  add(allow, op::read, "b", prefixed, "User:bob");
  CAF_CHECK(may(op::write, "a") && may(op::write, "c") && !may(op::write, "bb"));
}

CAF_TEST(hosts match by address or range) {
  for (auto host : {"10.1.2.3", "10.0.0.0/15", "::ffff:10.1.2.3", "0.0.0.0/0"}) {
    add(allow, op::read, host, acl_pattern::literal, "User:alice", host);
    CAF_CHECK(may(op::read, host));
  }
  for (auto host : {"10.1.2.30", "10.0.0.0/16", "::1", "localhost", "10.1.2.3/33"}) {
    add(allow, op::read, host, acl_pattern::literal, "User:alice", host);
    CAF_CHECK(!may(op::read, host));
  }
}

CAF_TEST(a permission on some topic needs an ALLOW that no DENY covers) {
  add(allow, op::read, "*");
  CAF_CHECK(!may_write_some());
  add(allow, op::write, "ab", prefixed);
  add(deny, op::write, "ab");
  CAF_CHECK(may_write_some());
  add(deny, op::write, "a", prefixed);
  CAF_CHECK(!may_write_some());
}

CAF_TEST(the index agrees with a scan of all ACLs) {
  random_source random{1};
  auto word = [&] {
    std::string text(1 + random.below(4), 'a');
    for (auto& c : text)
      c = "ab\xc3"[random.below(3)];
    return text;
  };
  for (int step = 0; step < 3'000; ++step) {
    if (random.one_in(20))
      image = {};
    add(random.one_in(4) ? deny : allow, op::read, word(), random.one_in(3) ? acl_pattern::literal : prefixed);
    auto name = word();
    std::set<acl_permission> found;
    for (const auto& acl : image.find_acls({acl_resource::topic, name, acl_pattern::match}))
      found.insert(acl.permission);
    CAF_REQUIRE_EQUAL(may(op::read, name), found == std::set{allow});
  }
}

CAF_TEST_FIXTURE_SCOPE_END()

CAF_TEST(super users may have commas in their names) {
  CAF_CHECK(parse_super_users("User:CN=a,O=b; User:c,User:d;").value()
            == (std::set<std::string>{"User:CN=a,O=b", "User:c", "User:d"}));
  CAF_CHECK(!parse_super_users("admin"));
}

CAF_TEST(the first rule that matches the whole subject maps it) {
  const std::string rules = R"(RULE:^CN=(.*?),OU=apps.*$/$1/L, RULE:CN=(\w+),O=(\w+)/$2\/$1/U)";
  CAF_CHECK_EQUAL(mapped(rules, "CN=Alice,OU=apps,O=x"), "User:alice");
  CAF_CHECK_EQUAL(mapped(rules, "CN=bob,O=x"), "User:X/BOB");
  CAF_CHECK_EQUAL(mapped(rules, "CN=bob,O=x,C=y"), "refused");
  CAF_CHECK_EQUAL(mapped(rules, "CN=,OU=apps"), "refused");
  CAF_CHECK_EQUAL(mapped(rules + ",DEFAULT", "CN=b,C=y"), "User:CN=b,C=y");
  for (auto bad : {"", "RULE:a", "RULE:(/x/", "RULE:a)(b/x/", "RULE:a/$1/", "RULE:a/b/X"})
    CAF_CHECK(!principal_mapper::parse(bad));
}

CAF_TEST(rules in either spelling apply and neither is bypassed) {
  const std::string java = "2.5.4.5=#130137,CN=a";
  const std::string openssl = "serialNumber=7,CN=a";
  CAF_CHECK_EQUAL(mapped("DEFAULT", java, openssl), "User:" + java + " and User:" + openssl);
  CAF_CHECK_EQUAL(mapped("RULE:.*CN=(.*)/$1/", java, openssl), "User:a");
  CAF_CHECK_EQUAL(mapped("RULE:2.5.4.5=#.*/device/", java, openssl), "User:device");
  CAF_CHECK_EQUAL(mapped("RULE:serialNumber=(.).*/$1/", java, openssl), "User:7");
  CAF_CHECK_EQUAL(mapped("RULE:2.5.4.5=#.*/device/,DEFAULT", java, openssl), "User:device and User:" + openssl);
  CAF_CHECK_EQUAL(mapped("RULE:serial.*/guest/,RULE:.*/admin/", java, openssl), "User:guest, denied as User:admin");
  CAF_CHECK_EQUAL(mapped("RULE:serial.*//,DEFAULT", java, openssl), "refused");
  CAF_CHECK_EQUAL(mapped("DEFAULT", ""), "User:");
}

CAF_TEST(a rule changes the case of all letters) {
  CAF_CHECK_EQUAL(mapped("RULE:CN=(.*)/$1/L", "CN=ÉMILE Ж"), "User:émile ж and User:Émile Ж");
  CAF_CHECK_EQUAL(mapped("RULE:CN=(.*)/$1/U", "CN=größe漢"), "User:GRÖSSE漢 and User:GRößE漢");
}
