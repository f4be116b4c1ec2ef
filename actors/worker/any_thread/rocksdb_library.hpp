// The functions of RocksDB's C interface that Troupe uses, from the shared library that it was built against.
#pragma once

#include <troupe/error.hpp>

#include <memory>
#include <rocksdb/c.h>

// clang-format off
#define TROUPE_ROCKSDB_FUNCTIONS(X) \
  X(cache_create_lru) X(cache_destroy) X(options_create) X(options_destroy) X(options_set_create_if_missing) \
  X(options_set_write_buffer_size) X(options_set_compression) X(options_set_max_open_files) \
  X(options_set_max_background_jobs) X(options_set_info_log) X(options_create_copy) X(create_mem_env) X(env_destroy) \
  X(options_set_level_compaction_dynamic_level_bytes) X(options_set_block_based_table_factory) \
  X(block_based_options_create) X(block_based_options_destroy) X(block_based_options_set_block_cache) \
  X(block_based_options_set_filter_policy) X(block_based_options_set_cache_index_and_filter_blocks) \
  X(block_based_options_set_pin_l0_filter_and_index_blocks_in_cache) X(block_based_options_set_index_type) \
  X(block_based_options_set_partition_filters) X(filterpolicy_create_bloom_full) X(open) X(close) X(free) \
  X(readoptions_create) X(readoptions_destroy) X(readoptions_set_iterate_upper_bound) X(writeoptions_create) \
  X(writeoptions_destroy) X(get) X(write) X(writebatch_create) X(writebatch_destroy) X(writebatch_put) \
  X(writebatch_delete) X(create_iterator) X(iter_destroy) X(iter_seek) X(iter_next) X(iter_valid) X(iter_key) \
  X(iter_value) X(iter_get_error) X(options_set_max_manifest_file_size) X(get_latest_sequence_number) \
  X(compactoptions_create) X(compactoptions_destroy) X(compactoptions_set_bottommost_level_compaction) \
  X(compactoptions_set_exclusive_manual_compaction) X(compact_range_opt) X(cancel_all_background_work) \
  X(flush) X(flushoptions_create) X(flushoptions_destroy) X(options_set_memtable_prefix_bloom_size_ratio) \
  X(options_set_memtable_whole_key_filtering)
// clang-format on

namespace troupe::worker {

template <class T>
using rocksdb_ptr = std::unique_ptr<T, void (*)(T*)>;

struct rocksdb_library {
#define TROUPE_ROCKSDB_MEMBER(name) decltype(&rocksdb_##name) name = nullptr;
  TROUPE_ROCKSDB_FUNCTIONS(TROUPE_ROCKSDB_MEMBER)
#undef TROUPE_ROCKSDB_MEMBER
};

/// Error: not_found, with what to install. It stays loaded.
result<rocksdb_library> load_rocksdb();

/// Gives one database a log of its own in `memory`, which must outlive it. A log on disk would abort the process once
/// that is full: RocksDB 7.8 asserts that no write follows a failed one, and Debian builds it with assertions.
void silence_rocksdb(const rocksdb_library& rocks, rocksdb_env_t* memory, rocksdb_options_t* options);

} // namespace troupe::worker
