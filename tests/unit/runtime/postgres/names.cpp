#define CAF_SUITE names

#include "runtime/postgres/login_error.hpp"
#include "runtime/postgres/source_state.hpp"
#include "tests/support/check_contains.hpp"

#include "caf/test/unit_test.hpp"

using namespace troupe::postgres;

CAF_TEST(a URL names one user and one database on one host) {
  const auto parsed = parse_address("postgres://a%40b@[::1]:6000/my%20shop").value();
  CAF_CHECK_EQUAL(parsed.user + '|' + parsed.host + '|' + parsed.database, "a@b|::1|my shop");
  CAF_CHECK_EQUAL(parsed.port, 6000);
  for (const auto& [url, why] :
       std::map<std::string, std::string>{{"postgresql://u:secret@db/d", "password_file"},
                                          {"postgresql://u:se/cr?et@db/d", "password_file"},
                                          {"postgresql://u@db/d?password=secret", "parameters"},
                                          {"postgresql://u@a,b/d", "one host"},
                                          {"postgresql://u@%2Ftmp/d", "host"},
                                          {"postgresql://db/d", "user"},
                                          {"postgresql://u@db", "database"},
                                          {"postgresql://u@db/d%00", "database"},
                                          {"postgresql://u@db:70000/d", "port"},
                                          {"mysql://u@db/d", "scheme"}}) {
    const auto refused = parse_address(url);
    CAF_REQUIRE(!refused);
    CHECK_CONTAINS(refused.error().detail, why);
    CAF_CHECK(refused.error().detail.find("secret") == std::string::npos);
  }
}

CAF_TEST(an entry of allowed_urls allows only its own user and database) {
  const auto comparable = [](const char* url) { return parse_address(url).value().comparable(); };
  const auto allowed = comparable("postgresql://troupe@db/shop");
  CAF_CHECK_EQUAL(comparable("postgres://%74roupe@DB:5432/shop"), allowed);
  for (const auto* other : {"postgresql://postgres@db/shop", "postgresql://troupe@db/shop2",
                            "postgresql://troupe@db/shop%2Fx", "postgresql://troupe@db:5433/shop"})
    CAF_CHECK(!comparable(other).starts_with(allowed));
}

CAF_TEST(only loopback may do without TLS) {
  for (const auto* host : {"localhost", "127.0.0.1", "127.9.8.7", "::1"})
    CAF_CHECK((address{"u", host, 1, "d"}.is_loopback()));
  for (const auto* host : {"db", "127.0.0.1.example", "127.example.a.b", "localhost.example", "10.0.0.1"})
    CAF_CHECK(!(address{"u", host, 1, "d"}.is_loopback()));
}

CAF_TEST(names follow SQL and stay text) {
  CAF_CHECK_EQUAL(parse_table_name(R"(Shop."Order ""Lines"".x")").value().quoted(), R"("shop"."Order ""Lines"".x")");
  for (const auto* invalid : {"", "a.", "a.b.c", "a b", "\"a", "a\"b\"", "\"\""})
    CAF_CHECK(!parse_table_name(invalid));
  CAF_CHECK(!parse_table_name(std::string(64, 'a')));
  CAF_CHECK_EQUAL(quoted_literal("it's"), "'it''s'");
  CAF_CHECK_EQUAL(quoted_literal("a\\'"), "E'a\\\\'''");
}

CAF_TEST(each actor of each cluster has a slot name of its own) {
  CAF_CHECK_EQUAL(slot_name("cluster", "My.shop-1"), "troupe_my_shop_1_ff0dd86aed66b2c8");
  CAF_CHECK(slot_name("cluster", "a.b") != slot_name("cluster", "a-b"));
  CAF_CHECK(slot_name("one", "shop") != slot_name("two", "shop"));
  CAF_CHECK_EQUAL(slot_name("cluster", std::string(200, 'a')).size(), 63U);
}

CAF_TEST(a login error is one line with its remedy) {
  const address to{"tr\"oupe", "db", 5432, "shop"};
  CAF_CHECK_EQUAL(explain_login_error("FATAL:  42501: must be replication role\nLOCATION:  InitPostgres\n", to, true),
                  R"(FATAL:  42501: must be replication role; run: ALTER ROLE "tr""oupe" REPLICATION)");
  CAF_CHECK_EQUAL(explain_login_error("refused\n\tIs it running?\n", to, false), "refused Is it running?");
}
