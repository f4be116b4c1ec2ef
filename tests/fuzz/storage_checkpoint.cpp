// The incremental checkpoint. Each input is read as a file's body, and as the changes of one partition. What decodes
// must survive being encoded again.
#include "runtime/base/crc32c.hpp"
#include "runtime/storage/checkpoint_entries.hpp"
#include "runtime/storage/checkpoint_fields.hpp"
#include "tests/fuzz/fuzz.hpp"

#include <string>

using namespace troupe;
using namespace troupe::storage;

namespace {

void check_body(const std::string& body) {
  auto found = decode_checkpoint(checkpoint_fields::incremental_header(body.size(), crc32c(body)) + body + "torn");
  if (!found)
    return;
  for (const auto& [name, state] : found->partitions) {
    auto again = decode_checkpoint_entries(partition_entries{}.update(name, state, {}));
    CHECK(again.has_value());
    auto& same = again->partitions.at(name);
    const offset end{INT64_MAX};
    CHECK(same.transactions.open() == state.transactions.open());
    CHECK(same.transactions.aborted().overlapping(offset{0}, end)
          == state.transactions.aborted().overlapping(offset{0}, end));
    same.transactions = state.transactions; // their division into blocks may differ
    CHECK(same == state);
  }
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string input{fuzz::input{data, size}.rest()};
  static_cast<void>(decode_checkpoint(checkpoint_fields::incremental_header(0, 0).substr(0, 12) + input));
  check_body(input);
  auto whole = encode_entry(checkpoint_entry::whole_partition, {}, input);
  check_body(whole);
  check_body(whole + encode_entry(checkpoint_entry::changed_partition, {}, input));
  return 0;
}
