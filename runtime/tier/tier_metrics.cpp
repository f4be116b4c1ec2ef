#include "runtime/tier/tier_metrics.hpp"

#include "runtime/metrics/partition_table.hpp"

namespace troupe::tier {

namespace {

struct topic_progress {
  double lag_s = 0;
  double pending_bytes = 0;
  double remote_bytes = 0;
  double failing = 0;
  double loading = 0;
};

double seconds_of(std::int64_t ms) { return static_cast<double>(ms) / 1000; }

std::map<std::string, topic_progress> progress_by_label(const tier_board& board, std::int64_t now_ms) {
  std::map<std::string, topic_progress> topics;
  for (const auto& [name, report] : board.partitions()) {
    auto is_labelled = topics.size() < metrics::partition_table::labelled_topics_max || topics.contains(report.topic);
    auto& sum = topics[is_labelled ? report.topic : "_other"];
    sum.lag_s = std::max(sum.lag_s, seconds_of(report.lag_ms(now_ms)));
    sum.pending_bytes += static_cast<double>(report.pending_bytes);
    sum.remote_bytes += static_cast<double>(report.remote_bytes);
    sum.failing += report.problem.empty() ? 0 : 1;
    sum.loading += report.is_loading ? 1 : 0;
  }
  return topics;
}

void collect_topics(const std::map<std::string, topic_progress>& topics, metrics::sink& to) {
  auto gauge = [&](std::string_view name, std::string_view help, double topic_progress::*member) {
    if (to.family(name, metrics::family_kind::gauge, help))
      for (const auto& [topic, progress] : topics)
        to.sample({{"topic", topic}}, progress.*member);
  };
  gauge("troupe_tier_upload_lag_seconds",
        "An upper bound for the age of the oldest record that waits for its upload, in partitions led by this node.",
        &topic_progress::lag_s);
  gauge("troupe_tier_pending_bytes", "Estimated bytes that wait for their upload, in partitions led by this node.",
        &topic_progress::pending_bytes);
  gauge("troupe_tier_remote_bytes", "Bytes of record batches in the object store, of partitions led by this node.",
        &topic_progress::remote_bytes);
  gauge("troupe_tier_failing_partitions", "Partitions led by this node whose work with the object store is failing.",
        &topic_progress::failing);
  gauge("troupe_tier_loading_partitions", "Partitions that serve no client until this node has loaded their backup.",
        &topic_progress::loading);
}

} // namespace

void collect_metrics(const tier_board& board, bool is_store_shared, std::int64_t now_ms, metrics::sink& to) {
  collect_topics(progress_by_label(board, now_ms), to);
  auto counter = [&to](std::string_view name, std::string_view help, const metrics::counter& counted) {
    to.counter(name, help, static_cast<double>(counted.value()));
  };
  counter("troupe_tier_uploaded_bytes_total", "Bytes of record batches that were uploaded.", board.uploaded_bytes);
  counter("troupe_tier_uploaded_objects_total", "Data objects that were uploaded.", board.uploaded_objects);
  counter("troupe_tier_copied_bytes_total",
          "Bytes of record batches that restored topics have copied from their sources.", board.copied_bytes);
  counter("troupe_tier_downloaded_bytes_total", "Bytes downloaded for reads.", board.downloaded_bytes);
  counter("troupe_tier_downloads_total", "Objects and ranges of objects requested for reads.", board.downloads);
  counter("troupe_tier_removed_objects_total", "Objects that were removed from the store.", board.removed_objects);
  counter("troupe_tier_write_failures_total", "Failed requests of uploads, cleanup and metadata snapshots.",
          board.write_failures);
  counter("troupe_tier_read_failures_total", "Reads from the object store that failed.", board.read_failures);
  counter("troupe_tier_damaged_reads_total", "Reads that failed because an object is missing or corrupt.",
          board.damaged_reads);
  to.gauge("troupe_tier_cached_bytes", "Downloaded bytes in memory.", static_cast<double>(board.cached_bytes.value()));
  to.gauge("troupe_tier_upload_interval_seconds", "The option remote_upload_interval_ms.",
           seconds_of(board.upload_interval_ms.value()));
  to.gauge("troupe_tier_snapshot_timestamp_seconds",
           "When this node last uploaded the cluster's metadata, or 0. One broker does it; take the maximum.",
           seconds_of(board.snapshot_at_ms.value()));
  to.gauge("troupe_tier_detached",
           "1 while the cluster is detached from its object store and waits for troupe tier attach.",
           static_cast<double>(board.is_detached.value()));
  to.gauge("troupe_tier_store_shared",
           "1 if this node has seen every live broker write to its object store. While 0, it keeps local segments.",
           is_store_shared ? 1 : 0);
}

} // namespace troupe::tier
