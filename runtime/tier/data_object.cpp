#include "runtime/tier/data_object.hpp"

#include "runtime/base/crc32c.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/tier/framing.hpp"
#include <troupe/check.hpp>

namespace troupe::tier {

namespace {

constexpr std::string_view footer_magic = "TRPFOOT";
constexpr std::size_t small_slice_bytes = 4 * limits::kib;
constexpr std::size_t joined_slice_bytes = 256 * limits::kib;

storage::finished_transactions overlapping(const storage::finished_transactions& all, offset base, offset end) {
  storage::finished_transactions found;
  all.for_each_from(base, [&](const storage::finished_transaction& one) {
    if (one.first < end)
      found.push_back(one);
    return one.oldest_open < end;
  });
  return found;
}

} // namespace

result<footer> decode_footer(std::string_view data, const part& object) {
  footer found;
  auto read = [&](read_cursor& in) {
    auto end = object.base;
    std::uint64_t position = 0;
    for (auto count = in.uvarint(); count > 0 && in.ok(); --count) {
      auto& one = found.blocks.emplace_back(block{.base = end, .end = end});
      read_named(in, one.end);
      read_named(in, one.max_timestamp);
      one.range = {position, in.number<std::uint32_t>()};
      one.checksum = in.number<std::uint32_t>();
      if (one.end <= one.base || one.range.size_bytes == 0)
        in.fail();
      end = one.end;
      position += one.range.size_bytes;
    }
    found.aborted = storage::finished_transactions::decode(in);
    if (end != object.end || position != object.data_bytes)
      in.fail();
  };
  return decode_framed(footer_magic, data, read).transform([&] { return std::move(found); });
}

result<void> verify_block(std::string_view data, const block& expected) {
  auto refuse = [&](const char* why) {
    return fail(errc::corrupt, std::string{why} + " in offsets " + std::to_string(expected.base.value()) + " to "
                                   + std::to_string(expected.end.value() - 1));
  };
  if (crc32c(data) != expected.checksum)
    return refuse("checksum mismatch");
  auto end = expected.base;
  record::batch_cursor batches{data};
  while (auto batch = batches.next()) {
    auto base = batch->base_offset();
    if (base < offset{0} || base >= expected.end || batch->last_offset_delta() >= expected.end - base
        || batch->next_offset() <= end)
      return refuse("a misplaced batch");
    end = batch->next_offset();
  }
  if (!batches.ok() || end != expected.end)
    return refuse("a malformed batch");
  return {};
}

void object_builder::add(const bytes& slice) {
  record::batch_cursor batches{slice.view()};
  while (auto batch = batches.next()) {
    CHECK(batch->next_offset() > entry_.end, "batches are uploaded in order");
    if (blocks_.empty() || blocks_.back().range.size_bytes + batch->size() > block_bytes_)
      blocks_.push_back({.base = entry_.end, .end = entry_.end, .range = {entry_.data_bytes, 0}});
    auto& last = blocks_.back();
    epochs_.add(batch->partition_leader_epoch(), batch->base_offset());
    entry_.end = last.end = batch->next_offset();
    last.max_timestamp = std::max(last.max_timestamp, batch->max_timestamp());
    entry_.max_timestamp = std::max(entry_.max_timestamp, last.max_timestamp);
    last.checksum = crc32c(batch->data(), last.checksum);
    last.range.size_bytes += batch->size();
    entry_.data_bytes += batch->size();
  }
  CHECK(batches.ok(), "the log yields whole batches");
  if (slice.size() >= small_slice_bytes || small_.size() >= joined_slice_bytes)
    flush_small();
  if (slice.size() >= small_slice_bytes)
    content_.push_back(slice);
  else
    small_ += slice.view();
}

void object_builder::flush_small() {
  if (!small_.empty())
    content_.push_back(bytes::copy_of(small_));
  small_.clear();
}

object_builder::built object_builder::finish(const storage::finished_transactions& aborted) && {
  flush_small();
  content_.push_back(encode_framed(footer_magic, [&](write_cursor& out) {
    out.uvarint(static_cast<std::uint32_t>(blocks_.size()));
    for (const auto& one : blocks_) {
      out.number(one.end.value());
      out.number(one.max_timestamp.value());
      out.number(static_cast<std::uint32_t>(one.range.size_bytes));
      out.number(one.checksum);
    }
    overlapping(aborted, entry_.base, entry_.end).encode(out);
  }));
  entry_.footer_bytes = static_cast<std::uint32_t>(content_.back().size());
  return {entry_, std::move(content_), epochs_.starts()};
}

} // namespace troupe::tier
