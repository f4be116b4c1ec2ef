// The catalog of a node's data directories, as it is and with its checksum put right.
#include "runtime/base/crc32c.hpp"
#include "runtime/directories/replica_locations.hpp"
#include "tests/fuzz/fuzz.hpp"
#include <troupe/check.hpp>

using namespace troupe;

namespace {

void check_catalog(std::string_view file) {
  auto found = directories::decode_catalog(file);
  if (!found)
    return;
  CHECK(directories::decode_catalog(directories::encode_catalog(*found)) == *found);
  std::vector<directories::directory> listed;
  for (const auto& entry : *found)
    listed.push_back({entry.path, entry.id});
  directories::replica_locations locations{std::move(listed)};
  locations.restore(*found, {});
  CHECK(locations.to_catalog().size() <= found->size());
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  fuzz::input in{data, size};
  check_catalog(in.rest());
  auto lines = "troupe data directories 1\n" + std::string{in.rest()};
  check_catalog(lines + "checksum " + std::to_string(crc32c(lines)) + "\n");
  return 0;
}
