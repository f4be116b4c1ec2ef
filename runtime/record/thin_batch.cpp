#include "runtime/record/thin_batch.hpp"

#include "runtime/record/rebuilt_batch.hpp"
#include "runtime/record/varint.hpp"
#include <troupe/check.hpp>

#include <algorithm>
#include <array>
#include <limits>
#include <string>
#include <vector>

namespace troupe::record {

namespace {

namespace at = position;

void append_tombstone(std::vector<char>& section, std::int64_t timestamp_delta, std::int64_t offset_delta,
                      std::string_view key) {
  auto encoded = [](std::int64_t number) {
    std::array<char, 10> digits{};
    return std::string{digits.data(), detail::write_varlong(digits.data(), number)};
  };
  auto body = '\0' + encoded(timestamp_delta) + encoded(offset_delta) + encoded(std::ssize(key)) + std::string{key}
              + encoded(-1) + encoded(0);
  std::ranges::copy(encoded(std::ssize(body)) + body, std::back_inserter(section));
}

} // namespace

result<thinned_batch> thin_batch(const batch_view& batch,
                                 const std::function<bool(const record_view&, offset)>& keeps) {
  decompression_budget budget;
  auto records = batch_records::open(batch, budget);
  if (!records)
    return fail(std::move(records));
  thinned_batch out;
  std::vector<char> kept;
  std::string_view run; // of records that are kept, not copied yet
  auto newest = no_timestamp;
  while (auto next = records->next()) {
    if (!keeps(*next, records->offset_of(*next))) {
      kept.insert(kept.end(), run.begin(), run.end());
      run = {};
      continue;
    }
    ++out.record_count;
    newest = std::max(newest, records->timestamp_of(*next));
    run = {run.empty() ? next->raw.data() : run.data(), run.size() + next->raw.size()};
  }
  if (!records->ok())
    return fail(errc::malformed, "a record of the batch at " + std::to_string(batch.base_offset().value()));
  if (out.record_count == 0 || out.record_count == batch.record_count())
    return out;
  kept.insert(kept.end(), run.begin(), run.end());
  // Only a batch that is large already shows that the cluster's metadata.version allows large ones.
  auto max_bytes = batch.size() > limits::batch_max_bytes ? limits::large_batch_max_bytes : limits::batch_max_bytes;
  return rebuilt_batch(batch, std::move(kept), out.record_count, newest, max_bytes).transform([&](bytes data) {
    out.data = std::move(data);
    return std::move(out);
  });
}

result<bytes> with_tombstones(const batch_view& batch, const std::map<offset, std::string_view>& keys) {
  decompression_budget budget;
  auto records = batch_records::open(batch, budget);
  if (!records)
    return fail(std::move(records));
  std::vector<char> section;
  auto count = batch.record_count();
  auto key = keys.begin();
  auto next = records->next();
  const auto timestamp_delta = next ? next->timestamp_delta : 0;
  for (;; next = records->next()) {
    auto until = next ? records->offset_of(*next) : batch.next_offset();
    for (; key != keys.end() && key->first <= until; ++key)
      if (key->first < until) {
        append_tombstone(section, timestamp_delta, key->first - batch.base_offset(), key->second);
        ++count;
      }
    if (!next)
      break;
    section.insert(section.end(), next->raw.begin(), next->raw.end());
  }
  if (!records->ok())
    return fail(errc::malformed, "a record of the batch at " + std::to_string(batch.base_offset().value()));
  return rebuilt_batch(batch, std::move(section), count, batch.max_timestamp(), limits::large_batch_max_bytes);
}

bytes without_records(const batch_view& batch) {
  auto made = bytes::copy_of(batch.data().substr(0, at::records));
  auto* data = made.mutable_data();
  store_be(data + at::attributes, static_cast<std::int16_t>(batch.attributes() & ~attribute::compression_mask));
  finish_header(data, made.size(), 0, no_timestamp);
  return made;
}

bytes empty_batch(offset base, offset last, leader_epoch epoch) {
  CHECK(base <= last && last - base <= std::numeric_limits<std::int32_t>::max());
  auto made = bytes::allocate(at::records);
  auto* data = made.mutable_data();
  assign_offsets(data, base, epoch);
  store_be(data + at::magic, magic_v2);
  store_be(data + at::attributes, std::int16_t{0});
  store_be(data + at::last_offset_delta, static_cast<std::int32_t>(last - base));
  store_be(data + at::base_timestamp, no_timestamp.value());
  store_be(data + at::producer_id, no_producer_id.value());
  store_be(data + at::producer_epoch, std::int16_t{-1});
  store_be(data + at::base_sequence, std::int32_t{-1});
  finish_header(data, made.size(), 0, no_timestamp);
  return made;
}

} // namespace troupe::record
