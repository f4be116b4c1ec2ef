// The options for creating topics, the log and the journal.
#include "runtime/metadata/configs/node/option_rows.hpp"

namespace troupe::metadata::rows {

namespace {

constexpr std::int64_t journal_file_min = 2 * limits::mib;

constexpr node_row storage_rows[] = {
    node_row{"auto_create_topics_enable", boolean, &node_options::auto_create_topics_enable, 0, 0, "",
             "Create a topic automatically when a client requests one that does not exist.", described},
    node_row{"delete_topic_enable", boolean, &node_options::delete_topic_enable, 0, 0, "",
             "Whether topics can be deleted; the active controller's value applies.", described},
    node_row{"num_partitions", integer, &node_options::num_partitions, 1, limits::partitions_per_topic_max, "",
             "Default number of partitions for new topics.", described},
    node_row{"default_replication_factor", integer, &node_options::default_replication_factor, 1, 32767, "",
             "Default replication factor for new topics. Unless it is set, it is the number of brokers, up to 3; with "
             "Kafka's controller.quorum.* keys, it is 1.",
             described},
    node_row{"log_retention_check_interval_ms", duration, &node_options::log_retention_check_interval_ms, 1, int64_max,
             "", "The time between retention checks.", described},
    node_row{"log_cleaner_dedupe_buffer_size", size, &node_options::log_cleaner_dedupe_buffer_size, 1024 * kib,
             int64_max, "",
             "Memory for the log cleaner's key map; a log with more keys is compacted in several passes. "
             "The default shrinks to a sixteenth of the memory budget.",
             broker_view{.access = dynamic, .least_in_code = 1}},
    node_row{"producer_id_expiration_ms", duration, &node_options::producer_id_expiration_ms, 1, int64_max, "",
             "An idempotent producer's state expires after this long without a write.", alterable},
    node_row{"journal_file_bytes", size, &node_options::journal_file_bytes, journal_file_min, 4 * gib, "",
             "The size of one journal file, a multiple of 4KiB; files are created once and reused. "
             "Small files suit tests: they are slower, and keep less of a full disk in reserve.",
             broker_view{.access = read_only, .least_in_code = 0}},
    node_row{"journal_files", integer, &node_options::journal_files, 2, 1024, "",
             "Maximum number of journal files; limits recovery time.", described},
    node_row{"journal_directory", text, &node_options::journal_directory, 0, 0, "",
             "An absolute path on a volume for the journal; by default it is in the data directory. An orderly stop "
             "moves the journal back there."},
    node_row{"slow_disk_ms", duration, &node_options::slow_disk_ms, 0, int32_max, "",
             "A node whose synced writes take longer than this for three seconds hands over its leaderships. 0: never.",
             described},
    node_row{"cache_bytes", size, &node_options::cache_bytes, 0, int64_max, "",
             "The most memory for cached records; 0 uses what memory_bytes leaves free, up to 128MiB.", described},
    node_row{"log_cleaner_threads", integer, &node_options::log_cleaner_threads, 1, 16, "",
             "Logs that are compacted at the same time; they share log_cleaner_dedupe_buffer_size.", alterable},
    node_row{"log_cleaner_io_max_bytes_per_second", size, &node_options::log_cleaner_io_max_bytes_per_second, 1,
             int64_max, "", "Bytes per second that the log cleaner may read and write in total.", alterable},
    node_row{"log_scan_interval_ms", duration, &node_options::log_scan_interval_ms, 0, int64_max, "",
             "How often the background scan verifies all segments on a broker; 0 turns it off.", described},
    node_row{"log_scan_bytes_per_second", size, &node_options::log_scan_bytes_per_second, 64 * kib, int64_max, "",
             "Bytes per second that the background scan may read from all data directories together.", described},
};

} // namespace

std::span<const node_row> storage_options() noexcept { return storage_rows; }

} // namespace troupe::metadata::rows
