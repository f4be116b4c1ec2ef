// A peer's cluster id: any text is written back as it was read, and never supersedes itself.
#include "runtime/base/cluster_lineage.hpp"

#include <troupe/check.hpp>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text{reinterpret_cast<const char*>(data), size};
  auto lineage = troupe::cluster_lineage::parse(text);
  CHECK(lineage.to_string() == text);
  CHECK(!lineage.supersedes(lineage));
  return 0;
}
