#include "actors/worker/any_thread/rocksdb_backends.hpp"

#include "actors/worker/any_thread/rocksdb_compactor.hpp"
#include "runtime/base/closed_directory.hpp"
#include "runtime/base/limits.hpp"

#include <algorithm>
#include <atomic>
#include <charconv>
#include <filesystem>
#include <mutex>
#include <set>

namespace troupe::worker {

namespace {

constexpr int rocksdb_open_files_max = 256;
constexpr double rocksdb_bloom_bits = 10;
constexpr double rocksdb_buffer_bloom_share = 0.02;

/// Frees the message, which is null after a success.
std::optional<error> take_rocksdb_error(const rocksdb_library& rocks, char* message) {
  if (!message)
    return std::nullopt;
  const std::string text = message;
  rocks.free(message);
  auto has = [&](std::string_view part) { return text.find(part) != std::string::npos; };
  return error{has("No space left") || has("Disk quota") ? errc::no_space
               : has("Corruption") || has("No such file") || has("Input/output") || has("Not implemented")
                   ? errc::corrupt
                   : errc::io_error,
               text};
}

class rocksdb_backend final : public state_backend {
public:
  rocksdb_backend(const rocksdb_library& rocks, rocksdb_t* database, std::function<void(rocksdb_t*)> close_database)
      : rocks_(rocks), database_(database), close_database_(std::move(close_database)) {}
  ~rocksdb_backend() override { close(); }

  std::optional<std::string> get(std::string_view key) override {
    std::optional<std::string> value;
    use([&](char** problem) {
      std::size_t size = 0;
      if (char* data = rocks_.get(database_, read_options_.get(), key.data(), key.size(), &size, problem)) {
        value.emplace(data, size);
        rocks_.free(data);
      }
    });
    return value;
  }

  std::vector<row> read(std::string_view from, std::string_view end, std::size_t count) override {
    std::vector<row> rows;
    use([&](char** problem) {
      const rocksdb_ptr<rocksdb_readoptions_t> bounded{rocks_.readoptions_create(), rocks_.readoptions_destroy};
      rocks_.readoptions_set_iterate_upper_bound(bounded.get(), end.data(), end.size());
      const rocksdb_ptr<rocksdb_iterator_t> cursor{rocks_.create_iterator(database_, bounded.get()),
                                                   rocks_.iter_destroy};
      auto text = [&](auto part) {
        std::size_t size = 0;
        const char* data = part(cursor.get(), &size);
        return std::string{data, size};
      };
      for (rocks_.iter_seek(cursor.get(), from.data(), from.size()); rocks_.iter_valid(cursor.get());
           rocks_.iter_next(cursor.get())) {
        rows.emplace_back(text(rocks_.iter_key), text(rocks_.iter_value));
        if (rows.size() == count)
          break;
      }
      rocks_.iter_get_error(cursor.get(), problem);
    });
    return rows;
  }

  /// RocksDB's log is not synced: a power failure loses its end, which the changelog has.
  void write(const std::vector<change>& changes) override {
    use([&](char** problem) {
      const rocksdb_ptr<rocksdb_writebatch_t> batch{rocks_.writebatch_create(), rocks_.writebatch_destroy};
      for (const auto& [key, value] : changes)
        if (value)
          rocks_.writebatch_put(batch.get(), key.data(), key.size(), value->data(), value->size());
        else
          rocks_.writebatch_delete(batch.get(), key.data(), key.size());
      rocks_.write(database_, write_options_.get(), batch.get(), problem);
    });
  }

  /// It is set once, so it needs no lock.
  std::optional<error> failure() const override { return has_failed_ ? std::optional{failure_} : std::nullopt; }

  void close() override {
    const std::lock_guard lock{mutex_};
    if (!database_)
      return;
    if (!has_failed_)
      flush();
    note({errc::shutting_down, "it is closed"});
    close_database_(std::exchange(database_, nullptr));
  }

private:
  /// The next open would otherwise insert the whole log again. If this fails, it still can.
  void flush() {
    const rocksdb_ptr<rocksdb_flushoptions_t> options{rocks_.flushoptions_create(), rocks_.flushoptions_destroy};
    char* message = nullptr;
    rocks_.flush(database_, options.get(), &message);
    rocks_.free(message);
  }

  template <class Operation>
  void use(const Operation& operation) {
    const std::lock_guard lock{mutex_};
    char* message = nullptr;
    if (!has_failed_)
      operation(&message);
    if (auto problem = take_rocksdb_error(rocks_, message))
      note(std::move(*problem));
  }

  void note(error what) {
    if (has_failed_)
      return;
    failure_ = std::move(what);
    has_failed_ = true;
  }

  const rocksdb_library rocks_;
  std::mutex mutex_;
  rocksdb_t* database_;
  std::function<void(rocksdb_t*)> close_database_;
  rocksdb_ptr<rocksdb_readoptions_t> read_options_{rocks_.readoptions_create(), rocks_.readoptions_destroy};
  rocksdb_ptr<rocksdb_writeoptions_t> write_options_{rocks_.writeoptions_create(), rocks_.writeoptions_destroy};
  error failure_;
  std::atomic<bool> has_failed_{false};
};

class rocksdb_backends final : public state_backends, public std::enable_shared_from_this<rocksdb_backends> {
public:
  rocksdb_backends(std::string directory, std::size_t cache_bytes, std::chrono::milliseconds compaction_interval)
      : directory_(std::move(directory)), cache_bytes_(cache_bytes), compaction_interval_(compaction_interval) {}

  result<std::shared_ptr<state_backend>> open(const instance_name& name) override {
    if (auto loaded = load(); !loaded)
      return fail(std::move(loaded));
    if (!claim(name))
      return fail(errc::in_use, "its previous user has not closed it yet");
    std::error_code code;
    create_closed_directories(path_of(name), code);
    const rocksdb_ptr<rocksdb_options_t> options{rocks_.options_create_copy(options_.get()), rocks_.options_destroy};
    silence_rocksdb(rocks_, memory_.get(), options.get());
    char* message = nullptr;
    auto* database = code ? nullptr : rocks_.open(options.get(), path_of(name).c_str(), &message);
    if (database) {
      compactor_->add(database, path_of(name));
      return std::make_shared<rocksdb_backend>(rocks_, database, [self = shared_from_this(), name](rocksdb_t* open) {
        self->compactor_->remove(open);
        self->rocks_.close(open);
        self->release(name);
      });
    }
    release(name);
    return std::unexpected{take_rocksdb_error(rocks_, message)
                               .value_or(error{errc::io_error, path_of(name).string() + ": " + code.message()})};
  }

  void remove(const instance_name& name) override {
    if (!claim(name))
      return;
    std::error_code ignored; // what is left is found damaged, or removed later
    std::filesystem::remove_all(path_of(name), ignored);
    release(name);
  }

  std::vector<instance_name> list_closed() override {
    std::vector<instance_name> names;
    std::error_code code;
    for (std::filesystem::directory_iterator at{directory_, code}, end; !code && at != end; at.increment(code)) {
      const auto file = at->path().filename().string();
      const auto dot = file.rfind('.');
      instance_name name{file.substr(0, dot), -1};
      std::from_chars(file.data() + dot + 1, file.data() + file.size(), name.instance);
      if (const std::lock_guard lock{mutex_}; path_of(name) == at->path() && !claimed_.contains(name))
        names.push_back(std::move(name));
    }
    return names;
  }

private:
  std::filesystem::path path_of(const instance_name& name) const {
    return directory_ / (name.actor + "." + std::to_string(name.instance));
  }

  bool claim(const instance_name& name) {
    const std::lock_guard lock{mutex_};
    return claimed_.insert(name).second;
  }

  void release(const instance_name& name) {
    const std::lock_guard lock{mutex_};
    claimed_.erase(name);
  }

  result<void> load() {
    const std::lock_guard lock{mutex_};
    if (options_)
      return {};
    return load_rocksdb().transform([this](const rocksdb_library& loaded) {
      rocks_ = loaded;
      configure();
      compactor_.emplace(rocks_, compaction_interval_);
      memory_ = {rocks_.create_mem_env(), rocks_.env_destroy};
    });
  }

  /// Indexes and filters are in the cache too, in pieces, so memory does not grow with the state.
  void configure() {
    const rocksdb_ptr<rocksdb_cache_t> cache{rocks_.cache_create_lru(cache_bytes_), rocks_.cache_destroy};
    const rocksdb_ptr<rocksdb_block_based_table_options_t> tables{rocks_.block_based_options_create(),
                                                                  rocks_.block_based_options_destroy};
    rocks_.block_based_options_set_block_cache(tables.get(), cache.get());
    rocks_.block_based_options_set_filter_policy(tables.get(),
                                                 rocks_.filterpolicy_create_bloom_full(rocksdb_bloom_bits));
    rocks_.block_based_options_set_cache_index_and_filter_blocks(tables.get(), 1);
    rocks_.block_based_options_set_pin_l0_filter_and_index_blocks_in_cache(tables.get(), 1);
    rocks_.block_based_options_set_index_type(tables.get(),
                                              rocksdb_block_based_table_index_type_two_level_index_search);
    rocks_.block_based_options_set_partition_filters(tables.get(), 1);
    options_ = {rocks_.options_create(), rocks_.options_destroy};
    auto* options = options_.get();
    rocks_.options_set_block_based_table_factory(options, tables.get());
    rocks_.options_set_create_if_missing(options, 1);
    rocks_.options_set_write_buffer_size(options,
                                         std::clamp<std::size_t>(cache_bytes_ / 16, limits::mib, 32 * limits::mib));
    rocks_.options_set_memtable_prefix_bloom_size_ratio(options, rocksdb_buffer_bloom_share);
    rocks_.options_set_memtable_whole_key_filtering(options, 1);
    rocks_.options_set_compression(options, rocksdb_lz4_compression);
    rocks_.options_set_level_compaction_dynamic_level_bytes(options, 1);
    rocks_.options_set_max_open_files(options, rocksdb_open_files_max);
    rocks_.options_set_max_background_jobs(options, 2);
    rocks_.options_set_max_manifest_file_size(options, 1); // it would keep the keys of deleted files
  }

  const std::filesystem::path directory_;
  const std::size_t cache_bytes_;
  const std::chrono::milliseconds compaction_interval_;
  std::mutex mutex_;
  std::set<instance_name> claimed_;
  rocksdb_library rocks_;
  rocksdb_ptr<rocksdb_options_t> options_{nullptr, nullptr};
  rocksdb_ptr<rocksdb_env_t> memory_{nullptr, nullptr};
  std::optional<rocksdb_compactor> compactor_;
};

} // namespace

std::shared_ptr<state_backends> make_rocksdb_backends(std::string directory, std::size_t cache_bytes,
                                                      std::chrono::milliseconds compaction_interval) {
  return std::make_shared<rocksdb_backends>(std::move(directory), cache_bytes, compaction_interval);
}

} // namespace troupe::worker
