#include "actors/kafka/server/parked_output.hpp"

#include "runtime/base/crc32c.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/record/batch_view.hpp"

#include <algorithm>
#include <utility>

namespace troupe::kafka {

namespace {

/// Slices are combined up to this size, which a client that reads again then holds at a time.
constexpr std::size_t piece_max_bytes = 1 * limits::mib;

/// Adds the batch headers of a slice to `fingerprint`. They include the checksum of the records. Returns the offset
/// after the last batch.
offset add_to_fingerprint(const bytes& slice, std::uint32_t& fingerprint) {
  auto next = no_offset;
  for (record::batch_cursor batches{slice.view()}; auto batch = batches.next();) {
    fingerprint = crc32c(batch->data().substr(0, limits::batch_header_size_bytes), fingerprint);
    next = batch->next_offset();
  }
  return next;
}

} // namespace

void join_small_slices(std::vector<bytes>& slices) {
  auto out = slices.begin();
  for (auto first = slices.begin(); first != slices.end();) {
    auto last = first;
    std::size_t size = 0;
    for (; last != slices.end() && last->size() < wire::splice_min_bytes && size < piece_max_bytes; ++last)
      size += last->size();
    if (size < wire::splice_min_bytes) {
      for (last = std::max(last, first + 1); first != last; ++first)
        (out++)->swap(*first);
      continue;
    }
    auto joined = bytes::allocate(size);
    for (auto* to = joined.mutable_data(); first != last; ++first)
      to = std::copy_n(first->data(), first->size(), to);
    *out++ = std::move(joined);
  }
  slices.erase(out, slices.end());
}

void parked_output::park(outbox& from, std::span<const topic_partition> sources) {
  release_reloaded();
  if (from.empty() || sources.empty())
    return;
  size_ += from.size();
  auto [own, splices, sent_bytes] = from.take_remainder();
  std::list<piece> parked(1);
  std::size_t copied = 0;
  auto keep = [&](std::string_view data) {
    if (!data.empty() && parked.back().records.size_bytes > 0)
      parked.emplace_back();
    parked.back().prefix += data;
    held_bytes_ += data.size();
  };
  for (std::size_t i = 0; i < splices.size(); ++i) {
    const auto& [position, data] = splices[i];
    keep({own.data() + copied, position - copied});
    copied = position;
    auto left = splices.size() - i;
    if (left > sources.size()) {
      keep(data.view().substr(std::exchange(sent_bytes, 0)));
      continue;
    }
    // Splices with nothing between them are consecutive batches of one partition.
    if (auto size = parked.back().records.size_bytes; size > 0 && size + data.size() > piece_max_bytes)
      parked.emplace_back();
    auto& last = parked.back();
    if (last.records.size_bytes == 0)
      last.records = {sources[sources.size() - left], offset{load_be<std::int64_t>(data.data())}, 0};
    last.records.size_bytes += data.size();
    last.sent_bytes += std::exchange(sent_bytes, 0);
    add_to_fingerprint(data, last.fingerprint);
  }
  keep({own.data() + copied, own.size() - copied});
  pieces_.splice(pieces_.begin(), parked);
}

bool parked_output::resume(outbox& to, std::vector<topic_partition>& sources) {
  const auto& first = pieces_.front();
  if (reloaded_.size_bytes < first.records.size_bytes)
    return false;
  to.fill([&](auto& own, auto& splices) {
    own.assign(first.prefix.begin(), first.prefix.end());
    for (auto& slice : reloaded_.batches)
      splices.push_back({own.size(), std::move(slice)});
  });
  to.consume(first.sent_bytes); // there is no prefix then
  sources.assign(reloaded_.batches.size(), first.records.source);
  size_ -= to.size();
  held_bytes_ -= first.prefix.size();
  release_reloaded();
  pieces_.pop_front();
  return true;
}

parked_output::range parked_output::missing() const {
  const auto& all = pieces_.front().records;
  return {all.source, reloaded_.batches.empty() ? all.from : reloaded_.next, all.size_bytes - reloaded_.size_bytes};
}

result<void> parked_output::add(std::vector<bytes> batches) {
  if (batches.empty())
    release_reloaded();
  for (auto& slice : batches) {
    reloaded_.next = add_to_fingerprint(slice, reloaded_.fingerprint);
    reloaded_.size_bytes += slice.size();
    held_bytes_ += slice.size();
    reloaded_.batches.push_back(std::move(slice));
  }
  const auto& first = pieces_.front();
  if (reloaded_.size_bytes < first.records.size_bytes
      || (reloaded_.size_bytes == first.records.size_bytes && reloaded_.fingerprint == first.fingerprint))
    return {};
  release_reloaded();
  return fail(errc::not_found, "the batches of " + first.records.source.to_string() + " from offset "
                                   + std::to_string(first.records.from.value()) + " have changed");
}

void parked_output::release_reloaded() { held_bytes_ -= std::exchange(reloaded_, {}).size_bytes; }

} // namespace troupe::kafka
