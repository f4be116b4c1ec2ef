// Verifies segment files on the disk. It opens each file by name and reads it with direct I/O, so it neither trusts nor
// fills any cache.
#pragma once

#include "runtime/storage/segment/segment_reader.hpp"

namespace troupe::storage {

/// Carries out a check of the kind `batches` or `files`. Damage is a finding; an error means that nothing was learned.
result<segment_findings> verify_segments(file_system& fs, const segment_reader_options& options,
                                         const segment_check& check);

} // namespace troupe::storage
