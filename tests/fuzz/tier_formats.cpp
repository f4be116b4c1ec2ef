// The objects and keys of tiered storage. The input is framed with a valid checksum, so that the decoders see it.
#include "runtime/base/crc32c.hpp"
#include "runtime/storage/log/log_origin.hpp"
#include "runtime/tier/data_object.hpp"
#include "runtime/tier/framing.hpp"
#include "runtime/tier/manifest_draft.hpp"
#include "tests/fuzz/fuzz.hpp"

using namespace troupe;
using namespace troupe::tier;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  fuzz::input in{data, size};
  part entry;
  entry.base = offset{in.number<std::uint8_t>()};
  entry.end = entry.base + 1 + in.number<std::uint8_t>();
  entry.data_bytes = in.number<std::uint8_t>();
  auto text = in.rest();
  auto framed = [&](std::string_view magic) { return encode_framed(magic, [&](write_cursor& out) { out.put(text); }); };
  if (auto listed = decode_manifest(framed("TRPLIST").view())) {
    CHECK(decode_manifest(encode_manifest(*listed).view()).value() == *listed);
    CHECK(retained_start(*listed, entry.base, {1, 1}, 0, timestamp_ms{5}) >= entry.base);
  }
  if (auto page = decode_page(framed("TRPPAGE").view(), entry, 2))
    CHECK(decode_page(encode_page(*page).view(), entry, 2).value() == *page);
  if (auto head = decode_head(framed("TRPHEAD").view())) {
    CHECK(decode_head(encode_head(*head).view()).value() == *head);
    CHECK(sequence_of_head("a/", head_key("a/", *head)) == head->sequence);
    CHECK(head_name_of("a/", head_key("a/", *head))->writer == head->history.writer());
  }
  if (auto index = decode_footer(framed("TRPFOOT").view(), entry))
    CHECK(index->blocks.front().base == entry.base && index->blocks.back().end == entry.end);
  if (verify_block(text, {.base = entry.base, .end = entry.end, .checksum = crc32c(text)}))
    CHECK(record::batch_view::parse(text).has_value());
  if (auto id = id_of("a/", text))
    CHECK(id_of("a/", object_key("a/", *id, data_suffix)) == id);
  if (auto name = snapshot_of("a", text))
    CHECK(snapshot_of("a", snapshot_key("a", *name))->number == name->number);
  CHECK(!is_partition_folder(text) || text.ends_with('/'));
  if (auto marker = writer_marker_of("a", text))
    CHECK(writer_marker_of("a", writer_key("a", *marker))->seen == marker->seen);
  if (auto id = schema_id_of("a", text))
    CHECK(schema_id_of("a", schema_id_key("a", *id)) == id);
  if (auto at = deletion_time_of("a/", text))
    CHECK(deletion_time_of("a/", deletion_key("a/", *at)) == at);
  CHECK(!decode_head(text) || text.starts_with("TRPHEAD"));
  if (auto origin = storage::decode_origin(text))
    CHECK(storage::decode_origin(storage::encode_origin(*origin).view())->producers.size() == origin->producers.size());
  return 0;
}
