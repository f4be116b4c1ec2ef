// The records of a source's fetch response. The first batch gets a valid checksum, so that it is looked into.
#include "runtime/mirror/deletion_scan.hpp"
#include "tests/fuzz/fuzz.hpp"
#include "tests/unit/runtime/record/support.hpp"

using namespace troupe;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  fuzz::input in{data, size};
  const std::vector<mirror::open_transaction> open{
      {producer_id{in.number<std::uint8_t>()}, producer_epoch{0}, offset{0}}};
  mirror::copy_rules rules{offset{in.number<std::uint8_t>()}, leader_epoch{3}, in.number<std::uint8_t>() % 2 == 0, open,
                           open};
  const offset fill_until{in.number<std::uint8_t>()};
  std::string records{in.rest()};
  if (auto first = record::batch_view::parse(records))
    records.replace(0, first->size(), record_test::with_crc(std::string{first->data()}));
  mirror::deletion_scan scan{{.end = rules.log_end, .open = open}, {offset{0}, false, 4'096, timestamp_ms{0}}, nullptr};
  while (!scan.is_done() && (scan.awaits_local() ? scan.on_local(records) : scan.on_source(records, fill_until))) {
  }
  auto fillers = scan.fillers();
  fillers[rules.log_end + 2] = {"key", timestamp_ms{0}};
  rules.fillers = &fillers;
  auto copied = mirror::copy_batches(records, rules, fill_until);
  auto end = rules.log_end;
  for (const auto& one : copied.batches) {
    auto batch = record::batch_view::parse(one.view());
    CHECK(batch && batch->crc_ok() && batch->base_offset() == end && batch->partition_leader_epoch() == rules.epoch);
    end = batch->next_offset();
  }
  CHECK(end == copied.end && copied.batches.empty() == copied.epochs.empty());
  return 0;
}
