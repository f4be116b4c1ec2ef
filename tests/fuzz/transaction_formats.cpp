// The formats of transactions: coordinator records, peer messages, markers and the partition's index. Whatever decodes
// must survive a round trip.
#include "runtime/coordinator/transaction/transaction_peer_messages.hpp"
#include "runtime/coordinator/transaction/transaction_records.hpp"
#include "runtime/storage/log/transaction_index.hpp"
#include "tests/fuzz/fuzz.hpp"

using namespace troupe;
using namespace troupe::coordinator;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  auto view = [](const std::vector<char>& raw) { return std::string_view{raw.data(), raw.size()}; };
  fuzz::input in{data, size};
  auto key = in.text(in.number<std::uint8_t>());
  if (auto stored = decode_transaction(key, in.rest())) {
    auto again = encode_transaction(*stored);
    CHECK(decode_transaction(view(again.key), view(*again.value)).value() == *stored);
  }
  if (auto message = decode_peer_message(in.rest()))
    CHECK(decode_peer_message(encode_peer_message(*message).view()).value() == *message);
  if (auto batch = record::batch_view::parse(in.rest()))
    if (auto marker = record::marker_of(*batch))
      CHECK(record::marker_of(record::batch_view::parse(record::build_marker(*marker, timestamp_ms{1}).view()).value())
            == marker);
  read_cursor cursor{in.rest()};
  if (auto index = storage::transaction_index::decode(cursor); cursor.ok()) {
    std::vector<char> raw;
    write_cursor out{raw};
    index.encode(out);
    read_cursor again{view(raw)};
    CHECK(storage::transaction_index::decode(again) == index && again.ok());
  }
  return 0;
}
