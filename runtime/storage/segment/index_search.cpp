#include "runtime/storage/segment/index_search.hpp"

#include "runtime/base/limits.hpp"

#include <algorithm>

namespace troupe::storage {

namespace {

constexpr std::uint64_t index_slots_per_block = limits::block_size_bytes / index_entry_size_bytes;

/// Slots that a concurrent truncation has removed read as holes.
result<std::string> read_index_slots(const file& index, std::uint64_t first, std::uint64_t count) {
  std::string raw(count * index_entry_size_bytes, '\0');
  return index.read_at(first * index_entry_size_bytes, raw.data(), raw.size()).transform([&](std::size_t) {
    return std::move(raw);
  });
}

/// The number of slots up to the last entry below `segment_size`. That entry replaces all earlier ones above it.
result<std::uint64_t> index_slots_below(const file& index, std::uint64_t slots, std::uint64_t segment_size) {
  while (slots > 0) {
    auto first = (slots - 1) / index_slots_per_block * index_slots_per_block;
    auto raw = read_index_slots(index, first, slots - first);
    if (!raw && raw.error() == errc::io_error) // the next read or check rebuilds the index
      return 0;
    if (!raw)
      return fail(std::move(raw));
    for (; slots > first; --slots) {
      auto slot = std::string_view{*raw}.substr((slots - 1 - first) * index_entry_size_bytes, index_entry_size_bytes);
      if (!decode_index(slot, segment_size).entries.empty())
        return slots;
    }
  }
  return 0;
}

} // namespace

index_range search_index(std::span<const index_entry> entries, index_range range, const index_predicate& precedes) {
  auto after = std::ranges::partition_point(
      entries, [&](const index_entry& entry) { return entry.position < range.end && precedes(entry); });
  if (after != entries.begin())
    range.first = *std::prev(after);
  if (after != entries.end())
    range.end = std::min(range.end, after->position);
  return range;
}

result<index_range> search_index(file_system& fs, const std::string& path, index_range range,
                                 const index_predicate& precedes, std::uint64_t& read_bytes) {
  auto index = fs.open(path, {.no_read_ahead = true});
  auto size = index.and_then([](const auto& opened) { return opened->size(); });
  if (!size)
    return fail(std::move(size));
  auto entries_in = [&](std::uint64_t first, std::uint64_t count) -> result<std::vector<index_entry>> {
    auto raw = read_index_slots(**index, first, count);
    if (!raw)
      return fail(std::move(raw));
    read_bytes += raw->size();
    auto decoded = decode_index(*raw, UINT64_MAX);
    if (!decoded.damage.empty())
      return fail(errc::corrupt, path + ": " + decoded.damage.front().sentence);
    return std::move(decoded.entries);
  };
  std::uint64_t low = 0;
  std::uint64_t high = *size / index_entry_size_bytes;
  while (high - low > index_slots_per_block) {
    auto middle = low + (high - low) / 2;
    auto probed = entries_in(middle, 1);
    for (auto slot = middle; probed && probed->empty() && slot < high; slot += index_slots_per_block) // skips holes
      probed = entries_in(slot, std::min(index_slots_per_block, high - slot));
    if (!probed)
      return fail(std::move(probed));
    range = search_index(*probed, range, precedes);
    if (!probed->empty() && range.first == probed->back())
      low = middle;
    else
      high = middle;
  }
  auto last = entries_in(low, high - low);
  if (!last)
    return fail(std::move(last));
  std::erase_if(*last, [&](const index_entry& entry) { return entry.position < range.first.position; });
  return search_index(*last, range, precedes);
}

result<void> truncate_index(file_system& fs, const std::string& path, std::uint64_t segment_size) {
  auto index = fs.open(path, {.write = true, .no_read_ahead = true});
  auto size = index.and_then([](const auto& opened) { return opened->size(); });
  if (!size)
    return size.error() == errc::not_found ? result<void>{} : fail(std::move(size));
  auto kept = index_slots_below(**index, *size / index_entry_size_bytes, segment_size);
  if (!kept)
    return fail(std::move(kept));
  if (*kept * index_entry_size_bytes == *size)
    return {};
  return (*index)->truncate(*kept * index_entry_size_bytes).and_then([&] { return (*index)->sync(); });
}

} // namespace troupe::storage
