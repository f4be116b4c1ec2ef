// The options for topic defaults, the log and the journal.
#include "config/options/option_rows.hpp"

namespace troupe::config::rows {

namespace {

constexpr std::int64_t journal_file_min = 4 * limits::journal_group_max_bytes;

constexpr node_row storage_rows[] = {
    node_row{"auto_create_topics_enable", boolean, &node_options::auto_create_topics_enable, 0, 0, "",
             "Create a topic automatically when a client requests one that does not exist."},
    node_row{"delete_topic_enable", boolean, &node_options::delete_topic_enable, 0, 0, "",
             "Whether topics can be deleted; the active controller's value applies."},
    node_row{"num_partitions", integer, &node_options::num_partitions, 1, limits::partitions_per_topic_max, "",
             "Default number of partitions for new topics."},
    node_row{"default_replication_factor", integer, &node_options::default_replication_factor, 1, 32767, "",
             "Default replication factor for new topics; unless it is set, it rises to 3 as brokers join."},
    node_row{"min_insync_replicas", integer, &node_options::min_insync_replicas, 0, 32767, "",
             "Minimum number of in-sync replicas for a write with acks=all; 0 means a majority."},
    node_row{"log_retention_ms", duration, &node_options::log_retention_ms, -1, int64_max, "",
             "Records older than this are deleted; -1 keeps them forever."},
    node_row{"log_retention_bytes", size, &node_options::log_retention_bytes, -1, int64_max, "",
             "Partition size above which the oldest segments are deleted; -1: no limit."},
    node_row{"log_segment_bytes", size, &node_options::log_segment_bytes, 1024 * kib, 2 * gib - 1, "",
             "The size at which a segment is rolled."},
    node_row{"log_roll_ms", duration, &node_options::log_roll_ms, 1, int64_max, "",
             "The age at which a segment is rolled, so that retention can delete it."},
    node_row{"log_roll_jitter_ms", duration, &node_options::log_roll_jitter_ms, 0, int64_max, "",
             "The largest random time subtracted from log_roll_ms, so that partitions do not roll together."},
    node_row{"log_index_interval_bytes", size, &node_options::log_index_interval_bytes, 0, int32_max, "",
             "Bytes of records between two entries of a segment's index."},
    node_row{"message_max_bytes", size, &node_options::message_max_bytes, 0, int32_max, "",
             "Maximum size of a record batch, after compression."},
    node_row{"log_message_timestamp_type", choice, &node_options::log_message_timestamp_type, 0, 0,
             "CreateTime LogAppendTime",
             "Whether record timestamps are set by the producer or by the broker on append."},
    node_row{"log_message_timestamp_before_max_ms", duration, &node_options::log_message_timestamp_before_max_ms, 0,
             int64_max, "", "How far a record's timestamp may be behind the broker's clock."},
    node_row{"log_message_timestamp_after_max_ms", duration, &node_options::log_message_timestamp_after_max_ms, 0,
             int64_max, "", "How far a record's timestamp may be ahead of the broker's clock."},
    node_row{"log_retention_check_interval_ms", duration, &node_options::log_retention_check_interval_ms, 1, int64_max,
             "", "The time between retention checks."},
    node_row{"log_cleaner_dedupe_buffer_size", size, &node_options::log_cleaner_dedupe_buffer_size, 1024 * kib,
             int64_max, "",
             "Memory for the log cleaner's key map; a log with more keys is compacted in several passes. "
             "The default shrinks to a sixteenth of the memory budget."},
    node_row{"producer_id_expiration_ms", duration, &node_options::producer_id_expiration_ms, 1, int64_max, "",
             "An idempotent producer's state expires after this long without a write."},
    node_row{"journal_file_bytes", size, &node_options::journal_file_bytes, journal_file_min, 4 * gib, "",
             "The size of one journal file, a multiple of 4KiB; files are created once and reused."},
    node_row{"journal_files", integer, &node_options::journal_files, 2, 1024, "",
             "Maximum number of journal files; limits recovery time."},
    node_row{"cache_bytes", size, &node_options::cache_bytes, 0, int64_max, "",
             "The most memory for cached records; 0 uses what memory_bytes leaves free, up to 1GiB."},
    node_row{"log_cleaner_threads", integer, &node_options::log_cleaner_threads, 1, 16, "",
             "Logs that are compacted at the same time; they share log_cleaner_dedupe_buffer_size."},
    node_row{"log_cleaner_io_max_bytes_per_second", size, &node_options::log_cleaner_io_max_bytes_per_second, 1,
             int64_max, "", "Bytes per second that the log cleaner may read and write in total."},
};

} // namespace

std::span<const node_row> storage_options() noexcept { return storage_rows; }

} // namespace troupe::config::rows
