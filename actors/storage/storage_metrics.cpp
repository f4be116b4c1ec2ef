#include "actors/storage/storage_metrics.hpp"

namespace troupe {

namespace {

template <class Instrument>
double sum_of(const storage_metrics& first, Instrument storage_metrics::*instrument) {
  auto sum = (first.*instrument).value();
  for (const auto& other : first.others)
    sum += (*other.*instrument).value();
  return static_cast<double>(sum);
}

metrics::histogram_values merged(const storage_metrics& first,
                                 metrics::duration_histogram storage_metrics::*instrument) {
  auto all = (first.*instrument).values();
  for (const auto& other : first.others) {
    auto more = (*other.*instrument).values();
    std::ranges::transform(all.counts, more.counts, all.counts.begin(), std::plus{});
    all.sum += more.sum;
  }
  return all;
}

} // namespace

void storage_metrics::collect(const cache_budget& cache, metrics::sink& to) const {
  auto of = [this](auto instrument) { return sum_of(*this, instrument); };
  auto histogram = [&](std::string_view name, std::string_view help, auto instrument) {
    if (to.family(name, metrics::family_kind::histogram, help))
      to.sample({}, merged(*this, instrument));
  };
  auto longest_recovery_ns = recovery_duration_ns.value();
  for (const auto& other : others)
    longest_recovery_ns = std::max(longest_recovery_ns, other->recovery_duration_ns.value());
  to.counter("troupe_journal_writes_total", "Writes of the journal, each with a group of batches.",
             of(&storage_metrics::journal_writes));
  to.counter("troupe_journal_written_bytes_total", "Bytes that were written to the journal.",
             of(&storage_metrics::journal_bytes));
  histogram("troupe_journal_write_duration_seconds", "Time until a journal write is synced.",
            &storage_metrics::journal_write_duration);
  to.counter("troupe_journal_full_total", "Journal writes that found no free journal file.",
             of(&storage_metrics::journal_full));
  to.gauge("troupe_journal_files", "Journal files with batches that are in no segment yet.",
           of(&storage_metrics::journal_files));
  to.gauge("troupe_journal_files_limit", "Maximum number of journal files.", of(&storage_metrics::journal_files_limit));
  to.gauge("troupe_journal_file_bytes", "Size of one journal file.", static_cast<double>(journal_file_bytes.value()));
  to.counter("troupe_flushes_total", "Writes from memory to segment files, one for each partition.",
             of(&storage_metrics::flushes));
  to.counter("troupe_flushed_bytes_total", "Bytes that were written to segment files.",
             of(&storage_metrics::flushed_bytes));
  to.counter("troupe_journal_bypassed_bytes_total",
             "Bytes that were written to segment files only, not to the journal.",
             of(&storage_metrics::bypassed_bytes));
  to.counter("troupe_flush_failures_total", "Writes to segment files that failed; they are tried again.",
             of(&storage_metrics::flush_failures));
  histogram("troupe_flush_duration_seconds", "Time to write and sync the segment files of one flush task.",
            &storage_metrics::flush_duration);
  to.counter("troupe_removed_segments_total",
             "Segment files that retention, compaction or a deletion of records removed.",
             of(&storage_metrics::removed_segments));
  to.counter("troupe_checkpoints_total", "Checkpoints of what is in segments.", of(&storage_metrics::checkpoints));
  to.gauge("troupe_checkpoint_bytes", "Size of the checkpoint files that were last written, without their copies.",
           of(&storage_metrics::checkpoint_bytes));
  to.counter("troupe_compactions_total", "Times that the log of a partition was compacted.",
             of(&storage_metrics::compactions));
  to.counter("troupe_compaction_read_bytes_total", "Bytes that compaction read; it reads what is new twice.",
             of(&storage_metrics::compaction_read_bytes));
  to.counter("troupe_compaction_written_bytes_total", "Bytes of segments that compaction wrote.",
             of(&storage_metrics::compaction_written_bytes));
  to.counter("troupe_compacted_records_total", "Records that compaction removed.",
             of(&storage_metrics::compacted_records));
  to.counter("troupe_segment_reads_total", "Reads that missed the cache and went to segment files.",
             of(&storage_metrics::segment_reads));
  to.counter("troupe_segment_read_bytes_total", "Bytes that were read from segment files for clients.",
             of(&storage_metrics::segment_read_bytes));
  to.counter("troupe_segment_read_failures_total", "Reads from segment files that failed.",
             of(&storage_metrics::segment_read_failures));
  to.gauge("troupe_cache_bytes", "Flushed batches that are still in memory.", static_cast<double>(cache.used_bytes()));
  to.gauge("troupe_cache_limit_bytes", "Limit on the memory for flushed batches.",
           static_cast<double>(cache.limit_bytes()));
  to.gauge("troupe_recovery_replayed_batches", "Batches that the last start took from the journal.",
           of(&storage_metrics::recovery_replayed_batches));
  to.gauge("troupe_recovery_replayed_bytes", "Bytes of journal that the last start read.",
           of(&storage_metrics::recovery_replayed_bytes));
  to.gauge("troupe_recovery_duration_seconds", "How long the last start took to recover the data directory.",
           static_cast<double>(longest_recovery_ns) * 1e-9);
}

} // namespace troupe
