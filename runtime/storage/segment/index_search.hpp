// Searches and shortens a segment's index in its file, without loading it.
#pragma once

#include "runtime/storage/segment/index_file.hpp"

#include <functional>

namespace troupe::storage {

/// Whether an entry lies at or before the target of a search. It must hold for a prefix of the entries.
using index_predicate = std::function<bool(const index_entry&)>;

/// The part of a segment from one index entry to the next.
struct index_range {
  index_entry first;
  std::uint64_t end = 0;
};

/// Narrows `range` to begin at the last entry that satisfies `precedes`.
index_range search_index(std::span<const index_entry> entries, index_range range, const index_predicate& precedes);

/// The same as a binary search in the file, which reads about one block and adds that to `read_bytes`. It fails with
/// errc::corrupt if it meets damage. The entry may have been replaced by one that the search did not read, so the
/// caller must check that its batch is there.
result<index_range> search_index(file_system& fs, const std::string& path, index_range range,
                                 const index_predicate& precedes, std::uint64_t& read_bytes);

/// Durably removes the entries that lie at or after `segment_size`. A missing file is no error.
result<void> truncate_index(file_system& fs, const std::string& path, std::uint64_t segment_size);

} // namespace troupe::storage
