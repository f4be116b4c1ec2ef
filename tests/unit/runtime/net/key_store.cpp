// The stores hold the key of CN=leaf with its issuer CN=ca. keytool has added CN=other to its two as a trusted entry.
#define CAF_SUITE key_store
#include "caf/test/unit_test.hpp"

#include "runtime/net/key_store.hpp"
#include "runtime/net/subject.hpp"
#include "tests/support/paths.hpp"

#include <fstream>
#include <set>
#include <sstream>

#include <openssl/x509.h>

using namespace troupe;

namespace {

std::string content_of(const std::string& name) {
  std::ostringstream content;
  content << std::ifstream{test::source_path("tests/fuzz/corpus/key_store/" + name), std::ios::binary}.rdbuf();
  return content.str();
}

std::string summary_of(const std::string& name, const net::store_passwords& passwords = {}) {
  auto store = net::parse_key_store(content_of(name), passwords);
  if (!store)
    return store.error().detail;
  auto subject = [](const auto& one) { return ' ' + net::names_of(X509_get_subject_name(one.get())).java; };
  std::string text = store->has_locked_key ? "locked key" : store->key ? "key of" : "no key";
  if (store->key) {
    CAF_CHECK_EQUAL(X509_check_private_key(store->certificates.at(0).get(), store->key.get()), 1);
    for (const auto& one : store->certificates)
      text += subject(one);
  }
  std::set<std::string> trusted;
  for (const auto& one : store->trusted)
    trusted.insert(subject(one));
  text += "; trusts";
  for (const auto& one : trusted)
    text += one;
  return text;
}

} // namespace

CAF_TEST(each format gives the chain of its key and what Java trusts) {
  const std::string both = "key of CN=leaf CN=ca; trusts CN=leaf CN=other";
  CAF_CHECK_EQUAL(summary_of("keytool.jks", {"storepass", "keypass"}), both);
  CAF_CHECK_EQUAL(summary_of("keytool.p12", {"storepass"}), both);
  CAF_CHECK_EQUAL(summary_of("rc2.p12", {"storepass"}), "key of CN=leaf CN=ca; trusts CN=leaf");
  for (auto name : {"ca.pem", "ca.der", "passwordless.p12"})
    for (auto password : {"", "needless"})
      CAF_CHECK_EQUAL(summary_of(name, {password}), "no key; trusts CN=ca");
}

CAF_TEST(a wrong password is named as the cause) {
  for (auto name : {"keytool.jks", "keytool.p12", "rc2.p12"})
    CAF_CHECK(summary_of(name, {"wrong"}).ends_with("check its password"));
  CAF_CHECK(summary_of("keytool.p12").ends_with("check its password"));
  CAF_CHECK_EQUAL(summary_of("keytool.jks"), "locked key; trusts CN=leaf CN=other");
}

CAF_TEST(a truncated store is an error) {
  for (auto name : {"keytool.jks", "keytool.p12"}) {
    auto content = content_of(name);
    for (std::size_t size = 0; size < content.size(); size += 7)
      CAF_CHECK(!net::parse_key_store(std::string_view{content}.substr(0, size), {}));
  }
}
