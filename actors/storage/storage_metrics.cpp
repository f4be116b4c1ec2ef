#include "actors/storage/storage_metrics.hpp"

namespace troupe {

void storage_metrics::collect(const cache_budget& cache, metrics::sink& to) const {
  auto of = [](const auto& instrument) { return static_cast<double>(instrument.value()); };
  to.counter("troupe_journal_writes_total", "Writes of the journal, each with a group of batches.", of(journal_writes));
  to.counter("troupe_journal_written_bytes_total", "Bytes that were written to the journal.", of(journal_bytes));
  to.histogram("troupe_journal_write_duration_seconds", "Time until a journal write is synced.",
               journal_write_duration);
  to.counter("troupe_journal_full_total", "Journal writes that found no free journal file.", of(journal_full));
  to.gauge("troupe_journal_files", "Journal files with batches that are in no segment yet.", of(journal_files));
  to.gauge("troupe_journal_files_limit", "Maximum number of journal files.", of(journal_files_limit));
  to.gauge("troupe_journal_file_bytes", "Size of one journal file.", of(journal_file_bytes));
  to.counter("troupe_flushes_total", "Writes from memory to segment files, one for each partition.", of(flushes));
  to.counter("troupe_flushed_bytes_total", "Bytes that were written to segment files.", of(flushed_bytes));
  to.counter("troupe_journal_bypassed_bytes_total",
             "Bytes that were written to segment files only, not to the journal.", of(bypassed_bytes));
  to.counter("troupe_flush_failures_total", "Writes to segment files that failed; they are tried again.",
             of(flush_failures));
  to.histogram("troupe_flush_duration_seconds", "Time to write and sync one round of segment files.", flush_duration);
  to.counter("troupe_removed_segments_total",
             "Segment files that retention, compaction or a deletion of records removed.", of(removed_segments));
  to.counter("troupe_checkpoints_total", "Checkpoints of what is in segments.", of(checkpoints));
  to.counter("troupe_compactions_total", "Times that the log of a partition was compacted.", of(compactions));
  to.counter("troupe_compaction_read_bytes_total", "Bytes that compaction read; it reads what is new twice.",
             of(compaction_read_bytes));
  to.counter("troupe_compaction_written_bytes_total", "Bytes of segments that compaction wrote.",
             of(compaction_written_bytes));
  to.counter("troupe_compacted_records_total", "Records that compaction removed.", of(compacted_records));
  to.counter("troupe_segment_reads_total", "Reads that missed the cache and went to segment files.", of(segment_reads));
  to.counter("troupe_segment_read_bytes_total", "Bytes that were read from segment files for clients.",
             of(segment_read_bytes));
  to.counter("troupe_segment_read_failures_total", "Reads from segment files that failed.", of(segment_read_failures));
  to.gauge("troupe_cache_bytes", "Flushed batches that are still in memory.", static_cast<double>(cache.used_bytes()));
  to.gauge("troupe_cache_limit_bytes", "Limit on the memory for flushed batches.",
           static_cast<double>(cache.limit_bytes()));
  to.gauge("troupe_recovery_replayed_batches", "Batches that the last start took from the journal.",
           of(recovery_replayed_batches));
  to.gauge("troupe_recovery_replayed_bytes", "Bytes of journal that the last start read.", of(recovery_replayed_bytes));
  to.gauge("troupe_recovery_duration_seconds", "How long the last start took to recover the data directory.",
           of(recovery_duration_ns) * 1e-9);
}

} // namespace troupe
