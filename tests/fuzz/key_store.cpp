// Key stores in every format, and the subjects of their certificates.
#include "runtime/net/key_store.hpp"
#include "runtime/net/subject.hpp"
#include <troupe/check.hpp>

#include <openssl/x509.h>

using namespace troupe;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  // Without a store password, a changed file is not rejected by its checksum.
  auto store = net::parse_key_store({reinterpret_cast<const char*>(data), size}, {.key = "keypass"});
  if (!store)
    return 0;
  CHECK(!store->key || !store->has_locked_key);
  for (const auto& one : store->all)
    CHECK(net::names_of(X509_get_subject_name(one.get())).java.find('\0') == std::string::npos);
  return 0;
}
