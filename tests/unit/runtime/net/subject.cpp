#define CAF_SUITE subject
#include "caf/test/unit_test.hpp"

#include "runtime/net/subject.hpp"

#include <memory>

#include <openssl/x509.h>

namespace {

troupe::net::subject_names names_of_hex(const char* hex) {
  long size = 0;
  auto* der = OPENSSL_hexstr2buf(hex, &size);
  const unsigned char* at = der;
  const std::shared_ptr<X509_NAME> name{d2i_X509_NAME(nullptr, &at, size), X509_NAME_free};
  OPENSSL_free(der);
  CAF_REQUIRE(name != nullptr);
  return troupe::net::names_of(name.get());
}

} // namespace

// The names are those of X500Principal.getName() in OpenJDK 17.
CAF_TEST(a subject is spelled as in Java) {
  const std::pair<const char*, const char*> subjects[] = {
      {"3000", ""},
      {"3022310a300806035504030c01613114301206092a864886f70d01090116056f40652e63",
       "1.2.840.113549.1.9.1=#16056f40652e63,CN=a"},
      {"301a310b3009060355040513023132310b3009060355042a0c02c3a9", "2.5.4.42=#0c02c3a9,2.5.4.5=#13023132"},
      {"3037310f300d06035504090c0631204d61696e3111300f060a0992268993f22c6401191601783111300f060a0992268993f22c6401010c0"
       "175",
       "UID=u,DC=x,STREET=1 Main"},
      {"302231143008060355040b0c01613008060355040b0c0162310a300806035504030c016d", "CN=m,OU=a+OU=b"},
      {"30163114301206035504030c0b613d232c2b3c3e3b225c2f", "CN=a\\=\\#\\,\\+\\<\\>\\;\\\"\\\\/"},
      {"30123110300e06035504030c0720206120622020", "CN=\\ \\ a b\\ \\ "},
      {"30123110300e06035504030c07236100620a630d", "CN=\\#a\\00b\012c\\\015"},
      {"30123110300e06035504030c074dc3bc6c6c6572", "CN=M\303\274ller"},
      {"3011310f300d060355040314064dfc6c6ce972", "CN=M\357\277\275ll\357\277\275r"},
      {"300f310d300b06035504031e04006100e9", "CN=\\00a\\00\357\277\275"},
      {"300f310d300b06035504031c0400000061", "CN=#1c0400000061"},
      {"300d310b3009060355040312023132", "CN=#12023132"},
      {"300b3109300706035504030c00", "CN="},
      {"300d310b300906035504030c022020", "CN=\\ \\ "},
      {"301531133011060b2b0601040182373c02010313025553", "1.3.6.1.4.1.311.60.2.1.3=#13025553"},
  };
  for (auto [der, name] : subjects)
    CAF_CHECK_EQUAL(names_of_hex(der).java, name);
}

CAF_TEST(the spelling of earlier releases is kept) {
  CAF_CHECK_EQUAL(names_of_hex("3022310a300806035504030c01613114301206092a864886f70d01090116056f40652e63").openssl,
                  "emailAddress=o@e.c,CN=a");
  CAF_CHECK_EQUAL(names_of_hex("302231143008060355040b0c01613008060355040b0c0162310a300806035504030c016d").openssl,
                  "CN=m,OU=b+OU=a");
}
