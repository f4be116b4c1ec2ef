#include "runtime/object_store/file_store.hpp"

#include "runtime/base/worker_pool.hpp"
#include "runtime/object_store/deadline_pool.hpp"
#include "runtime/object_store/object_directory.hpp"

#include <filesystem>
#include <future>

namespace troupe::objects {

namespace {

using std::chrono::milliseconds;

/// A large read or sync shows no progress, so it gets the time that it needs at this speed.
constexpr std::uint64_t mount_speed_min_bytes_per_ms = 1'000;

class file_store final : public object_store {
public:
  file_store(const std::string& root, bool was_used, milliseconds timeout)
      : root_(root), timeout_(timeout), directory_(std::make_shared<object_directory>(root, was_used)) {}

  void put(std::string key, std::vector<bytes> content, completion<void> done) override {
    std::uint64_t size_bytes = 0;
    for (const auto& part : content)
      size_bytes += part.size();
    call(writers_, size_bytes, std::move(done),
         [key, content = std::move(content)](auto& directory, const auto&) { return directory.put(key, content); });
  }

  void copy_object(std::string source, std::string key, completion<void> done) override {
    call(writers_, 0, std::move(done),
         [source, key](auto& directory, const auto&) { return directory.copy(source, key); });
  }

  void get(std::string key, std::optional<byte_range> range, completion<bytes> done) override {
    call(readers_, range ? std::min<std::uint64_t>(range->size_bytes, UINT32_MAX) : 0, std::move(done),
         [key, range](auto& directory, const auto&) { return directory.get(key, range); });
  }

  void list(std::string folder, completion<std::vector<listed_object>> done) override {
    list_matching(std::move(folder), nullptr, std::move(done));
  }

  void list_matching(std::string folder, key_filter matches, completion<std::vector<listed_object>> done) override {
    call(readers_, 0, std::move(done),
         [folder, matches](auto& directory, const auto& step) { return directory.list(folder, step, matches); });
  }

  void list_folders(std::string folder, completion<std::vector<std::string>> done) override {
    call(readers_, 0, std::move(done),
         [folder](auto& directory, const auto& step) { return directory.list_folders(folder, step); });
  }

  void remove(std::vector<std::string> keys, completion<void> done) override {
    call(writers_, 0, std::move(done),
         [keys = std::move(keys)](auto& directory, const auto& step) { return directory.remove(keys, step); });
  }

  /// All pools stop before any is destroyed, because a running completion may call the store.
  ~file_store() override {
    readers_.stop();
    writers_.stop();
    completions_.stop();
  }

private:
  template <class T, class Operation>
  void call(deadline_pool& pool, std::uint64_t size_bytes, completion<T> done, Operation operation) {
    auto outcome = std::make_shared<result<T>>();
    auto run = [outcome, directory = directory_, operation = std::move(operation)](const auto& step) {
      *outcome = operation(*directory, step);
    };
    auto finish = [this, outcome, done = std::move(done)](bool has_timed_out) mutable {
      completions_.post(
          [done = std::exchange(done, nullptr), ended = has_timed_out ? timed_out() : std::move(*outcome)]() mutable {
            done(std::move(ended));
          });
    };
    pool.post({std::move(run), std::move(finish), milliseconds{size_bytes / mount_speed_min_bytes_per_ms}});
  }

  std::unexpected<error> timed_out() const {
    return fail(errc::timed_out, "no progress at " + root_ + " within object_store_timeout_ms ("
                                     + std::to_string(timeout_.count()) + "): check its mount");
  }

  std::string root_;
  milliseconds timeout_;
  std::shared_ptr<object_directory> directory_;
  worker_pool completions_{"objects-done", 2};
  /// Separate, so that reads do not wait behind syncs.
  deadline_pool readers_{"objects-read", 4, timeout_};
  deadline_pool writers_{"objects-write", 2, timeout_};
};

} // namespace

std::shared_ptr<object_store> open_file_store(std::string directory, bool was_used, std::int64_t timeout_ms) {
  return std::make_shared<file_store>(directory, was_used, milliseconds{timeout_ms});
}

bool is_responsive(const std::string& directory) {
  std::promise<bool> responds;
  auto outcome = responds.get_future();
  deadline_pool pool{"objects-check", 1, std::chrono::seconds{1}};
  pool.post({[directory](const auto&) {
               // NFS may answer the first from its cache, but not the second.
               if (std::error_code ignored; std::filesystem::exists(directory, ignored))
                 std::ignore = std::filesystem::space(directory, ignored);
             },
             [&responds](bool has_timed_out) { responds.set_value(!has_timed_out); }});
  return outcome.get();
}

} // namespace troupe::objects
