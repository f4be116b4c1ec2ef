#include "runtime/object_store/file_store.hpp"

#include "runtime/base/worker_pool.hpp"
#include "runtime/object_store/object_directory.hpp"

namespace troupe::objects {

namespace {

class file_store final : public object_store {
public:
  file_store(std::string directory, bool was_used) : directory_(std::move(directory), was_used) {}

  void put(std::string key, std::vector<bytes> content, completion<void> done) override {
    writers_.post([this, key = std::move(key), content = std::move(content), done = std::move(done)] {
      done(directory_.put(key, content));
    });
  }

  void get(std::string key, std::optional<byte_range> range, completion<bytes> done) override {
    readers_.post([this, key = std::move(key), range, done = std::move(done)] { done(directory_.get(key, range)); });
  }

  void list(std::string folder, completion<std::vector<listed_object>> done) override {
    readers_.post([this, folder = std::move(folder), done = std::move(done)] { done(directory_.list(folder)); });
  }

  void list_folders(std::string folder, completion<std::vector<std::string>> done) override {
    readers_.post(
        [this, folder = std::move(folder), done = std::move(done)] { done(directory_.list_folders(folder)); });
  }

  void remove(std::vector<std::string> keys, completion<void> done) override {
    writers_.post([this, keys = std::move(keys), done = std::move(done)] { done(directory_.remove(keys)); });
  }

  /// Both pools stop before either is destroyed, because a running completion may call the store.
  ~file_store() override {
    readers_.stop();
    writers_.stop();
  }

private:
  object_directory directory_;
  /// Separate, so that reads do not wait behind syncs.
  worker_pool readers_{"objects-read", 4};
  worker_pool writers_{"objects-write", 2};
};

} // namespace

std::shared_ptr<object_store> open_file_store(std::string directory, bool was_used) {
  return std::make_shared<file_store>(std::move(directory), was_used);
}

} // namespace troupe::objects
