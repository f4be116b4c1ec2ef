// Reads a mirror and its source side by side: one fetch from the source, then the mirror's records at those offsets.
#pragma once

#include "runtime/base/types.hpp"
#include "runtime/record/record_view.hpp"

#include <functional>

namespace troupe::mirror {

class paired_read {
public:
  virtual ~paired_read() = default;

  /// Where to read next: in the mirror if awaits_local(), otherwise at the source.
  offset position() const { return at_; }
  bool awaits_local() const { return at_ < source_end_; }
  bool is_done() const { return is_done_; }

  /// The batches that a read at position() has returned. False if it has none that is whole and intact.
  virtual bool on_source(std::string_view batches, offset high_watermark) = 0;
  virtual bool on_local(std::string_view batches) = 0;

protected:
  enum class counterpart : std::uint8_t { missing, equal, different };

  using batch_visitor = std::function<void(const record::batch_view&)>;
  using record_visitor = std::function<void(offset, timestamp_ms, const record::record_view&)>;

  paired_read(offset at, bool is_compacted) : at_(at), is_compacted_(is_compacted) {}

  /// Visits the batches that have offsets from position() up to `until`. Returns the offset to go on at.
  offset walk(std::string_view batches, offset until, const batch_visitor& visit) const;
  /// Visits its records from position() up to `until`. False if they cannot be decoded.
  bool walk(const record::batch_view& batch, offset until, const record_visitor& visit) const;

  /// Notes the source's records below `until`, so that the mirror's can be looked up.
  bool note_source(std::string_view batches, offset until);
  counterpart find_at_source(const record::batch_view& batch, offset at, timestamp_ms time,
                             const record::record_view& record) const;

  offset at_;
  offset source_end_ = no_offset; ///< of the noted records
  bool is_done_ = false;

private:
  bool is_compacted_;
  std::vector<std::pair<offset, std::uint32_t>> digests_;
};

} // namespace troupe::mirror
