#include "runtime/share/batch_thinner.hpp"

#include "runtime/record/rebuilt_batch.hpp"
#include "runtime/record/record_view.hpp"

#include <algorithm>

namespace troupe::share {

struct batch_thinner::indexed_batch {
  struct entry {
    offset at;
    timestamp_ms time;
    std::string_view raw; ///< in `section`
  };

  indexed_batch() = default;
  indexed_batch(const indexed_batch&) = delete;
  indexed_batch& operator=(const indexed_batch&) = delete;
  ~indexed_batch() {
    if (paid_from)
      *paid_from += size_bytes();
  }

  /// False if the batch is damaged. A new checksum would hide that from the client.
  bool read(const record::batch_view& batch) {
    record::decompression_budget budget;
    auto records = batch.crc_ok() ? record::batch_records::open(batch, budget) : fail(errc::corrupt, "");
    if (!records)
      return false;
    header = header_of(batch);
    while (const auto one = records->next())
      entries.push_back({records->offset_of(*one), records->timestamp_of(*one), one->raw});
    if (!records->ok() || entries.empty())
      return false;
    // The records are adjacent, and their memory ends with `records`.
    const char* const first = entries.front().raw.data();
    section.assign(first, entries.back().raw.data() + entries.back().raw.size());
    for (auto& one : entries)
      one.raw = {section.data() + (one.raw.data() - first), one.raw.size()};
    return true;
  }

  bool pay_from(const thinner_allowance& allowance) {
    if (allowance->fetch_sub(size_bytes()) < size_bytes()) {
      *allowance += size_bytes();
      return false;
    }
    paid_from = allowance;
    return true;
  }

  /// It has the offsets and the checksum, and so tells the batches of one partition apart.
  static std::string_view header_of(const record::batch_view& batch) {
    return batch.data().substr(0, record::position::records);
  }

  std::int64_t size_bytes() const {
    return static_cast<std::int64_t>(section.size() + entries.capacity() * sizeof(entry));
  }

  std::string header;
  std::vector<char> section;  ///< the records, uncompressed
  std::vector<entry> entries; ///< by offset
  thinner_allowance paid_from;
};

std::optional<bytes> batch_thinner::thin(const record::batch_view& batch, std::span<const acquired_range> acquired) {
  auto source = kept_;
  if (!source || source->header != indexed_batch::header_of(batch)) {
    source.reset();
    clear(); // returns its allowance before the next batch needs it
    const auto opened = std::make_shared<indexed_batch>();
    if (!opened->read(batch))
      return std::nullopt;
    source = opened;
    if (opened->pay_from(allowance_))
      kept_ = opened;
  }
  std::vector<char> section;
  std::int32_t count = 0;
  auto newest = no_timestamp;
  const auto& entries = source->entries;
  for (const auto& range : acquired) {
    auto one = std::ranges::lower_bound(entries, range.first, {}, &indexed_batch::entry::at);
    for (; one != entries.end() && one->at <= range.last; ++one) {
      section.append_range(one->raw);
      newest = std::max(newest, one->time);
      ++count;
    }
  }
  if (count == 0)
    return std::nullopt;
  auto thinned = record::rebuilt_batch(batch, std::move(section), count, newest, batch.size() - 1);
  return thinned ? std::optional{std::move(*thinned)} : std::nullopt;
}

} // namespace troupe::share
